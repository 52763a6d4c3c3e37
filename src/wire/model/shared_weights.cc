#include "wire/model/shared_weights.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "base/digest.h"
#include "base/hex.h"
#include "base/name_key.h"
#include "base/printable.h"
#include "wire/model/model_needs.h"

namespace muster::wire {
namespace {

constexpr int kMaxSharedFiles = 256;
constexpr uint64_t kMaxSharedFileBytes = uint64_t{1} << 44;  // Sums of sizes cannot overflow.
constexpr size_t kMaxComponentBytes = 200;
constexpr std::string_view kSafetensorsSuffix = ".safetensors";
constexpr std::string_view kSharedSuffixes[] = {kSafetensorsSuffix, ".json",  ".txt",
                                                ".model",           ".codes", ".tokenizer"};

Status refuse_file(const pb::SharedFile& file, const std::string& why) {
  return fail(Code::kUnsupported, "cannot share " + printable(file.name(), 300) + ": " + why);
}

bool is_safe_component(std::string_view component) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+=";
  return !component.empty() && component.size() <= kMaxComponentBytes && component[0] != '.' &&
         component.find_first_not_of(kAllowed) == std::string_view::npos;
}

bool is_safe_relative_path(std::string_view path) {
  for (size_t slash = path.find('/'); slash != std::string_view::npos; slash = path.find('/')) {
    if (!is_safe_component(path.substr(0, slash))) return false;
    path.remove_prefix(slash + 1);
  }
  return is_safe_component(path);
}

// Ollama names its files by their digests.
bool has_gguf_name(const pb::SharedFile& file) {
  const std::string name = file.name().substr(file.name().rfind('/') + 1);
  return name.ends_with(".gguf") || (name.starts_with("sha256-") && is_hex(name.substr(7), 64));
}

Status check_shared_file(const pb::SharedFile& file, const pb::ModelOptions& options) {
  if (!is_safe_relative_path(file.name())) {
    return refuse_file(file, "a name may have only letters, digits and ._-+= and no leading dot");
  }
  const bool has_part = is_in_part(file, kSharedModel) ||
                        (options.has_tokenizer() && is_in_part(file, kSharedTokenizer)) ||
                        (options.has_adapter() && is_in_part(file, kSharedAdapter));
  if (!has_part) return refuse_file(file, "it belongs to no part of the model");
  const auto has_suffix = [&](std::string_view suffix) { return file.name().ends_with(suffix); };
  if (!has_gguf_name(file) &&
      std::none_of(std::begin(kSharedSuffixes), std::end(kSharedSuffixes), has_suffix)) {
    return refuse_file(file, "only safetensors, GGUF, JSON and vocabulary files are shared");
  }
  if (!is_hex(file.digest(), 64)) return refuse_file(file, "its digest is not 64 hex digits");
  if (file.bytes() > kMaxSharedFileBytes) return refuse_file(file, "it is larger than 16 TiB");
  return {};
}

Status check_distinct_names(const pb::SharedWeights& shared) {
  std::set<std::string> names;
  for (const pb::SharedFile& file : shared.files()) {
    if (!names.insert(file.name()).second) return refuse_file(file, "it is listed twice");
  }
  for (const pb::SharedFile& file : shared.files()) {
    const std::string folder = file.name() + "/";
    const auto next = names.lower_bound(folder);
    if (next != names.end() && next->starts_with(folder)) {
      return refuse_file(file, "it is both a file and a folder");
    }
  }
  return {};
}

// `Pin` is a ModelPin or a ModelPart.
template <typename Pin>
Status check_shared_part(const pb::SharedWeights& shared, std::string_view part, const Pin& pin) {
  const bool has_files = std::any_of(shared.files().begin(), shared.files().end(),
                                     [&](const auto& file) { return is_in_part(file, part); });
  if (has_files && !pin.path().empty() && pin.commit() == shared_part_digest(shared, part)) {
    return {};
  }
  return fail(Code::kUnsupported,
              "the shared files of the " + std::string(part) + " do not match its pin");
}

bool begins_like_safetensors(std::string_view head, uint64_t file_bytes) {
  if (head.size() < kSharedHeadBytes || file_bytes < kSharedHeadBytes || head[8] != '{') {
    return false;
  }
  uint64_t header_bytes = 0;  // Little-endian.
  for (size_t i = 8; i-- > 0;) header_bytes = header_bytes << 8 | static_cast<uint8_t>(head[i]);
  return header_bytes <= file_bytes - 8;
}

}  // namespace

