#include "io/hub/hub_listing.h"

#include <set>

#include "base/hex.h"
#include "eval/model_name.h"
#include "host/model/generation_config.h"
#include "io/hub/hub_response.h"

namespace muster::io {
namespace {

constexpr int64_t kMostFileBytes = int64_t{1} << 40;  // Whose sums stay far below 2^64.
constexpr uint64_t kMaxExtraFileBytes = 10'000'000;

// The name of an entry that is a file directly in the chosen folder; otherwise empty.
std::string name_in_folder(const Json& entry, const host::FileChoice& choice) {
  const std::string path = get_string(entry, "path").value_or(""), prefix = choice.path_of("");
  if (get_or_null(entry, "type") == "directory" || !path.starts_with(prefix)) return "";
  const std::string name = path.substr(prefix.size());
  return name.find('/') == std::string::npos && eval::is_relative_path(name) ? name : "";
}

}  // namespace

Result<HubFile> read_file_entry(const std::string& model, const std::string& path,
                                const Json& entry) {
  const Json& large = get_or_null(entry, "lfs");
  HubFile file;
  file.path = path;
  file.is_sha256 = large.is_object();
  file.hash = get_string(file.is_sha256 ? large : entry, "oid").value_or("");
  if (file.hash.starts_with('*')) return fail(gated_error(model));
  if (!is_hex(file.hash, file.is_sha256 ? 64 : 40)) {
    return fail(Code::kTryLater, model + ": the Hub gave no hash for " + path);
  }
  const int64_t bytes = get_int(file.is_sha256 ? large : entry, "size").value_or(-1);
  if (bytes < 0 || bytes > kMostFileBytes) {
    return fail(Code::kTryLater, model + ": the Hub gave no size for " + path);
  }
  file.bytes = static_cast<uint64_t>(bytes);
  return file;
}

Result<HubRevision> read_hub_revision(const std::string& model, const Json& answer) {
  HubRevision revision{.commit = get_string(answer, "sha").value_or("")};
  if (!is_hex(revision.commit, 40)) {
    return fail(Code::kTryLater, model + ": the Hub gave no commit");
  }
  const Json& total = get_or_null(get_or_null(answer, "safetensors"), "total");
  if (total.is_number_unsigned()) revision.stored_elements = total.get<uint64_t>();
  return revision;
}

Result<HubListing> read_hub_tree(const std::string& model, const Json& tree,
                                 const host::FileChoice& choice) {
  if (!tree.is_array()) return fail(Code::kTryLater, model + ": the Hub listed no files");
  std::set<std::string> names;
  std::map<std::string, const Json*> entries;
  for (const Json& entry : tree) {
    const std::string name = name_in_folder(entry, choice);
    if (name.empty()) continue;
    if (!names.insert(name).second) {
      return fail(Code::kTryLater, model + ": the Hub lists " + name + " twice");
    }
    entries[name] = &entry;
  }
  if (auto usable = host::check_files(names, choice); !usable) {
    return fail(usable.error().in(model));
  }
  HubListing listing{.layout = host::choose_files(names, choice)};
  for (const auto* some : {&listing.layout.files, &listing.layout.shards}) {
    for (const std::string& name : *some) {
      MUSTER_TRY(listing.files[name], read_file_entry(model, choice.path_of(name), *entries[name]));
    }
  }
  for (const char* name : {host::kChatTemplateFile, host::kGenerationConfig}) {
    if (!entries.contains(name)) continue;
    const auto file = read_file_entry(model, choice.path_of(name), *entries[name]);
    if (file && file->bytes <= kMaxExtraFileBytes) listing.extras.push_back(*file);
  }
  if (const auto entry = entries.find(host::kGenerationConfig); entry != entries.end()) {
    const auto file = read_file_entry(model, entry->first, *entry->second);
    listing.generation_config_bytes = file ? file->bytes : 0;
  }
  return listing;
}

}  // namespace muster::io
