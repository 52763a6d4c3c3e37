// Configurations and checkpoints that must be refused by name, and the lists of families. Scores
// are compared with transformers in python/tests/native_families_test.py.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cmath>
#include <cstdint>
#include <filesystem>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/file.h"
#include "base/source_path_for_test.h"
#include "engine/families/decoder_spec.h"
#include "engine/families/decoder_weights.h"
#include "engine/families/family.h"
#include "engine/families/rope_frequencies.h"

namespace muster::engine {
namespace {

using ::testing::HasSubstr;

struct BadConfig {
  const char* text;
  const char* names;
};

TEST(DecoderSpec, NamesTheFieldItDoesNotKnow) {
  const std::string good =
      R"("model_type":"llama","hidden_act":"silu","hidden_size":64,"intermediate_size":128,)"
      R"("num_hidden_layers":2,"num_attention_heads":4,"vocab_size":100,"rms_norm_eps":1e-5)";
  ASSERT_TRUE(decoder_spec_from(*parse_json("{" + good + "}", 1000)));
  const BadConfig cases[] = {
      {R"({"model_type":"mamba"})", "model_type"},
      {R"("rope_theta":"500000")", "rope_theta"},
      {R"("attention_bias":"false")", "attention_bias"},
      {R"("tie_word_embeddings":null)", "tie_word_embeddings"},
      {R"("max_position_embeddings":2048.0)", "max_position_embeddings"},
      {R"("transformers_weights":"other.safetensors")", "transformers_weights"},
      {R"("rope_parameters":{"full_attention":{"rope_theta":5000.0}})", "full_attention"},
      {R"("rope_scaling":{"rope_type":"linear","factor":2.0},"partial_rotary_factor":0.5)",
       "partial_rotary_factor"},
      {R"("rope_scaling":{"rope_type":"dynamic","factor":2})", "rope_scaling.rope_type"},
      {R"("num_key_value_heads":3)", "num_key_value_heads"},
      {R"("quantization_config":{"bits":4})", "quantization_config"},
      {R"("per_layer_config":{"0":{"intermediate_size":64}})", "per_layer_config"},
      {R"("configuration_files":["config.4.0.0.json"])", "configuration_files"},
      {R"("is_causal":false)", "is_causal"},
      {R"("is_causal":null)", "is_causal"},
  };
  for (const BadConfig& c : cases) {
    std::string text = c.text;
    if (text[0] != '{') text = std::string("{").append(good).append(",").append(text).append("}");
    const auto spec = decoder_spec_from(*parse_json(text, 1000));
    ASSERT_FALSE(spec) << text;
    EXPECT_NE(spec.error().message.find(c.names), std::string::npos) << spec.error().message;
  }
}

TEST(DecoderSpec, RefusesNumbersThatNoModelHasByTheirField) {
  const char* fields[] = {"hidden_size",         "intermediate_size",
                          "num_hidden_layers",   "num_attention_heads",
                          "num_key_value_heads", "head_dim",
                          "vocab_size",          "rope_theta",
                          "rms_norm_eps",        "max_position_embeddings"};
  const Json good{{"model_type", "llama"},    {"hidden_act", "silu"},
                  {"hidden_size", 64},        {"intermediate_size", 128},
                  {"num_hidden_layers", 2},   {"num_attention_heads", 4},
                  {"vocab_size", 100},        {"rms_norm_eps", 1e-5},
                  {"num_key_value_heads", 2}, {"partial_rotary_factor", 0.5}};
  ASSERT_TRUE(decoder_spec_from(good));
  EXPECT_EQ(decoder_spec_from(good)->kv_heads, 2);
  for (const char* field : fields) {
    for (const Json& value : {Json(2e20), Json(-1), Json(1e308), Json(-1e308), Json(NAN),
                              Json(INFINITY), Json(UINT64_MAX), Json("NaN"), Json::array()}) {
      Json config = good;
      config[field] = value;
      const bool fits = std::string(field) == "rope_theta" && value.is_number() &&
                        value.get<double>() >= 1 && value.get<double>() < 1e30;
      if (fits) continue;
      const auto spec = decoder_spec_from(config);
      ASSERT_FALSE(spec) << field << " " << value;
      EXPECT_EQ(spec.error().code, Code::kUnsupported);
      EXPECT_NE(spec.error().message.find(field), std::string::npos) << spec.error().message;
    }
  }
}

TEST(DecoderSpec, RefusesARopeScalingThatDividesByNothing) {
  Json config = *parse_json(
      R"({"model_type":"llama","hidden_act":"silu","hidden_size":64,"intermediate_size":128,
          "num_hidden_layers":2,"num_attention_heads":4,"vocab_size":100,"rms_norm_eps":1e-5,
          "rope_scaling":{"rope_type":"llama3","factor":8,"low_freq_factor":1,
                          "high_freq_factor":4,"original_max_position_embeddings":8192}})",
      1000);
  ASSERT_TRUE(decoder_spec_from(config));
  for (const char* field :
       {"factor", "low_freq_factor", "high_freq_factor", "original_max_position_embeddings"}) {
    for (const double value : {0.0, -1.0, 1e308, static_cast<double>(NAN)}) {
      Json odd = config;
      odd["rope_scaling"][field] = value;
      const auto spec = decoder_spec_from(odd);
      ASSERT_FALSE(spec) << field << " " << value;
      EXPECT_NE(spec.error().message.find(field), std::string::npos) << spec.error().message;
    }
  }
  config["rope_scaling"]["high_freq_factor"] = 1;
  EXPECT_FALSE(decoder_spec_from(config));
}

