// Which files are used, and what is concluded from them.
#include "host/model/model_summary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "compat/pins.h"
#include "host/model/parameter_count.h"
#include "wire/task_options.h"

namespace muster::host {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Files = std::map<std::string, std::string>;

std::string number(uint64_t value, size_t bytes) {
  std::string out;
  for (size_t i = 0; i < bytes; ++i) out += static_cast<char>(value >> (8 * i));
  return out;
}

// A safetensors file that states these shapes and holds 4 bytes of data.
std::string safetensors(const std::map<std::string, std::vector<uint64_t>>& shapes,
                        const char* type = "F32") {
  Json header = Json::object();
  for (const auto& [name, shape] : shapes) {
    header[name] = {{"dtype", type}, {"shape", shape}, {"data_offsets", {0, 4}}};
  }
  return number(header.dump().size(), 8) + header.dump() + "data";
}

Result<ModelSummary> summarize(const Files& files,
                               const FileChoice& choice = {.needs_tokenizer = false}) {
  std::set<std::string> names;
  ModelReader reader;
  for (const auto& [name, content] : files) {
    names.insert(name);
    reader.sizes[name] = content.size();
  }
  MUSTER_TRY_STATUS(check_files(names, choice));
  reader.layout = choose_files(names, choice);
  if (names.contains(kGenerationConfig)) {
    reader.generation_config_bytes = files.at(kGenerationConfig).size();
  }
  reader.read_start = [&](const std::string& name, uint64_t bytes) -> Result<std::string> {
    return files.at(name).substr(0, bytes);
  };
  return summarize_model(reader, ReadHeaders::kAlways);
}

TEST(ModelLayout, PrefersTokenizerJsonAndSafetensors) {
  std::set<std::string> names = {"config.json",       "merges.txt",        "model.onnx",
                                 "model.safetensors", "modeling.py",       "pytorch_model.bin",
                                 "tokenizer.json",    "training_args.bin", "vocab.json"};
  EXPECT_THAT(choose_files(names, {}).files,
              ElementsAre("tokenizer.json", "model.safetensors", "config.json"));
  EXPECT_THAT(choose_files(names, {.set = FileSet::kTokenizer}).files,
              ElementsAre("tokenizer.json", "config.json"));
  names.erase("tokenizer.json");
  names.erase("model.safetensors");
  EXPECT_THAT(choose_files(names, {}).files,
              ElementsAre("merges.txt", "vocab.json", "pytorch_model.bin", "config.json"));
}

TEST(ModelSummary, CountsTheCacheOfLayersThatGrowWithTheText) {
  const Json plain = {{"model_type", "new"},
                      {"num_hidden_layers", 3},
                      {"hidden_size", 64},
                      {"num_attention_heads", 8},
                      {"max_position_embeddings", 900}};
  const std::pair<const char*, uint64_t> cases[] = {
      {"{}", 3 * 2 * 64},
      {R"({"num_key_value_heads": 2, "head_dim": 16})", 3 * 2 * 32},
      {R"({"layer_types": ["sliding_attention", "full_attention", "linear_attention"]})", 2 * 64},
      {R"({"kv_lora_rank": 20, "qk_rope_head_dim": 4})", 3 * 24},
      {R"({"num_attention_heads": -1})", 0}};
  for (const auto& [changes, values] : cases) {
    Json config = plain;
    config.update(Json::parse(changes));
    pb::ModelPin pin;
    summarize({{"config.json", config.dump()}, {"model.safetensors", safetensors({{"w", {1}}})}})
        .value()
        .fill({}, pin);
    EXPECT_EQ(pin.cache_values_per_token(), values) << changes;
    EXPECT_EQ(pin.text_tokens(), 900u);
  }
}

TEST(ModelSummary, RefusesOnlyWhatNoEngineRunsAsACausalModel) {
  const std::pair<const char*, bool> cases[] = {
      {R"({"model_type": "t5"})", false},
      {R"({"model_type": "distilbert"})", false},
      {R"({"model_type": "bart"})", false},
      {R"({"model_type": "new", "is_encoder_decoder": true})", false},
      {R"({"model_type": "bart", "is_encoder_decoder": false})", true},
      {R"({"model_type": "bert", "architectures": ["BertForMaskedLM"]})", true},
      {R"({"model_type": "llama", "is_encoder_decoder": true})", true},
      {R"({"model_type": "new"})", true}};
  for (const auto& [config, runs] : cases) {
    const auto summary =
        summarize({{"config.json", config}, {"model.safetensors", safetensors({{"w", {1}}})}});
    ASSERT_EQ(summary.has_value(), runs) << config;
    if (runs) continue;
    EXPECT_THAT(summary.error().message, HasSubstr("not a causal language model"));
  }
}

TEST(ModelLayout, AdvisesOnWhatCannotWork) {
  const std::pair<std::set<std::string>, const char*> cases[] = {
      {{}, "no config.json"},
      {{"config.json", "tokenizer.json", "tf_model.h5"}, "no weights"},
      {{"config.json", "model.safetensors", "tokenizer_config.json"},
       "tokenizer=NAME_OR_DIRECTORY"},
      {{"adapter_config.json", "adapter_model.safetensors"}, "pretrained=BASE,peft=ADAPTER"},
      {{"m.Q8_0.gguf"}, "gguf_file=m.Q8_0.gguf"}};
  for (const auto& [names, advice] : cases) {
    const Status status = check_files(names, {});
    ASSERT_FALSE(status) << advice;
    EXPECT_THAT(status.error().message, HasSubstr(advice));
  }
}

TEST(ModelLayout, TheSubfolderDoesNotApplyToTheAdapter) {
  pb::ModelOptions options;
  options.set_subfolder("a");
  options.set_gguf_file("b/m.gguf");
  EXPECT_EQ(file_choice(options)->folder, "a/b");
  EXPECT_EQ(file_choice(options)->gguf, "m.gguf");
  EXPECT_EQ(file_choice(options, FileSet::kTokenizer)->folder, "a");
  EXPECT_EQ(file_choice(options, FileSet::kAdapter)->folder, "");
  options.set_gguf_file("../m.gguf");
  EXPECT_FALSE(file_choice(options));
}

TEST(ModelSummary, CountsPublishedModelsFromTheirConfigs) {
  const Json pythia_70m = {{"model_type", "gpt_neox"},  {"hidden_size", 512},
                           {"intermediate_size", 2048}, {"num_hidden_layers", 6},
                           {"num_attention_heads", 8},  {"vocab_size", 50304}};
  EXPECT_EQ(parameters_from_config(pythia_70m), 70'426'624u);
  const Json smollm2 = {{"model_type", "llama"},     {"hidden_size", 576},
                        {"intermediate_size", 1536}, {"num_hidden_layers", 30},
                        {"num_attention_heads", 9},  {"num_key_value_heads", 3},
                        {"vocab_size", 49152},       {"tie_word_embeddings", true}};
  EXPECT_EQ(parameters_from_config(smollm2), 134'515'008u);
  EXPECT_FALSE(parameters_from_config({{"model_type", "llama"}}));
}

TEST(ModelSummary, CountsNeitherBuffersNorATiedHeadNorUnusedShards) {
  const auto summary = summarize(
      {{"config.json", R"({"model_type":"gptj","tie_word_embeddings":true})"},
       {"model.safetensors.index.json",
        R"({"weight_map":{"a":"1.safetensors","b":"2.safetensors"}})"},
       {"1.safetensors", safetensors({{"wte.weight", {10, 4}}, {"lm_head.weight", {10, 4}}})},
       {"2.safetensors", safetensors({{"h.0.attn.bias", {1, 1, 8, 8}},
                                      {"h.0.attn.c_attn.bias", {12}},
                                      {"h.0.attn.masked_bias", {}},
                                      {"rotary_emb.inv_freq", {2}}})},
       {"old.safetensors", "damaged"}});
  ASSERT_TRUE(summary) << summary.error().message;
  EXPECT_EQ(summary->parameters, 52u);
  EXPECT_EQ(summary->native_obstacle, "its model type is gptj");
}

TEST(ModelSummary, AFamilyThatRelease1LacksIsMarked) {
  for (const std::string family : {"llama", "gpt_neox", "qwen2"}) {
    const auto summary = summarize({{"config.json", Json{{"model_type", family}}.dump()},
                                    {"tokenizer.json", "{}"},
                                    {"model.safetensors", safetensors({{"w", {1}}})}});
    ASSERT_TRUE(summary) << summary.error().message;
    pb::ModelPin pin;
    summary->fill({}, pin);
    EXPECT_EQ(pin.family(), family);
    EXPECT_EQ(pin.native_obstacle(), family == "qwen2" ? compat::kNotForRelease1 : "");
  }
}

TEST(ModelSummary, CountsPackedWeightsUnpacked) {
  const auto summary = summarize(
      {{"config.json", R"({"model_type":"qwen2","quantization_config":{"bits":4}})"},
       {"model.safetensors", safetensors({{"q.qweight", {2, 16}}, {"q.qzeros", {1, 2}}}, "I32")}});
  EXPECT_EQ(summary.value().parameters, 256u);
  const char* config = R"({"model_type": "qwen2", "quantization_config":
      {"config_groups": {"group_0": {"weights": {"num_bits": 8}}}}})";
  const std::string weights = safetensors({{"q.weight_packed", {2, 16}}}, "I32");
  EXPECT_EQ(summarize({{"config.json", config}, {"model.safetensors", weights}})->parameters, 128u);
}

