#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <vector>
#include "base/result.h"
#include "host/model/generation_config.h"
#include "host/model/gguf_header.h"
#include "host/model/model_layout.h"
#include "wire/pb.h"

namespace muster::host {

// The files of a model, in a directory or on the Hub.
struct ModelReader {
  ModelLayout layout;
  std::map<std::string, uint64_t> sizes;  // In bytes, of every file and shard of the layout.
  // Returns the first `bytes` of a file, at least 1 and at most its size. Called from several
  // threads at once.
  std::function<Result<std::string>(const std::string& name, uint64_t bytes)> read_start;
  // Set if the folder has a generation_config.json, which is no part of the layout. 0 if its size
  // is not known.
  std::optional<uint64_t> generation_config_bytes;
  uint64_t template_bytes = 0;  // Of chat_template.jinja, which is no part of the layout either.
};

// What a pin states about a model besides its identity.
struct ModelSummary {
  uint64_t bytes = 0;  // Of the files that are used.
  // Exact for safetensors, GGUF and the native families. For pickles of other families it is an
  // estimate from the size of the files and the checkpoint's dtype.
  uint64_t parameters = 0;
  std::string checkpoint_dtype;  // As config.json names it; may be empty.
  std::string native_obstacle;   // As far as config.json and the file names show.
  bool has_pickle = false;
  GenerationDefaults generation;
  std::vector<std::string> packages;  // As in pb::ModelPin.
  std::string quantization;           // As in pb::ModelPin.
  std::string family;                 // config.json's model_type.
  bool uses_yarn = false;
  int64_t context_length = 0;           // In tokens. 0: config.json does not state it.
  uint64_t cache_values_per_token = 0;  // As in pb::ModelPin.
  uint32_t vocabulary_size = 0;         // The same.
  bool has_chat_template = false;
  std::optional<pb::TokenizerTraits> tokenizer_traits;
  // A GGUF file's settings. They replace `generation` in llama.cpp, and transformers ignores them.
  GenerationDefaults packed_generation;
  // These three are as in pb::ModelPin, and are only for GGUF files.
  uint64_t window_values_per_token = 0;
  uint32_t window_tokens = 0;
  pb::Generation recommended_sampling;
  std::shared_ptr<const GgufHeader> gguf_header;  // Of the first part. It may take 100 MB.

  // Copies the summary into `pin` and resolves the dtype. `requested` are the job's options.
  void fill(const pb::ModelOptions& requested, pb::ModelPin& pin) const;
};

// Whether to read the safetensors headers, and so notice truncated files, even if config.json
// alone gives the parameter count. kAlways also reads the start of tokenizer.json.
enum class ReadHeaders { kIfNeeded, kAlways };

// Reads config.json, the index and the headers of the weights; never the weights themselves.
// kDataLoss or kUnsupported names the file that cannot work. The reader's errors pass through,
// except that a generation_config.json that cannot be used only sets the generation's obstacle.
Result<ModelSummary> summarize_model(const ModelReader& reader, ReadHeaders headers);

// The header of one of the layout's GGUF files. kDataLoss if the file is damaged or truncated.
Result<GgufHeader> read_gguf_header(const ModelReader& reader, const std::string& name);

}  // namespace muster::host