TEST(DecoderSpec, TakesTheOriginalLengthFromConfigJsonBeforeTheRopesField) {
  const Json scaling{{"rope_type", "llama3"},
                     {"factor", 8.0},
                     {"low_freq_factor", 1.0},
                     {"high_freq_factor", 4.0}};
  const auto for_length = [](double length) {
    return llama3_frequencies(10000, 128, {8, 1, 4, length});
  };
  ASSERT_NE(for_length(16), for_length(32));
  const char* key = "original_max_position_embeddings";
  Json config{{"model_type", "llama"},
              {"n_positions", 64},
              {"max_position_embeddings", 128},
              {"rope_scaling", scaling}};
  EXPECT_EQ(decoder_spec_from(config)->ropes[0].frequencies, for_length(128));
  config["rope_scaling"][key] = 32;
  EXPECT_EQ(decoder_spec_from(config)->ropes[0].frequencies, for_length(32));
  config[key] = 16;
  EXPECT_EQ(decoder_spec_from(config)->ropes[0].frequencies, for_length(16));
  config["rope_scaling"] = scaling;
  EXPECT_EQ(decoder_spec_from(config)->ropes[0].frequencies, for_length(16));
}

TEST(DecoderSpec, CutsTextsWhereLmEvalDoes) {
  for (const char* family : {"llama", "gpt_neox"}) {
    Json config{{"model_type", family}, {"n_ctx", 1024}};
    EXPECT_EQ(decoder_spec_from(config)->max_positions, 2048) << family;
    config["max_position_embeddings"] = 4096;
    EXPECT_EQ(decoder_spec_from(config)->max_positions, 4096) << family;
    config["n_positions"] = 512;
    EXPECT_EQ(decoder_spec_from(config)->max_positions, 512) << family;
  }
}

TEST(DecoderSpec, RefusesARopeWithoutFiniteAngles) {
  Json config{{"model_type", "llama"},
              {"rope_theta", 1e-30},
              {"rope_scaling", {{"type", "linear"}, {"factor", 1e-6}}}};
  const auto spec = decoder_spec_from(config);
  ASSERT_TRUE(spec) << spec.error().message;
  for (const float frequency : spec->ropes[0].frequencies) EXPECT_TRUE(std::isfinite(frequency));
  config["rope_scaling"]["factor"] = 1e-30;
  const auto refused = decoder_spec_from(config);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("rope_scaling.factor"), std::string::npos);
}

TEST(DecoderSpec, CountsTheParametersOfTheLargestModelItReads) {
  const Json largest{{"model_type", "llama"},        {"hidden_act", "silu"},
                     {"hidden_size", 1 << 18},       {"intermediate_size", 1 << 20},
                     {"num_hidden_layers", 1 << 12}, {"num_attention_heads", 1 << 12},
                     {"head_dim", 1 << 12},          {"vocab_size", 1 << 24},
                     {"attention_bias", true},       {"mlp_bias", true},
                     {"rms_norm_eps", 1e-5}};
  const auto spec = decoder_spec_from(largest);
  ASSERT_TRUE(spec) << spec.error().message;
  EXPECT_GT(spec->parameters(), int64_t{1} << 55);
}

