#include "host/model/model_summary.h"

#include <algorithm>
#include <future>
#include <utility>
#include <vector>

#include "base/model_file.h"
#include "base/printable.h"
#include "eval/model_family.h"
#include "host/model/cache_size.h"
#include "host/model/causal_models.h"
#include "host/model/gguf_settings.h"
#include "host/model/parameter_count.h"
#include "host/model/tokenizer_traits.h"
#include "wire/generation_limits.h"
#include "wire/model/model_needs.h"
#include "wire/model/quantization_packages.h"

namespace muster::host {
namespace {

constexpr uint64_t kFirstHeaderBytes = 128u << 10;  // Enough for most safetensors headers.
constexpr uint64_t kFirstGgufBytes = 4u << 20;      // A GGUF header includes the vocabulary.
constexpr uint64_t kMaxGgufHeaderBytes = 64u << 20;
constexpr size_t kHeadersAtOnce = 16;

Result<std::string> read_up_to(const ModelReader& reader, const std::string& name, uint64_t bytes) {
  bytes = std::min(bytes, reader.sizes.at(name));
  return bytes == 0 ? std::string() : reader.read_start(name, bytes);
}

Result<Json> read_model_config(const ModelReader& reader) {
  MUSTER_TRY(const auto text, read_up_to(reader, model_file::kConfig, kMaxConfigBytes));
  auto config = parse_model_config(text);
  if (!config) return fail(config.error().in(model_file::kConfig));
  if (!get_or_null(*config, "model_type").is_string()) {
    return fail(Code::kUnsupported,
                "config.json has no model_type, so transformers cannot load it");
  }
  MUSTER_TRY_STATUS(check_causal(*config));
  // With these keys, transformers reads files that are not pinned.
  for (const char* key : {"transformers_weights", "configuration_files"}) {
    if (get_or_null(*config, key).empty()) continue;
    return fail(Code::kUnsupported, "config.json: " + std::string(key) +
                                        " is not supported; save the model with save_pretrained()");
  }
  return config;
}

std::string checkpoint_dtype_of(const Json& config) {
  for (const Json* part : {&config, &get_or_null(config, "text_config")}) {
    for (const char* key : {"dtype", "torch_dtype"}) {
      if (auto dtype = get_string(*part, key)) return *dtype;
    }
  }
  return "";
}

int64_t context_length_of(const Json& config) {
  for (const Json* part : {&get_or_null(config, "text_config"), &config}) {
    for (const char* key : {"n_positions", "max_position_embeddings", "n_ctx"}) {
      if (const auto length = get_int(*part, key)) return *length;
    }
  }
  return 0;
}

uint32_t vocabulary_size_of(const Json& config) {
  for (const Json* part : {&get_or_null(config, "text_config"), &config}) {
    if (const auto size = get_int(*part, "vocab_size"))
      return static_cast<uint32_t>(std::clamp<int64_t>(*size, 0, UINT32_MAX));
  }
  return 0;
}

std::string native_obstacle_of(const Json& config, const ModelLayout& layout) {
  std::string packages;
  for (const std::string& package : wire::packages_for(quantization_of(config))) {
    packages.append(packages.empty() ? " and require " : " and ").append(package);
  }
  if (!quantization_of(config).is_null()) return "its weights are quantized" + packages;
  const std::string family = get_string(config, "model_type").value_or("");
  if (!eval::is_native_family(family)) return "its model type is " + printable(family, 50);
  if (layout.format == WeightFormat::kPickle) return "its weights are in pickle format";
  if (layout.needs_tokenizer && !layout.has(model_file::kTokenizer))
    return "it has no tokenizer.json";
  return "";
}

GenerationDefaults generation_of(const ModelReader& reader, const Json& config) {
  if (!reader.generation_config_bytes) return generation_of_model_config(config);
  const uint64_t bytes = std::min<uint64_t>(*reader.generation_config_bytes, kMaxConfigBytes);
  const auto text = bytes == 0 ? std::string() : reader.read_start(kGenerationConfig, bytes);
  if (!text) return {.obstacle = "its generation_config.json could not be read"};
  const auto parsed = parse_model_config(*text);
  if (!parsed) return {.obstacle = "its generation_config.json is not a valid JSON object"};
  return read_generation_config(*parsed);
}

// It only decides about notes, so a file that cannot be read is no error.
void summarize_tokenizer(const ModelReader& reader, ReadHeaders headers, ModelSummary& summary) {
  constexpr uint64_t kMaxSettingsBytes = 4u << 20, kTokenizerStartBytes = 2u << 20;
  const auto start_of = [&](const char* name, uint64_t bytes) -> Result<std::string> {
    if (!reader.layout.has(name)) return std::string("{}");
    return read_up_to(reader, name, bytes);
  };
  const auto text = start_of(model_file::kTokenizerConfig, kMaxSettingsBytes);
  const Json settings = parse_json(text.value_or(""), kMaxSettingsBytes).value_or(Json());
  summary.has_chat_template =
      reader.layout.has_template_file || !get_or_null(settings, "chat_template").is_null();
  const uint64_t bytes = std::min(reader.template_bytes, kMaxSettingsBytes);
  const auto own = bytes == 0 ? std::string() : reader.read_start(kChatTemplateFile, bytes);
  if (!own || settings.is_null()) return;
  const auto tokenizer =
      start_of(model_file::kTokenizer, headers == ReadHeaders::kAlways ? kTokenizerStartBytes : 0);
  summary.tokenizer_traits =
      tokenizer_traits_of(settings, *own, tokenizer.value_or(""), summary.generation.generation);
}

Result<std::vector<std::string>> weight_files_of(const ModelReader& reader) {
  const ModelLayout& layout = reader.layout;
  if (!layout.is_sharded()) return std::vector<std::string>{layout.weights};
  MUSTER_TRY(const auto index, read_up_to(reader, layout.weights, kMaxIndexBytes));
  return shards_in_index(index, layout);
}

Result<uint64_t> count_safetensors_file(const ModelReader& reader, const std::string& name,
                                        const Json& config) {
  const uint64_t size = reader.sizes.at(name);
  MUSTER_TRY(std::string start, read_up_to(reader, name, kFirstHeaderBytes));
  if (const auto needed = safetensors_header_bytes(start, size); needed && *needed > start.size()) {
    MUSTER_TRY(start, read_up_to(reader, name, *needed));
  }
  auto count = parameters_in_safetensors(start, size, config);
  if (!count) return fail(count.error().in(name));
  return count;
}

// A large model has a hundred shards or more, and each header is a round trip to the Hub.
Result<uint64_t> count_safetensors(const ModelReader& reader, const std::vector<std::string>& names,
                                   const Json& config) {
  uint64_t total = 0;
  for (size_t first = 0; first < names.size(); first += kHeadersAtOnce) {
    std::vector<std::future<Result<uint64_t>>> counts;
    for (size_t i = first; i < std::min(first + kHeadersAtOnce, names.size()); ++i) {
      counts.push_back(std::async(
          std::launch::async, [&, i] { return count_safetensors_file(reader, names[i], config); }));
    }
    for (auto& pending : counts) {
      MUSTER_TRY(const uint64_t count, pending.get());
      total = std::min(total + count, kMaxParameterCount);
    }
  }
  return total;
}

// From 2 to less than 16 bits per parameter. Only the headers show whether such weights can be
// read.
bool looks_quantized(uint64_t bytes, uint64_t parameters) {
  return bytes >= parameters / 4 && bytes < 2 * parameters;
}

// llama.cpp finds the parts of a split file by their names.
Status check_gguf_place(const GgufHeader& header, uint64_t index, uint64_t parts) {
  const uint64_t own_index = header.number("split.no").value_or(0);
  const uint64_t own_parts = std::max<uint64_t>(header.number("split.count").value_or(1), 1);
  if (own_index == index && own_parts == parts) return {};
  return fail(Code::kDataLoss, "it is part " + std::to_string(own_index + 1) + " of " +
                                   std::to_string(own_parts) +
                                   ", but its name says otherwise; the parts of a split file need "
                                   "names like NAME-00001-of-00003.gguf");
}

GenerationDefaults gguf_generation(const GgufHeader& header, const pb::TokenizerTraits& traits) {
  const std::vector<uint32_t>& suppressed = header.suppressed_tokens;
  if (std::cmp_greater(suppressed.size(), wire::kMaxSuppressedTokens))
    return {.obstacle = "it suppresses more than " + std::to_string(wire::kMaxSuppressedTokens) +
                        " tokens"};
  GenerationDefaults defaults;
  *defaults.generation.mutable_end_tokens() = traits.end_tokens();
  defaults.generation.mutable_suppressed_tokens()->Assign(suppressed.begin(), suppressed.end());
  return defaults;
}

Result<ModelSummary> summarize_gguf(const ModelReader& reader) {
  ModelSummary summary{.native_obstacle = "its weights are in GGUF format"};
  const std::vector<std::string>& parts = reader.layout.files;
  for (size_t i = 0; i < parts.size(); ++i) {
    MUSTER_TRY(GgufHeader header, read_gguf_header(reader, parts[i]));
    Status usable = check_gguf_kind(header);
    if (usable) usable = check_gguf_place(header, i, parts.size());
    if (!usable) return fail(usable.error().in(parts[i]));
    summary.bytes += reader.sizes.at(parts[i]);
    summary.parameters = std::min(summary.parameters + header.parameters, kMaxParameterCount);
    if (i > 0) continue;  // Only the first part has the tokenizer.
    summary.vocabulary_size = static_cast<uint32_t>(header.tokens.size());
    summary.has_chat_template = !header.text("tokenizer.chat_template").empty();
    summary.tokenizer_traits = gguf_tokenizer_traits(header);
    summary.packed_generation = gguf_generation(header, *summary.tokenizer_traits);
    summary.recommended_sampling = gguf_recommended_sampling(header);
    const GgufCacheSize cache = gguf_cache_size(header);
    summary.cache_values_per_token = cache.values_per_token;
    summary.window_values_per_token = cache.window_values_per_token;
    summary.window_tokens = cache.window_tokens;
    const auto length = header.number(header.text("general.architecture") + ".context_length");
    summary.context_length =
        static_cast<int64_t>(std::min<uint64_t>(length.value_or(0), UINT32_MAX));
    summary.gguf_header = std::make_shared<const GgufHeader>(std::move(header));
  }
  return summary;
}

}  // namespace

Result<GgufHeader> read_gguf_header(const ModelReader& reader, const std::string& name) {
  const uint64_t size = reader.sizes.at(name);
  uint64_t bytes = name == reader.layout.weights ? kFirstGgufBytes : kFirstHeaderBytes;
  for (; bytes <= kMaxGgufHeaderBytes; bytes *= 2) {
    MUSTER_TRY(const auto start, read_up_to(reader, name, bytes));
    auto header = parse_gguf_header(start);
    if (!header) return fail(header.error().in(name));
    if (*header) {
      const uint64_t needed = (*header)->min_file_bytes;
      if (needed <= size) return std::move(**header);
      return fail(Code::kDataLoss, name + ": the file is truncated: it has " +
                                       std::to_string(size) + " of " + std::to_string(needed) +
                                       " bytes; download or copy it again");
    }
    if (start.size() < bytes) break;
  }
  return fail(Code::kDataLoss, name + ": the file is truncated or its header is damaged");
}

void ModelSummary::fill(const pb::ModelOptions& requested, pb::ModelPin& pin) const {
  pin.set_bytes(bytes);
  pin.set_parameters(parameters);
  pin.set_dtype(wire::resolve_dtype(requested.dtype(), parameters, checkpoint_dtype));
  pin.set_native_obstacle(native_obstacle);
  pin.set_quantization(quantization);
  pin.set_family(family);
  pin.set_has_chat_template(has_chat_template);
  pin.set_has_pickle(has_pickle);
  if (tokenizer_traits && !requested.has_tokenizer())
    *pin.mutable_tokenizer_traits() = *tokenizer_traits;
  const GenerationDefaults& defaults = wire::is_packed(pin) ? packed_generation : generation;
  if (defaults.generation.ByteSizeLong() > 0) *pin.mutable_generation() = defaults.generation;
  pin.set_generation_obstacle(defaults.obstacle);
  pin.set_obstacle_scope(defaults.scope);
  pin.mutable_packages()->Assign(packages.begin(), packages.end());
  // A limit that leaves no room for a prompt cannot replace the task's.
  const int64_t length = requested.max_length() > 0 ? requested.max_length() : context_length;
  if (length > 0 && pin.generation().max_tokens() >= length)
    pin.mutable_generation()->clear_max_tokens();
  pin.set_cache_values_per_token(cache_values_per_token);
  pin.set_window_values_per_token(window_values_per_token);
  pin.set_window_tokens(window_tokens);
  if (recommended_sampling.ByteSizeLong() > 0)
    *pin.mutable_recommended_sampling() = recommended_sampling;
  // With an adapter, another tokenizer resizes the embeddings.
  if (!requested.has_adapter() || !requested.has_tokenizer())
    pin.set_vocabulary_size(vocabulary_size);
  pin.set_text_tokens(static_cast<uint32_t>(std::clamp<int64_t>(length, 0, UINT32_MAX)));
}

Result<ModelSummary> summarize_model(const ModelReader& reader, ReadHeaders headers) {
  const ModelLayout& layout = reader.layout;
  if (layout.format == WeightFormat::kGguf) return summarize_gguf(reader);
  MUSTER_TRY(const Json config, read_model_config(reader));
  MUSTER_TRY(const auto weights, weight_files_of(reader));
  ModelSummary summary{.checkpoint_dtype = checkpoint_dtype_of(config),
                       .native_obstacle = native_obstacle_of(config, layout),
                       .has_pickle = layout.format == WeightFormat::kPickle,
                       .generation = generation_of(reader, config),
                       .packages = wire::packages_for(quantization_of(config)),
                       .quantization = printable(
                           get_string(quantization_of(config), "quant_method").value_or(""), 50),
                       .family = printable(get_string(config, "model_type").value_or(""), 50),
                       .uses_yarn = eval::uses_yarn(config),
                       .context_length = context_length_of(config),
                       .cache_values_per_token = cache_values_of(config)};
  summary.vocabulary_size = vocabulary_size_of(config);
  summarize_tokenizer(reader, headers, summary);
  if (summary.tokenizer_traits) add_position_traits(config, *summary.tokenizer_traits);
  uint64_t weight_bytes = 0;
  for (const std::string& name : weights) weight_bytes += reader.sizes.at(name);
  for (const std::string& name : layout.files) summary.bytes += reader.sizes.at(name);
  if (layout.is_sharded()) summary.bytes += weight_bytes;

  const std::optional<uint64_t> from_config = parameters_from_config(config);
  if (summary.has_pickle) {
    summary.parameters = weight_bytes / (summary.checkpoint_dtype.ends_with("float16") ? 2 : 4);
  } else if (!from_config || headers == ReadHeaders::kAlways ||
             looks_quantized(weight_bytes, *from_config)) {
    MUSTER_TRY(summary.parameters, count_safetensors(reader, weights, config));
  }
  summary.parameters = from_config.value_or(summary.parameters);
  return summary;
}

}  // namespace muster::host
