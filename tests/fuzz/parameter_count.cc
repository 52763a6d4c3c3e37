// A config.json, a zero byte, and the start of a safetensors or GGUF file
// (host/model/parameter_count.h, gguf_header.h). Every count stays within its limit, and every
// refusal is kDataLoss. A config that is strict JSON is read unchanged. A GGUF header that is
// complete gives the same count whatever follows it. The generation settings of the config
// (host/model/generation_config.h) are within their ranges, and its pin fits a message.
#include "host/model/parameter_count.h"

#include "base/check.h"
#include "base/disk/tensor_hasher.h"
#include "eval/gguf_name.h"
#include "host/model/generation_config.h"
#include "host/model/gguf_header.h"
#include "host/model/model_summary.h"
#include "host/model/tokenizer_traits.h"
#include "input.h"
#include "target.h"
#include "wire/bounds.h"
#include "wire/generation_limits.h"

namespace muster::fuzz::parameter_count_target {
namespace {

Json checked_config(std::string_view text) {
  const auto config = host::parse_model_config(text);
  const auto strict = parse_json(text, host::kMaxConfigBytes);
  if (strict && strict->is_object()) MUSTER_CHECK(config && *config == *strict);
  if (!config) return Json::object();
  MUSTER_CHECK(host::parameters_from_config(*config).value_or(0) <= host::kMaxParameterCount);
  return *config;
}

void check_generation(const Json& config) {
  const pb::Generation generation = host::generation_of_model_config(config).generation;
  MUSTER_CHECK(generation.temperature() >= 0 && generation.top_p() >= 0 && generation.top_p() <= 1);
  MUSTER_CHECK(!generation.has_repetition_penalty() || generation.repetition_penalty() > 0);
  MUSTER_CHECK(static_cast<size_t>(generation.end_tokens_size()) <= wire::kMaxEndTokens);
  for (const uint32_t id : generation.end_tokens()) MUSTER_CHECK(id < wire::kTokenIdLimit);
}

// TensorHasher reads the same header. Whatever that claims, each digest is that of its range.
void check_digests(std::string_view file) {
  TensorHasher hasher;
  hasher.add(file.substr(0, file.size() / 2));
  hasher.add(file.substr(file.size() / 2));
  for (const auto& [range, digest] : hasher.digests()) {
    MUSTER_CHECK(digest == sha256(file.substr(range.offset, range.bytes)));
  }
}

// Every file of the model has the same text. Weights in pickle format are never read.
void check_summary(std::string_view text) {
  const host::ModelLayout layout = host::choose_files(
      {"config.json", "tokenizer.json", "tokenizer_config.json", "pytorch_model.bin"}, {});
  host::ModelReader reader{.layout = layout, .generation_config_bytes = text.size()};
  for (const std::string& name : layout.files) reader.sizes[name] = text.size();
  reader.read_start = [text](const std::string&, uint64_t bytes) -> Result<std::string> {
    return std::string(text.substr(0, bytes));
  };
  const auto summary = host::summarize_model(reader, host::ReadHeaders::kAlways);
  if (!summary) return;
  pb::ModelPin pin;
  summary->fill({}, pin);
  MUSTER_CHECK(wire::check_bounds(pin));
}

void check_gguf(std::string_view start) {
  const auto parsed = host::parse_gguf_header(start);
  MUSTER_CHECK(parsed || parsed.error().code == Code::kDataLoss);
  if (!parsed || !*parsed) return;
  const host::GgufHeader& header = **parsed;
  MUSTER_CHECK(header.parameters <= host::kMaxParameterCount);
  const auto again = host::parse_gguf_header(std::string(start) + "more");
  MUSTER_CHECK(again && *again && (*again)->parameters == header.parameters &&
               (*again)->min_file_bytes == header.min_file_bytes);
  MUSTER_CHECK(Json::accept(host::gguf_tokenizer_config(header).dump()));
  pb::ModelPin pin;
  *pin.mutable_tokenizer_traits() = host::gguf_tokenizer_traits(header);
  MUSTER_CHECK(wire::check_bounds(pin));
  for (const uint32_t id : pin.tokenizer_traits().end_tokens())
    MUSTER_CHECK(id < header.tokens.size());
}

// A tag selects only the first part of a file.
void check_gguf_name(const std::string& name) {
  const std::string first = eval::gguf_parts(name).front();
  const auto found = eval::find_gguf_file({name}, ":Q8_0");
  MUSTER_CHECK(!found || *found == first);
}

std::string field(uint64_t value, size_t bytes) {
  std::string out;
  for (size_t i = 0; i < bytes; ++i) out += static_cast<char>(value >> (8 * i));
  return out;
}

std::string sized(const std::string& text) { return field(text.size(), 8) + text; }

}  // namespace

void run(std::string_view input) {
  Input in(input);
  const std::string_view text = in.text();
  const Json config = checked_config(text);
  const std::string_view start = in.rest();
  const auto count = host::parameters_in_safetensors(start, start.size(), config);
  MUSTER_CHECK(count ? *count <= host::kMaxParameterCount
                     : count.error().code == Code::kDataLoss ||
                           count.error().code == Code::kUnsupported);
  check_gguf(start);
  check_gguf_name(std::string(text.substr(0, 300)));
  check_generation(config);
  check_summary(text);
  check_digests(start);
  // Few mutations of a whole file leave the header's length right.
  check_digests(sized(std::string(text)).append(start).append("some tensors"));
}

std::vector<std::string> seeds() {
  const std::string llama =
      R"({"model_type":"llama","hidden_size":8,"intermediate_size":8,"num_hidden_layers":1,)"
      R"("num_attention_heads":2,"vocab_size":8,"quantization_config":{"bits":4},"a":"\"NaN"})";
  const std::string safetensors =
      sized(R"({"a.qweight":{"dtype":"I32","shape":[1,1],"data_offsets":[0,4]}})") + "data";
  const std::string gguf =
      "GGUF" + field(3, 4) + field(1, 8) + field(3, 8) + sized("tokenizer.chat_template") +
      field(8, 4) + sized("<eos>") + sized("tokenizer.ggml.eos_token_id") + field(4, 4) +
      field(0, 4) + sized("tokenizer.ggml.tokens") + field(9, 4) + field(8, 4) + field(1, 8) +
      sized("<eos>") + sized("w") + field(1, 4) + field(32, 8) + field(0, 4) + field(0, 8);
  const std::string generation =
      R"({"eos_token_id":[2,-1],"do_sample":true,"temperature":0.7,"top_k":20,"num_beams":1,)"
      R"("text_config":{"top_p":0.8,"repetition_penalty":1.05,"suppress_tokens":[]}})";
  const std::string quantized =
      R"({"model_type":"qwen3","dtype":"float16","max_position_embeddings":64,"max_new_tokens":9,)"
      R"("quantization_config":{"quant_method":"gptq","load_in_4bit":false},"min_p":0.1,)"
      R"("rope_scaling":{"rope_type":"yarn"},"suppress_tokens":[7],"chat_template":"t"})";
  const std::string tokenizer =
      R"({"model_type":"llama","eos_token":"e","added_tokens":[{"id":1,"content":"e"}],)"
      R"("post_processor":{"single":[{"SpecialToken":{}}]},"model":{}})";
  return {tokenizer,
          "m-Q8_0-00001-of-00002.gguf",
          quantized,
          R"({"a":{"data_offsets":[0,4]},"b":{"data_offsets":[4,12]}})",
          generation,
          llama + '\0' + safetensors,
          std::string(R"({"limit":[0.0,Infinity]})") + '\0' + gguf};
}

std::vector<std::string> words() {
  return {"\"shape\":[", "\"data_offsets\":[",   "\"head_dim\":",       "gpt_neox", "-Infinity",
          "NaN",         "18446744073709551615", "9223372036854775807", ".bias",    "GGUF"};
}

const Registration kRegistration("parameter_count", {run, seeds, words});

}  // namespace muster::fuzz::parameter_count_target