TEST(DecoderSpec, RefusesWhatAFamilyDoesNotImplement) {
  const BadConfig cases[] = {
      {R"({"model_type":"gpt2","scale_attn_by_inverse_layer_idx":true})", "scale_attn_by_inverse"},
      {R"({"model_type":"gpt2","add_cross_attention":true})", "add_cross_attention"},
      {R"({"model_type":"gpt2","activation_function":"relu"})", "activation_function"},
      {R"({"model_type":"gpt2","n_head":7})", "n_head"},
      {R"({"model_type":"llama","rope_theta":1,"rope_scaling":{"type":"yarn","factor":2}})",
       "rope_theta"},
      {R"({"model_type":"llama","rope_scaling":{"type":"longrope"}})", "rope_type"},
      {R"({"model_type":"mistral","layer_types":null})", "layer_types"},
      {R"({"model_type":"mistral","sliding_window":0})", "sliding_window"},
      {R"({"model_type":"qwen2","layer_types":["full_attention"]})", "layer_types"},
      {R"({"model_type":"qwen3","num_hidden_layers":1,"layer_types":["linear_attention"]})",
       "layer_types"},
      {R"({"model_type":"qwen3","num_hidden_layers":1,"layer_types":["sliding_attention"]})",
       "sliding_window"},
      {R"({"model_type":"olmo2","hidden_size":8})", "head_dim"},
      {R"({"model_type":"gemma2","use_bidirectional_attention":true})", "use_bidirectional"},
      {R"({"model_type":"gemma2","attn_logit_softcapping":0.0})", "attn_logit_softcapping"},
      {R"({"model_type":"gemma3_text","rope_parameters":{"rope_theta":5.0}})",
       "rope_parameters.rope_theta"},
      {R"({"model_type":"gemma3"})", "text_config"},
      {R"({"model_type":"gemma3","text_config":{"model_type":"llama"}})", "text_config.model_type"},
      {R"({"model_type":"olmo3","rope_scaling":{"rope_type":"yarn","factor":2,"truncate":false}})",
       "rope_scaling.truncate"},
      {R"({"model_type":"phi3","rope_scaling":{"type":"yarn","factor":2}})", "rope_type"},
      {R"({"model_type":"phi3","rope_scaling":{"type":"longrope","short_factor":[1]}})",
       "short_factor"},
      {R"({"model_type":"smollm3","no_rope_layers":[1]})", "no_rope_layers"},
      {R"({"model_type":"mixtral","num_experts_per_tok":9})", "num_experts_per_tok"},
      {R"({"model_type":"mixtral","num_local_experts":4096})", "num_local_experts"},
      {R"({"model_type":"qwen3_moe","mlp_only_layers":[-1]})", "mlp_only_layers"},
      {R"({"model_type":"qwen3_5_text","linear_num_value_heads":17})", "linear_num_value_heads"},
      {R"({"model_type":"qwen3_5","text_config":{"quantization_config":{}}})",
       "text_config.quantization_config"},
  };
  for (const BadConfig& c : cases) {
    const auto spec = decoder_spec_from(*parse_json(c.text, 1000));
    ASSERT_FALSE(spec) << c.text;
    EXPECT_EQ(spec.error().code, Code::kUnsupported) << c.text;
    EXPECT_THAT(spec.error().message, HasSubstr(c.names));
  }
}

