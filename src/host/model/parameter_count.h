#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/json.h"
#include "base/result.h"

// Counts a model's parameters without reading its weights. The counts follow transformers'
// num_parameters(): tied tensors count once, and buffers such as attention masks do not count.
// All inputs are untrusted.
namespace muster::host {

// No count is larger, so sums over a few thousand files cannot overflow.
inline constexpr uint64_t kMaxParameterCount = uint64_t{1} << 48;

// a * b, but at most kMaxParameterCount.
uint64_t capped_product(uint64_t a, uint64_t b);

// The unsigned number in the first 8 bytes, or in fewer.
uint64_t little_endian(std::string_view bytes);

// Parses config.json. Python writes Infinity and NaN into some of them; these become null.
// kDataLoss unless the text is an object.
inline constexpr size_t kMaxConfigBytes = 16u << 20;
Result<Json> parse_model_config(std::string_view text);

// The quantization_config of a model or of its text model; null if there is none.
const Json& quantization_of(const Json& config);

// The exact count for a llama or gpt_neox config that states all of its sizes; otherwise nothing.
std::optional<uint64_t> parameters_from_config(const Json& config);

// The length of a safetensors file's header, including the 8 bytes that state it. `start` is the
// beginning of a file of `file_bytes`. kDataLoss if the file is too short for that header.
Result<uint64_t> safetensors_header_bytes(std::string_view start, uint64_t file_bytes);

// The parameters in one safetensors file, of which `start` holds at least the header. Packed
// quantized weights count as what they unpack to. kDataLoss if the file is damaged or truncated.
// kUnsupported if it has quantized weights and `config` does not say how to read them.
Result<uint64_t> parameters_in_safetensors(std::string_view start, uint64_t file_bytes,
                                           const Json& config);

}  // namespace muster::host