TEST(ModelSummary, ALargeModelGetsItsCheckpointsDtype) {
  const auto summary =
      summarize({{"config.json",
                  R"({"model_type":"x","limit":[0.0,Infinity],"text_config":{"dtype":"float16"}})"},
                 {"model.safetensors", safetensors({{"w", {50'000, 40'000}}})}});
  pb::ModelPin pin;
  summary.value().fill({}, pin);
  EXPECT_EQ(pin.parameters(), 2'000'000'000u);
  EXPECT_EQ(pin.dtype(), "float16");
  EXPECT_EQ(parse_model_config(R"({"a":"\"NaN","b":NaN})").value().dump(),
            R"({"a":"\"NaN","b":null})");
}

TEST(ModelSummary, EstimatesPicklesFromTheirSize) {
  const auto summary =
      summarize({{"config.json", R"({"model_type":"opt","torch_dtype":"float16"})"},
                 {"pytorch_model.bin", std::string(600, 'x')}});
  EXPECT_EQ(summary.value().parameters, 300u);
  EXPECT_TRUE(summary->has_pickle);
}

TEST(ModelSummary, RefusesTruncatedAndMissingShards) {
  const std::string whole = safetensors({{"w", {1}}});
  Files files = {{"config.json", R"({"model_type":"gpt2"})"},
                 {"model.safetensors.index.json", R"({"weight_map":{"w":"1.safetensors"}})"},
                 {"2.safetensors", whole}};
  EXPECT_THAT(summarize(files).error().message, HasSubstr("names 1.safetensors, which is missing"));
  for (const size_t size : {size_t{0}, size_t{20}, whole.size() - 1}) {
    files["1.safetensors"] = whole.substr(0, size);
    EXPECT_THAT(summarize(files).error().message,
                HasSubstr("1.safetensors: the file is truncated"));
  }
}

