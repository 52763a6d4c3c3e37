#include "host/model/parameter_count.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include "base/json_shape.h"
#include "base/printable.h"

namespace muster::host {
namespace {

constexpr uint64_t kMaxSafetensorsHeaderBytes = 100'000'000;  // The format's own limit.

uint64_t capped_sum(uint64_t a, uint64_t b) { return std::min(a + b, kMaxParameterCount); }

bool ends_with_any(std::string_view name, std::initializer_list<std::string_view> endings) {
  return std::any_of(endings.begin(), endings.end(),
                     [&](std::string_view ending) { return name.ends_with(ending); });
}

// The length of the non-finite number that `text` starts with, or 0.
size_t non_finite_length(std::string_view text) {
  for (const std::string_view word : {"-Infinity", "Infinity", "NaN"}) {
    if (text.starts_with(word)) return word.size();
  }
  return 0;
}

// Older checkpoints store causal masks, of shape [1, 1, n, n], under the name "bias".
bool is_buffer(std::string_view name, size_t rank) {
  return (name.ends_with(".bias") && rank == 4) ||
         ends_with_any(name, {"masked_bias", "inv_freq", "position_ids", "causal_mask"});
}

bool is_quantization_state(std::string_view name) {
  return name.find(".quant_state.") != std::string_view::npos ||
         ends_with_any(name, {".qzeros", "scales", ".g_idx", "absmax", "quant_map", "weight_scale",
                              "weight_scale_inv", "input_scale", "weight_shape", "zero_point",
                              ".SCB", "weight_format"});
}

// compressed-tensors gives the bits for each group of layers. The first group stands for all.
int64_t bits_per_weight(const Json& quantization) {
  for (const Json& group : get_or_null(quantization, "config_groups")) {
    if (const auto bits = get_int(get_or_null(group, "weights"), "num_bits")) return *bits;
  }
  return get_int(quantization, "bits").value_or(4);
}

// The parameters that a tensor of `elements` unpacks to.
uint64_t unpacked(std::string_view name, const Json& type, uint64_t elements,
                  const Json& quantization) {
  if (is_quantization_state(name)) return 0;
  if (type == "U8") return capped_product(elements, 2);  // bitsandbytes and MXFP4 use 4 bits.
  if (type != "I32") return elements;
  const int64_t bits = std::clamp<int64_t>(bits_per_weight(quantization), 1, 32);
  return capped_product(elements, 32) / static_cast<uint64_t>(bits);
}

Result<uint64_t> parameters_in_tensor(const std::string& name, const Json& tensor,
                                      uint64_t data_bytes, const Json& config) {
  const Json &shape = get_or_null(tensor, "shape"), &offsets = get_or_null(tensor, "data_offsets");
  const auto are_sizes = [](const Json& list) {
    return list.is_array() && std::all_of(list.begin(), list.end(), json_type::is_whole_number);
  };
  if (!are_sizes(shape) || !are_sizes(offsets) || offsets.size() != 2) {
    return fail(Code::kDataLoss, printable(name, 100) + " has no valid shape or data_offsets");
  }
  if (offsets[1].get<uint64_t>() > data_bytes) {
    return fail(Code::kDataLoss, "the file is truncated: " + printable(name, 100) +
                                     " ends after the file does; save or copy it again");
  }
  const bool is_tied = get_or_null(config, "tie_word_embeddings") == true &&
                       ends_with_any(name, {"lm_head.weight", "embed_out.weight"});
  if (is_tied || is_buffer(name, shape.size())) return 0;
  uint64_t elements = 1;
  for (const Json& size : shape) elements = capped_product(elements, size.get<uint64_t>());
  const Json& quantization = quantization_of(config);
  if (!quantization.is_object()) return elements;
  return unpacked(name, get_or_null(tensor, "dtype"), elements, quantization);
}

// 8-bit floats are the weights themselves unless they come with a scale. Integers never are.
bool is_packed_weight(const std::string& name, const Json& tensor, bool has_scales) {
  const std::string type = get_string(tensor, "dtype").value_or("");
  return name.ends_with("weight") && get_or_null(tensor, "shape").size() > 1 &&
         (type.starts_with('I') || type.starts_with('U') || (has_scales && type.starts_with("F8")));
}

Status refuse_packed_weights(const Json& header) {
  bool has_scales = false;
  for (const auto& entry : header.items())
    has_scales |= entry.key().find("scale") != std::string::npos;
  for (const auto& entry : header.items()) {
    if (!is_packed_weight(entry.key(), entry.value(), has_scales)) continue;
    return fail(Code::kUnsupported,
                printable(entry.key(), 100) +
                    " is quantized, but config.json has no quantization_config, so its scales "
                    "would be ignored; save the model with 16-bit weights");
  }
  return {};
}

}  // namespace

uint64_t capped_product(uint64_t a, uint64_t b) {
  return b != 0 && a > kMaxParameterCount / b ? kMaxParameterCount : a * b;
}

uint64_t little_endian(std::string_view bytes) {
  uint64_t value = 0;
  for (size_t i = bytes.size(); i-- > 0;) value = value << 8 | static_cast<unsigned char>(bytes[i]);
  return value;
}

Result<Json> parse_model_config(std::string_view text) {
  std::string strict;
  bool in_string = false;
  for (size_t at = 0; at < text.size();) {
    const size_t non_finite = in_string ? 0 : non_finite_length(text.substr(at));
    const size_t length = non_finite > 0 ? non_finite : in_string && text[at] == '\\' ? 2 : 1;
    if (text[at] == '"') in_string = !in_string;
    strict += non_finite > 0 ? "null" : text.substr(at, length);
    at += length;
  }
  MUSTER_TRY(Json config, parse_json(strict, kMaxConfigBytes));
  if (!config.is_object()) return fail(Code::kDataLoss, "expected a JSON object");
  return config;
}

const Json& quantization_of(const Json& config) {
  const Json& own = get_or_null(config, "quantization_config");
  return own.is_null() ? get_or_null(get_or_null(config, "text_config"), "quantization_config")
                       : own;
}

std::optional<uint64_t> parameters_from_config(const Json& config) {
  const Json& family = get_or_null(config, "model_type");
  const bool is_llama = family == "llama";
  if (!is_llama && family != "gpt_neox") return std::nullopt;
  bool is_complete = true;
  // Doubles hold every count below kMaxParameterCount exactly, and cannot overflow here.
  const auto size = [&](const char* key, int64_t otherwise = 0) {
    const int64_t value = get_int(config, key).value_or(otherwise);
    is_complete &= value > 0;
    return std::max<int64_t>(value, 1);
  };
  const auto flag = [&](const char* key, bool otherwise) {
    return get_bool(config, key).value_or(otherwise);
  };
  const int64_t heads = size("num_attention_heads"), width = size("hidden_size");
  const double hidden = width, inner = size("intermediate_size");
  const double head = size("head_dim", width / heads), q = head * heads;
  const double kv = is_llama ? head * size("num_key_value_heads", heads) : q;
  const double attention =
      hidden * (2 * q + 2 * kv) + (flag("attention_bias", !is_llama) ? q + 2 * kv + hidden : 0);
  const double mlp = is_llama
                         ? 3 * hidden * inner + (flag("mlp_bias", false) ? 2 * inner + hidden : 0)
                         : 2 * hidden * inner + inner + hidden;
  const double norm = is_llama ? hidden : 2 * hidden;
  const double embeddings =
      hidden * size("vocab_size") * (flag("tie_word_embeddings", false) ? 1 : 2);
  const double total = size("num_hidden_layers") * (attention + mlp + 2 * norm) + norm + embeddings;
  if (!is_complete || total > static_cast<double>(kMaxParameterCount)) return std::nullopt;
  return static_cast<uint64_t>(total);
}

Result<uint64_t> safetensors_header_bytes(std::string_view start, uint64_t file_bytes) {
  const uint64_t length = little_endian(start.substr(0, 8));
  if (start.size() < 8 || length > kMaxSafetensorsHeaderBytes || length + 8 > file_bytes) {
    return fail(Code::kDataLoss, "the file is truncated or not in safetensors format");
  }
  return length + 8;
}

Result<uint64_t> parameters_in_safetensors(std::string_view start, uint64_t file_bytes,
                                           const Json& config) {
  MUSTER_TRY(const uint64_t header_bytes, safetensors_header_bytes(start, file_bytes));
  const auto header = parse_json(start.substr(8, header_bytes - 8), kMaxSafetensorsHeaderBytes);
  if (!header || !header->is_object()) return fail(Code::kDataLoss, "the header is damaged");
  uint64_t total = 0;
  for (const auto& [name, tensor] : header->items()) {
    if (name == "__metadata__") continue;
    MUSTER_TRY(const uint64_t count,
               parameters_in_tensor(name, tensor, file_bytes - header_bytes, config));
    total = capped_sum(total, count);
  }
  if (quantization_of(config).is_null()) MUSTER_TRY_STATUS(refuse_packed_weights(*header));
  return total;
}

}  // namespace muster::host