// The counts are those of transformers' classes with their default configurations.
TEST(DecoderSpec, HasTheDefaultSizesOfEachFamily) {
  const std::pair<const char*, int64_t> cases[] = {
      {"gemma2", 2'614'341'888},       {"gemma3_text", 2'628'658'432}, {"gpt2", 124'439'808},
      {"gpt_neox", 20'554'567'680},    {"llama", 6'738'415'616},       {"mistral", 7'241'732'096},
      {"mixtral", 46'702'792'704},     {"olmo2", 6'888'624'128},       {"olmo3", 6'888'624'128},
      {"phi3", 3'821'079'552},         {"qwen2", 12'049'846'272},      {"qwen3", 12'049'461'248},
      {"qwen3_5_text", 8'953'803'264}, {"qwen3_moe", 15'350'731'776},  {"smollm3", 3'075'098'624}};
  for (const auto& [family, parameters] : cases) {
    const auto spec = decoder_spec_from(Json{{"model_type", family}});
    ASSERT_TRUE(spec) << spec.error().message;
    EXPECT_EQ(spec->parameters(), parameters) << family;
    EXPECT_EQ(spec->float64_attention, spec->family == "gpt_neox") << family;
  }
}

// The part of a source file from `begin` to the next `end`.
std::string section_of(const char* file, const std::string& begin, const std::string& end) {
  const std::string text = read_file(source_path(file), 1 << 20).value_or("");
  const size_t start = text.find(begin) + begin.size();
  return text.substr(start, text.find(end, start) - start);
}

void add_quoted(const std::string& text, char quote, std::set<std::string>& names) {
  std::istringstream stream(text);
  for (std::string name; std::getline(stream, name, quote) && std::getline(stream, name, quote);) {
    names.insert(name);
  }
}

// The engine may not include eval/, so the pool's list is read as text.
TEST(Families, ThePoolAndTheDocsListThoseOfTheEngine) {
  std::set<std::string> implemented, pooled, documented;
  for (const Family* family : all_families()) implemented.emplace(family->model_type);
  EXPECT_EQ(implemented.size(), all_families().size());

  add_quoted(section_of("src/eval/model_family.cc", "kNativeFamilies[]", ";"), '"', pooled);
  EXPECT_EQ(pooled, implemented);

  std::istringstream table(section_of("docs/reference/models.md", "| `model_type` |", "\n\n"));
  for (std::string row; std::getline(table, row);) {
    add_quoted(row.substr(0, row.find('|', 1)), '`', documented);
  }
  EXPECT_EQ(documented, implemented);
}

// A checkpoint of zeros for a Mixtral with one layer and one expert, in which every size is 2.
class TinyMixtral : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const char* name : {"model.embed_tokens", "lm_head"}) add(name, {2, 2});
    add("model.norm", {2});
    for (const char* name : {"input_layernorm", "post_attention_layernorm"})
      add(kLayer + name, {2});
    for (const char* name : {"q_proj", "k_proj", "v_proj", "o_proj"})
      add(kAttention + name, {2, 2});
    add(kLayer + "block_sparse_moe.gate", {1, 2});
    for (const char* name : {"w1", "w2", "w3"}) add(kExpert + name, {2, 2});
    std::filesystem::create_directories(directory_);
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  void add(const std::string& module, const std::vector<int64_t>& shape, const char* type = "F32") {
    tensors_[module + ".weight"] = {{"dtype", type}, {"shape", shape}};
  }

  // The number of tensors that enter the digest.
  Result<size_t> read() {
    int64_t end = 0;
    for (Json& tensor : tensors_) {
      int64_t bytes = 4;
      for (const Json& size : tensor["shape"]) bytes *= size.get<int64_t>();
      tensor["data_offsets"] = {end, end + bytes};
      end += bytes;
    }
    const std::string header = tensors_.dump();
    std::string file;
    for (int i = 0; i < 8; ++i) file += static_cast<char>(header.size() >> (8 * i));
    file.append(header).append(end, '\0');
    MUSTER_TRY_STATUS(write_file_atomically(directory_ / "model.safetensors", file));
    const Json config{
        {"model_type", "mixtral"},  {"vocab_size", 2},        {"hidden_size", 2},
        {"intermediate_size", 2},   {"num_hidden_layers", 1}, {"num_attention_heads", 1},
        {"num_key_value_heads", 1}, {"num_local_experts", 1}, {"num_experts_per_tok", 1}};
    MUSTER_TRY(const DecoderSpec spec, decoder_spec_from(config));
    MUSTER_TRY(const Checkpoint checkpoint, Checkpoint::open(directory_));
    TensorsByName digested;
    MUSTER_TRY_STATUS(read_weights(spec, checkpoint, digested));
    return digested.size();
  }

  void expect_error(Code code, const std::string& text) {
    const auto result = read();
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().code, code);
    EXPECT_THAT(result.error().message, HasSubstr(text));
  }

  const std::string kLayer = "model.layers.0.", kAttention = kLayer + "self_attn.";
  const std::string kExpert = kLayer + "block_sparse_moe.experts.0.";
  const Path directory_ = Path(::testing::TempDir()) / ("mixtral-" + std::to_string(::getpid()));
  Json tensors_ = Json::object();
};

TEST_F(TinyMixtral, DigestsUnusedTensorsToo) {
  add("unused", {3}, "I32");
  EXPECT_EQ(read().value_or(0), tensors_.size());
}

TEST_F(TinyMixtral, NamesAMissingTensor) {
  tensors_.erase(kExpert + "w3.weight");
  expect_error(Code::kDataLoss, "experts.0.w3.weight");
}

TEST_F(TinyMixtral, NamesTheFirstTensorOfAWrongShapeOrType) {
  add(kExpert + "w2", {2, 3});
  expect_error(Code::kDataLoss,
               kExpert + "w2.weight has shape [2, 3], config.json asks for [2, 2]");
  add(kAttention + "k_proj", {2, 2}, "I32");
  expect_error(Code::kUnsupported, kAttention + "k_proj.weight is stored as I32");
}

}  // namespace
}  // namespace muster::engine
