#include "host/lm_eval/reply_cache.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/digest.h"
#include "base/disk/digest_cache.h"
#include "base/python_program.h"
#include "wire/records/secret_box.h"

namespace muster::host {
namespace {

constexpr size_t kMaxCachedReplyBytes = size_t{64} << 20;

// These choose the packages and the Hub cache that the child reads.
std::set<std::string_view> variables_of_reply() {
  std::set<std::string_view> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    for (const char* prefix :
         {"PYTHON", "PYENV_", "HF_", "HUGGINGFACE_", "TRANSFORMERS_", "HOME="}) {
      if (std::string_view(*entry).starts_with(prefix)) variables.insert(*entry);
    }
  }
  return variables;
}

void drop_oldest_replies(const Path& folder, uint64_t max_bytes) {
  std::set<std::tuple<std::filesystem::file_time_type, std::string, uint64_t>, std::greater<>>
      newest_first;
  std::error_code error, gone;
  auto entry = std::filesystem::directory_iterator(folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const uint64_t bytes = entry->file_size(gone);
    if (!gone) newest_first.emplace(entry->last_write_time(gone), entry->path().string(), bytes);
  }
  uint64_t total = 0;
  for (const auto& [written, path, bytes] : newest_first) {
    total += bytes;
    if (total > max_bytes) std::filesystem::remove(path, gone);
  }
}

}  // namespace

Path user_reply_cache() {
  const Path cache = DigestCache::of_user().directory.parent_path();
  return cache.empty() ? cache : cache / "prompts";
}

CachedReply::CachedReply(const Path& folder, const Path& program, const Json& request) {
  if (folder.empty()) return;
  Hasher hasher;
  hasher.add_field(program.string());
  hasher.add_field(states_of_dependencies(Json::array({program.string()})).digest);
  hasher.add_field(to_cbor(request));
  for (const std::string_view variable : variables_of_reply()) hasher.add_field(variable);
  key_ = hasher.finish();
  file_ = folder / to_hex(wire::derive_secret(key_, {"file name"}));
}

std::optional<Json> CachedReply::find() const {
  if (file_.empty()) return std::nullopt;
  const auto plain = wire::decrypt_box(read_file(file_, kMaxCachedReplyBytes).value_or(""), key_);
  if (!plain) return std::nullopt;
  const auto entry = parse_cbor(*plain, kMaxCachedReplyBytes);
  if (!entry) return std::nullopt;
  const Json& reply = get_or_null(*entry, "reply");
  const std::string states = states_of_dependencies(get_or_null(reply, "depends_on")).digest;
  if (get_string(*entry, "states").value_or("") != states) return std::nullopt;
  return std::optional<Json>(std::in_place, reply);
}

void CachedReply::store(const Json& reply, std::chrono::system_clock::time_point began,
                        uint64_t max_folder_bytes) const {
  const Json& paths = get_or_null(reply, "depends_on");
  if (file_.empty() || !paths.is_array()) return;
  const DependencyStates states = states_of_dependencies(paths);
  if (states.last_change + kTimestampStep > began) return;
  const Json entry{{"states", states.digest}, {"reply", reply}};
  const std::string box = wire::encrypt_box(to_cbor(entry), key_);
  if (box.size() > kMaxCachedReplyBytes) return;
  std::error_code error;
  std::filesystem::create_directories(file_.parent_path(), error);
  if (write_file_atomically(file_, box)) drop_oldest_replies(file_.parent_path(), max_folder_bytes);
}

}  // namespace muster::host
