#pragma once

#include <cstdint>

namespace muster {

// An argument of lm-eval's `hf` backend that can change a score. The command lines, the job id, the
// results file, the website and the engine protocol all derive from this table. The dtype is not in
// it, because the pool resolves that for every job. CONTRIBUTING.md shows how to add a row.
struct ModelOption {
  enum class Type : uint8_t {
    kText,
    kNumber,  // From 0 to 2^31 - 1.
    kBool,
    kSource,     // A directory or a Hub repository, as a pb::ModelPart.
    kProcessor,  // JSON that the client composes; see wire/model/processor.h.
  };
  const char* name;   // In --model_args, as a flag of muster-engine and in the engine protocol.
  const char* field;  // Of pb::ModelOptions. A pb::Feature of the same name, if there is one,
  // says which engines apply it.
  Type type;
  const char* help;
  const char* advice = "";  // For a number that cannot be read.
  bool is_native = false;   // The native engine applies it too.
};

// In the order of a results file's model_args.
inline constexpr ModelOption kModelOptions[] = {
    {"subfolder", "subfolder", ModelOption::Type::kText,
     "Subfolder of --model that holds the model"},
    {"gguf_file", "gguf_file", ModelOption::Type::kText,
     "GGUF file in --model that holds the model"},
    {"tokenizer", "tokenizer", ModelOption::Type::kSource,
     "Directory of a tokenizer to use instead of the model's", "", true},
    {"peft", "adapter", ModelOption::Type::kSource, "Directory of a PEFT adapter to apply"},
    {"max_length", "max_length", ModelOption::Type::kNumber, "Context length in tokens",
     "give a whole number of tokens, such as 2048", true},
    {"add_bos_token", "add_bos_token", ModelOption::Type::kBool,
     "Whether to start each text with the BOS token: true or false", "", true},
    {"prefix_token_id", "prefix_token_id", ModelOption::Type::kNumber,
     "Token that stands for an empty context", "give a token's id as a whole number, such as 0"},
    {"tensor_parallel_size", "tensor_parallel_size", ModelOption::Type::kNumber,
     "Number of GPUs for each copy of the model", "give a number of GPUs, such as 2"},
    {"processor", "processor", ModelOption::Type::kProcessor,
     "Settings of the image processor, as JSON"},
};

}  // namespace muster
