#include "web/json/model_options.h"

namespace muster::web {
namespace {

std::string part_as_pinned(const pb::ModelPart& part) {
  constexpr size_t kCommitDigits = 12;
  if (part.commit().empty()) return part.name();
  return part.name() + "@" + part.commit().substr(0, kCommitDigits);
}

std::string part_as_requested(const pb::ModelPart& part) {
  if (!part.path().empty()) return part.path();
  return part.revision().empty() ? part.name() : part.name() + "@" + part.revision();
}

std::string join_options(const pb::ModelOptions& options,
                         std::string (*part_text)(const pb::ModelPart&)) {
  std::string text;
  const auto add = [&](const char* key, const std::string& value) {
    text.append(text.empty() ? "" : ",").append(key).append("=").append(value);
  };
  if (options.has_adapter()) add("peft", part_text(options.adapter()));
  if (options.has_tokenizer()) add("tokenizer", part_text(options.tokenizer()));
  if (!options.subfolder().empty()) add("subfolder", options.subfolder());
  if (!options.gguf_file().empty()) add("gguf_file", options.gguf_file());
  if (options.max_length() > 0) add("max_length", std::to_string(options.max_length()));
  if (options.has_add_bos_token()) add("add_bos_token", options.add_bos_token() ? "True" : "False");
  if (options.has_prefix_token_id()) {
    add("prefix_token_id", std::to_string(options.prefix_token_id()));
  }
  return text;
}

}  // namespace

std::string describe_options(const pb::ModelOptions& options) {
  return join_options(options, part_as_pinned);
}

std::string options_as_arguments(const pb::ModelOptions& options) {
  return join_options(options, part_as_requested);
}

}  // namespace muster::web
