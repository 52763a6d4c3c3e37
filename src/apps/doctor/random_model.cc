#include "apps/doctor/random_model.h"

#include <bit>
#include <cmath>
#include <cstdint>
#include <string>

#include "base/json.h"
#include "base/rng.h"

namespace muster::apps::doctor {
namespace {

constexpr int kLayers = 8, kHidden = 768, kFeedForward = 2048, kHeadSize = 64, kKvHeads = 4;
constexpr int kByteTokens = 256;

// Builds a safetensors file in bfloat16.
class RandomWeights {
 public:
  // Uniform values that keep the variance of the input.
  void add_matrix(const std::string& name, int rows, int columns) {
    const float step = std::sqrt(3.0F / static_cast<float>(columns)) / 32'768;
    add_entry(name, {rows, columns}, rows * columns);
    for (int i = 0; i < rows * columns; ++i) append(step * static_cast<int16_t>(rng_.next()));
  }

  void add_norm(const std::string& name) {
    add_entry(name, Json::array({kHidden}), kHidden);
    for (int i = 0; i < kHidden; ++i) append(1);
  }

  [[nodiscard]] uint64_t bytes() const { return data_.size(); }

  [[nodiscard]] Status write(const Sink& sink) const {
    std::string header = header_.dump();
    header.resize((header.size() + 7) / 8 * 8, ' ');
    std::string length;
    for (int shift = 0; shift < 64; shift += 8) length += static_cast<char>(header.size() >> shift);
    MUSTER_TRY_STATUS(sink(length + header));
    return sink(data_);
  }

 private:
  void add_entry(const std::string& name, const Json& shape, int elements) {
    header_[name + ".weight"] = {
        {"dtype", "BF16"},
        {"shape", shape},
        {"data_offsets", {bytes(), bytes() + 2 * static_cast<uint64_t>(elements)}}};
  }

  void append(float value) {
    const auto bits = std::bit_cast<uint32_t>(value);
    data_ += static_cast<char>(bits >> 16);
    data_ += static_cast<char>(bits >> 24);
  }

  Rng rng_{1};
  Json header_ = {{"__metadata__", {{"format", "pt"}}}};
  std::string data_;
};

RandomWeights llama_weights() {
  RandomWeights weights;
  weights.add_matrix("model.embed_tokens", kByteTokens, kHidden);
  for (int i = 0; i < kLayers; ++i) {
    const std::string layer = "model.layers." + std::to_string(i) + ".";
    weights.add_norm(layer + "input_layernorm");
    weights.add_norm(layer + "post_attention_layernorm");
    weights.add_matrix(layer + "self_attn.q_proj", kHidden, kHidden);
    weights.add_matrix(layer + "self_attn.k_proj", kKvHeads * kHeadSize, kHidden);
    weights.add_matrix(layer + "self_attn.v_proj", kKvHeads * kHeadSize, kHidden);
    weights.add_matrix(layer + "self_attn.o_proj", kHidden, kHidden);
    weights.add_matrix(layer + "mlp.gate_proj", kFeedForward, kHidden);
    weights.add_matrix(layer + "mlp.up_proj", kFeedForward, kHidden);
    weights.add_matrix(layer + "mlp.down_proj", kHidden, kFeedForward);
  }
  weights.add_norm("model.norm");
  weights.add_matrix("lm_head", kByteTokens, kHidden);
  return weights;
}

Json llama_config() {
  return {{"model_type", "llama"},
          {"architectures", Json::array({"LlamaForCausalLM"})},
          {"torch_dtype", "bfloat16"},
          {"vocab_size", kByteTokens},
          {"hidden_size", kHidden},
          {"intermediate_size", kFeedForward},
          {"num_hidden_layers", kLayers},
          {"num_attention_heads", kHidden / kHeadSize},
          {"num_key_value_heads", kKvHeads},
          {"max_position_embeddings", 2048},
          {"rms_norm_eps", 1e-5},
          {"tie_word_embeddings", false},
          {"bos_token_id", 0},
          {"eos_token_id", 0}};
}

// A byte-level vocabulary spells the unprintable bytes with the characters from U+0100 on. The
// first of them is also the end token.
constexpr const char* kEndToken = "\u0100";

Json byte_tokenizer() {
  Json vocabulary;
  for (int byte = 0, spare = kByteTokens; byte < kByteTokens; ++byte) {
    const bool is_printable = (byte > 0x20 && byte < 0x7f) || (byte > 0xa0 && byte != 0xad);
    const int code = is_printable ? byte : spare++;
    const std::string two_bytes = {static_cast<char>(0xc0 | code >> 6),
                                   static_cast<char>(0x80 | (code & 0x3f))};
    vocabulary[code < 0x80 ? std::string(1, static_cast<char>(code)) : two_bytes] = byte;
  }
  const Json byte_level = {{"type", "ByteLevel"},
                           {"add_prefix_space", false},
                           {"trim_offsets", true},
                           {"use_regex", true}};
  const Json end = {
      {"id", 0},         {"content", kEndToken}, {"special", true},    {"single_word", false},
      {"lstrip", false}, {"rstrip", false},      {"normalized", false}};
  return {{"version", "1.0"},
          {"added_tokens", Json::array({end})},
          {"normalizer", nullptr},
          {"pre_tokenizer", byte_level},
          {"post_processor", nullptr},
          {"decoder", byte_level},
          {"model", {{"type", "BPE"}, {"vocab", vocabulary}, {"merges", Json::array()}}}};
}

}  // namespace

Result<pb::ModelPin> write_random_model(const Path& folder) {
  const Json tokenizer_config = {{"tokenizer_class", "PreTrainedTokenizerFast"},
                                 {"eos_token", kEndToken}};
  MUSTER_TRY_STATUS(write_file_atomically(folder / "config.json", llama_config().dump()));
  MUSTER_TRY_STATUS(write_file_atomically(folder / "tokenizer.json", byte_tokenizer().dump()));
  MUSTER_TRY_STATUS(
      write_file_atomically(folder / "tokenizer_config.json", tokenizer_config.dump()));
  const RandomWeights weights = llama_weights();
  MUSTER_TRY_STATUS(write_file_atomically(folder / "model.safetensors",
                                          [&](const Sink& sink) { return weights.write(sink); }));
  pb::ModelPin pin;
  pin.set_bytes(weights.bytes());
  pin.set_parameters(weights.bytes() / 2);
  pin.set_dtype("float32");
  return pin;
}

}  // namespace muster::apps::doctor