Status check_shared(const pb::ModelPin& pin) {
  const pb::SharedWeights& shared = pin.shared();
  const pb::ModelOptions& options = pin.options();
  if (shared.files_size() > kMaxSharedFiles) {
    return fail(Code::kUnsupported, "a job can share at most 256 files, and this one has " +
                                        std::to_string(shared.files_size()));
  }
  if (pin.has_pickle()) {
    return fail(Code::kUnsupported, "only weights in safetensors or GGUF format can be shared");
  }
  if (std::count(shared.owners().begin(), shared.owners().end(), "") > 0) {
    return fail(Code::kUnsupported, "--share_with has an empty name");
  }
  for (const pb::SharedFile& file : shared.files()) {
    MUSTER_TRY_STATUS(check_shared_file(file, options));
  }
  MUSTER_TRY_STATUS(check_distinct_names(shared));
  if (options.has_tokenizer()) {
    MUSTER_TRY_STATUS(check_shared_part(shared, kSharedTokenizer, options.tokenizer()));
  }
  if (options.has_adapter()) {
    MUSTER_TRY_STATUS(check_shared_part(shared, kSharedAdapter, options.adapter()));
  }
  return check_shared_part(shared, kSharedModel, pin);
}

Status check_shared_head(const pb::SharedFile& file, std::string_view head) {
  if (file.name().ends_with(kSafetensorsSuffix)) {
    if (begins_like_safetensors(head, file.bytes())) return {};
    return refuse_file(file, "it is not in safetensors format");
  }
  if (has_gguf_name(file) && !head.starts_with("GGUF")) {
    return refuse_file(file, "it is not in GGUF format");
  }
  // torch.save writes a zip archive or, in its old format, a bare pickle.
  if (!head.starts_with("PK\x03\x04") && !head.starts_with('\x80')) return {};
  return refuse_file(file, "it is a pickle or an archive");
}

bool is_in_part(const pb::SharedFile& file, std::string_view part) {
  return file.name().starts_with(std::string(part) + "/");
}

std::string shared_part_digest(const pb::SharedWeights& shared, std::string_view part) {
  std::map<std::string, std::string> digests;  // By name within the part.
  for (const pb::SharedFile& file : shared.files()) {
    if (!is_in_part(file, part)) continue;
    const auto digest = from_hex(file.digest());
    MUSTER_CHECK(digest.has_value());
    digests[file.name().substr(part.size() + 1)] = *digest;
  }
  Hasher hasher;
  for (const auto& [name, digest] : digests) {
    hasher.add_field(name);
    hasher.add_field(digest);
  }
  return to_hex(hasher.finish());
}

uint64_t shared_bytes_of(const pb::ModelPin& model) {
  uint64_t bytes = 0;
  for (const pb::SharedFile& file : model.shared().files()) {
    bytes += std::min(file.bytes(), UINT64_MAX - bytes);
  }
  return bytes;
}

std::string shared_files_id(const pb::ModelPin& model) {
  Hasher hasher;
  for (const pb::SharedFile& file : model.shared().files()) {
    hasher.add_field(file.name());
    hasher.add_field(file.digest());
  }
  return to_hex(hasher.finish());
}

std::string shared_file_key(const std::string& researcher, const pb::SharedFile& file) {
  Hasher hasher;
  hasher.add_field(researcher.empty() ? "operator" : "researcher " + muster::key_of(researcher));
  hasher.add_field(file.digest());
  hasher.add_field(std::to_string(file.bytes()));
  return to_hex(hasher.finish());
}

}  // namespace muster::wire