TEST(ModelSummary, CountsTheTensorsOfAGgufFile) {
  const auto text = [](const std::string& bytes) { return number(bytes.size(), 8) + bytes; };
  const std::string tokens = text("tokens") + number(9, 4) + number(8, 4) + number(2, 8) +
                             text("a") + text(std::string(5'000'000, 'b'));
  const std::string tensor =
      text("w") + number(2, 4) + number(32, 8) + number(5, 8) + number(8, 4) + number(0, 8);
  const std::string file = "GGUF" + number(3, 4) + number(1, 8) + number(1, 8) + tokens + tensor;
  const FileChoice choice{.gguf = "m.gguf"};
  EXPECT_EQ(summarize({{"m.gguf", file}}, choice).value().parameters, 160u);
  EXPECT_FALSE(summarize({{"m.gguf", file}}, choice)->has_chat_template);
  const std::string chat =
      file.substr(0, 24) + text("tokenizer.chat_template") + number(8, 4) + text("x") + tensor;
  EXPECT_TRUE(summarize({{"m.gguf", chat}}, choice)->has_chat_template);
  const std::string listed = file.substr(0, 24) + text("tokenizer.ggml.tokens") + number(9, 4) +
                             number(8, 4) + number(2, 8) + text("a") + text("b") + tensor;
  EXPECT_EQ(summarize({{"m.gguf", listed}}, choice)->vocabulary_size, 2U);
  EXPECT_EQ(summarize({{"m.gguf", file.substr(0, 99)}}, choice).error().code, Code::kDataLoss);
  EXPECT_EQ(summarize({{"m.gguf", "<html>"}}, choice).error().code, Code::kDataLoss);
}

// The pin of a model with these files besides its weights.
pb::ModelPin pin_with(Files files) {
  files.emplace("config.json", R"({"model_type":"gpt2","eos_token_id":7,"num_beams":4})");
  files["model.safetensors"] = safetensors({{"w", {1}}});
  pb::ModelPin pin;
  summarize(files).value().fill({}, pin);
  return pin;
}

