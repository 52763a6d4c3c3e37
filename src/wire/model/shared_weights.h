#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "wire/pb.h"

// The rules for files that are shared with --share_weights. The client, the server and the worker
// each apply them, because none of them can rely on the others.
namespace muster::wire {

// The pin of a shared Hub repository has this path, followed by the repository's name.
inline constexpr std::string_view kSharedHubFolder = "/hub/";

// The first component of a shared file's name.
inline constexpr std::string_view kSharedModel = "model", kSharedTokenizer = "tokenizer",
                                  kSharedAdapter = "adapter";

// The most bytes that one message of a transfer carries.
inline constexpr size_t kSharedChunkBytes = size_t{1} << 20;

// Checks a pin that has `shared`: its files have safe names of the allowed kinds (safetensors,
// JSON, vocabularies), and they are exactly what the digests of the model, the tokenizer and the
// adapter cover. kUnsupported names the file or the part that is wrong.
Status check_shared(const pb::ModelPin& pin);

// Checks that a file begins as its name promises, so that a renamed pickle is refused
// (kUnsupported). `head` is its first kSharedHeadBytes bytes, or all of a shorter file.
inline constexpr size_t kSharedHeadBytes = 9;
Status check_shared_head(const pb::SharedFile& file, std::string_view head);

// Whether the file belongs to `part`, which is one of the three names above.
bool is_in_part(const pb::SharedFile& file, std::string_view part);

// The digest of the directory that holds the files of `part`, in hex, as host::pin_directory
// computes it. The files' digests must be in hex (checked).
std::string shared_part_digest(const pb::SharedWeights& shared, std::string_view part);

// The size of all its shared files.
uint64_t shared_bytes_of(const pb::ModelPin& model);

// Equal for pins that share the same files, whatever their dtype or their owners.
std::string shared_files_id(const pb::ModelPin& model);

// The name under which the server stores a file: 64 hex digits. It depends on who uploaded the
// file (JobRow.researcher), so a job that names another user's digests finds nothing.
std::string shared_file_key(const std::string& researcher, const pb::SharedFile& file);

}  // namespace muster::wire