TEST(GenerationConfig, ReplacesTheSettingsOfConfigJson) {
  const pb::ModelPin pin = pin_with(
      {{kGenerationConfig,
        R"({"eos_token_id":[2,-1,9],"do_sample":true,"temperature":0.7,"top_k":0,"top_p":0.8,)"
        R"("repetition_penalty":1.05,"max_length":20,"pad_token_id":0,"num_beams":1,)"
        R"("suppress_tokens":[],"min_p":null,"token_healing":false,"length_penalty":2})"}});
  EXPECT_EQ(pin.generation().ShortDebugString(),
            "do_sample: true temperature: 0.7 top_k: 0 top_p: 0.8 repetition_penalty: 1.05 "
            "end_tokens: 2 end_tokens: 9");
  EXPECT_EQ(pin.generation_obstacle(), "");
  EXPECT_FALSE(pin_with({{kGenerationConfig, "{}"}}).has_generation());
  EXPECT_EQ(pin_with({{kGenerationConfig, R"({"max_new_tokens":2048})"}}).generation().max_tokens(),
            2048u);
  EXPECT_EQ(pin.bytes(), pin_with({}).bytes());
}

TEST(GenerationConfig, FallsBackToConfigJsonAndItsTextModel) {
  EXPECT_EQ(pin_with({}).generation_obstacle(), "its config.json sets num_beams");
  const char* nested = R"({"model_type":"x","top_k":5,"text_config":{"top_k":6,"eos_token_id":0}})";
  EXPECT_EQ(pin_with({{"config.json", nested}}).generation().ShortDebugString(),
            "top_k: 5 end_tokens: 0");
}

TEST(GenerationConfig, WhatCannotBeAppliedIsAnObstacleAndNoError) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "not a valid JSON object"},
      {"[1]", "not a valid JSON object"},
      {R"({"max_new_tokens":0})", "invalid max_new_tokens"},
      {R"({"forced_bos_token_id":0})", "sets forced_bos_token_id"},
      {R"({"bad_words_ids":[[1]]})", "sets bad_words_ids"},
      {R"({"token_healing":true})", "sets token_healing"},
      {R"({"temperature":"hot"})", "invalid temperature"},
      {R"({"top_p":1.5})", "invalid top_p"},
      {R"({"top_k":2.5})", "invalid top_k"},
      {R"({"repetition_penalty":0})", "invalid repetition_penalty"},
      {R"({"do_sample":"no"})", "invalid do_sample"},
      {R"({"eos_token_id":4294967298})", "invalid eos_token_id"}};
  for (const auto& [text, obstacle] : cases) {
    EXPECT_THAT(pin_with({{kGenerationConfig, text}}).generation_obstacle(), HasSubstr(obstacle));
  }
}

TEST(GenerationConfig, ASettingStopsOnlyTheDecodingThatItChanges) {
  const auto allows = [](const char* text) {
    const pb::ModelPin pin = pin_with({{kGenerationConfig, text}});
    return std::string(wire::check_can_generate(pin, false) ? "greedy" : "") +
           (wire::check_can_generate(pin, true) ? " sampled" : "");
  };
  EXPECT_EQ(allows(R"({"min_p":0,"min_length":1,"top_k":-1,"suppress_tokens":[5]})"),
            "greedy sampled");
  EXPECT_EQ(allows(R"({"min_p":0.1})"), "greedy sampled");
  EXPECT_EQ(allows(R"({"typical_p":0.9,"top_p":2,"suppress_tokens":[5]})"), "greedy");
  EXPECT_EQ(allows(R"({"min_p":0.1,"no_repeat_ngram_size":2})"), "");
}

TEST(GenerationConfig, TheModelsLimitFitsThePoolAndLeavesRoomForAPrompt) {
  Files files = {{kGenerationConfig, R"({"max_new_tokens":999999})"}};
  EXPECT_EQ(pin_with(files).generation().max_tokens(), 131'072u);
  files["config.json"] = R"({"model_type":"gpt2","n_positions":4096})";
  EXPECT_EQ(pin_with(files).generation().max_tokens(), 0u);
}

TEST(ModelSummary, RefusesWeightsThatNothingDequantizes) {
  Files files = {{"config.json", R"({"model_type":"gpt2"})"},
                 {"model.safetensors", safetensors({{"q.weight", {2, 2}}}, "F8_E4M3")}};
  EXPECT_TRUE(summarize(files));
  files["model.safetensors"] =
      safetensors({{"q.weight", {2, 2}}, {"q.weight_scale", {1}}}, "F8_E4M3");
  EXPECT_THAT(summarize(files).error().message, HasSubstr("q.weight is quantized"));
  files["config.json"] = R"({"model_type":"gpt2","quantization_config":{"quant_method":"gptq"}})";
  EXPECT_THAT(summarize(files).value().packages, testing::ElementsAre("gptqmodel", "optimum"));
  EXPECT_THAT(summarize(files)->native_obstacle, HasSubstr("and require gptqmodel and optimum"));
}

}  // namespace
}  // namespace muster::host
