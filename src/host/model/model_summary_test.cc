// Which files are used, and what is concluded from them.
#include "host/model/model_summary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <bit>

#include "eval/gguf_name.h"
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
      {R"({"num_hidden_layers": 12, "sliding_window_pattern": 4})", 3 * 2 * 64},
      // These leave sizes to the defaults, as Gemma 3 and LLaVA do.
      {R"({"text_config": {"model_type": "gemma3_text", "num_hidden_layers": 62, "head_dim": 128,
                           "num_attention_heads": 32, "num_key_value_heads": 16}})",
       10 * 2 * 16 * 128},
      {R"({"model_type": "gemma3", "text_config": {"num_hidden_layers": 34}})", 5 * 2 * 4 * 256},
      {R"({"text_config": {"model_type": "llama"}})", 32 * 2 * 4096},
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

TEST(ModelSummary, ANativeFamilyHasNoObstacle) {
  for (const std::string family : {"llama", "gpt_neox", "qwen2"}) {
    const auto summary = summarize({{"config.json", Json{{"model_type", family}}.dump()},
                                    {"tokenizer.json", "{}"},
                                    {"model.safetensors", safetensors({{"w", {1}}})}});
    ASSERT_TRUE(summary) << summary.error().message;
    pb::ModelPin pin;
    summary->fill({}, pin);
    EXPECT_EQ(pin.family(), family);
    EXPECT_EQ(pin.native_obstacle(), "");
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

// A GGUF file with this metadata and one Q8_0 tensor of 160 values, which takes 170 bytes.
std::string gguf_with(const Json& metadata) {
  const auto type_of = [](const Json& value) { return number(value.is_string() ? 8 : 4, 4); };
  const auto bytes_of = [](const Json& value) {
    if (!value.is_string()) return number(value.get<uint64_t>(), 4);
    return number(value.get<std::string>().size(), 8) + value.get<std::string>();
  };
  std::string file = "GGUF" + number(3, 4) + number(1, 8) + number(metadata.size(), 8);
  for (const auto& [key, value] : metadata.items()) {
    file += bytes_of(key);
    file += value.is_array() ? number(9, 4) + type_of(value[0]) + number(value.size(), 8)
                             : type_of(value);
    for (const Json& element : value) file += bytes_of(element);
  }
  file += bytes_of("w") + number(2, 4) + number(32, 8) + number(5, 8) + number(8, 4) + number(0, 8);
  file.resize((file.size() + 31) / 32 * 32 + 170);
  return file;
}

Result<ModelSummary> summary_of_gguf(const std::string& file) {
  return summarize({{"m.gguf", file}}, {.gguf = "m.gguf"});
}

TEST(GgufModel, CountsTensorsAndTokensBehindALongHeader) {
  const Json tokens = Json::array({"a", std::string(5'000'000, 'b')});
  const auto summary = summary_of_gguf(gguf_with({{"tokenizer.ggml.tokens", tokens}})).value();
  EXPECT_EQ(summary.parameters, 160U);
  EXPECT_EQ(summary.vocabulary_size, 2U);
  EXPECT_FALSE(summary.has_chat_template);
  EXPECT_TRUE(summary_of_gguf(gguf_with({{"tokenizer.chat_template", "x"}}))->has_chat_template);
}

TEST(GgufModel, NamesWhatIsWrongWithAFile) {
  const std::string whole = gguf_with({{"general.architecture", "llama"}});
  for (size_t bytes = 4; bytes < whole.size(); ++bytes) {
    const auto cut = summary_of_gguf(whole.substr(0, bytes));
    ASSERT_FALSE(cut) << bytes;
    EXPECT_EQ(cut.error().code, Code::kDataLoss);
    EXPECT_THAT(cut.error().message, HasSubstr("m.gguf: the file is truncated"));
  }
  const Files causes = {
      {"not in GGUF format", "<html>"},
      {"Git LFS", "version https://git-lfs.github.com/spec/v1"},
      {"header is damaged", gguf_with({{"general.alignment", 0}})},
      {"projector", gguf_with({{"general.architecture", "clip"}})},
      {"LoRA", gguf_with({{"general.type", "adapter"}})},
      {"embedding", gguf_with({{"general.architecture", "qwen3"}, {"qwen3.pooling_type", 3}})},
      {"draft head", gguf_with({{"general.architecture", "dflash"}})},
      {"part 1 of 2", gguf_with({{"split.count", 2}})}};
  for (const auto& [cause, file] : causes) {
    const auto summary = summary_of_gguf(file);
    ASSERT_FALSE(summary) << cause;
    EXPECT_THAT(summary.error().message, HasSubstr(cause));
  }
}

TEST(GgufModel, ASplitFileIsTheSumOfItsParts) {
  const std::string first = "m-00001-of-00002.gguf", second = "m-00002-of-00002.gguf";
  Files files = {{first, gguf_with({{"split.no", 0}, {"split.count", 2}})}};
  const FileChoice choice{.gguf = first};
  EXPECT_THAT(summarize(files, choice).error().message, HasSubstr(second + " is missing"));
  files[second] = gguf_with({{"split.no", 1}, {"split.count", 2}});
  EXPECT_EQ(summarize(files, choice).value().parameters, 320U);
  EXPECT_EQ(summarize(files, choice).value().bytes, 2 * files[first].size());
  files[second].pop_back();
  EXPECT_THAT(summarize(files, choice).error().message, HasSubstr(second + ": the file is trunc"));
}

TEST(GgufModel, OnlyPackedWeightsGetTheFilesEndTokens) {
  Json metadata = {{"tokenizer.ggml.tokens", {"a", "e", "t", "<|eom_id|>", "</s>", "<|end|>"}},
                   {"tokenizer.ggml.eos_token_id", 1},
                   {"tokenizer.ggml.eot_token_id", 2},
                   {"tokenizer.ggml.eom_token_id", 99},
                   {"tokenizer.ggml.suppress_tokens", {4, 99}}};
  const auto pin_as = [&](const char* dtype) {
    pb::ModelOptions options;
    options.set_dtype(dtype);
    pb::ModelPin pin;
    summary_of_gguf(gguf_with(metadata)).value().fill(options, pin);
    return pin;
  };
  EXPECT_FALSE(pin_as("float32").has_generation());
  EXPECT_THAT(pin_as("packed").generation().end_tokens(), ElementsAre(1U, 2U, 3U, 5U));
  EXPECT_THAT(pin_as("packed").generation().suppressed_tokens(), ElementsAre(4U));
  metadata["tokenizer.ggml.tokens"].push_back("<|call|>");
  EXPECT_THAT(pin_as("packed").generation().end_tokens(), ElementsAre(1U, 2U, 3U, 6U));
}

TEST(GgufModel, HasTheTokenizerTraitsOfItsOriginal) {
  const auto file = summary_of_gguf(gguf_with({{"tokenizer.ggml.tokens", {"a", "<s>", "<e>"}},
                                               {"tokenizer.ggml.pre", "llama-bpe"},
                                               {"tokenizer.ggml.bos_token_id", 1},
                                               {"tokenizer.ggml.eos_token_id", 2},
                                               {"tokenizer.chat_template", "t\n"}}));
  const auto original = summarize(
      {{"config.json", R"({"model_type":"llama","rope_theta":1e4})"},
       {"pytorch_model.bin", ""},
       {"tokenizer_config.json", R"({"chat_template":"t","bos_token":"<s>","eos_token":"<e>"})"},
       {"tokenizer.json", R"({"added_tokens":[{"id":1,"content":"<s>"},{"id":2,"content":"<e>"}],)"
                          R"("post_processor":{"processors":[{"single":[{"SpecialToken":{}}]}]},)"
                          R"("model":{"vocab":)"}});
  EXPECT_EQ(file.value().tokenizer_traits->bos_token(), 1U);
  EXPECT_EQ(file->tokenizer_traits->SerializeAsString(),
            original.value().tokenizer_traits->SerializeAsString());
}

TEST(GgufModel, ATagNeverSelectsADraftHead) {
  const std::vector<std::string> paths = {"m-MTP-Q8_0.gguf",       "dflash-m-Q8_0.gguf",
                                          "eagle3-m-BF16.gguf",    "m-dspark-BF16.gguf",
                                          "draft/m-mtp-Q8_0.gguf", "m.imatrix.gguf"};
  EXPECT_THAT(eval::gguf_models_among(paths), ElementsAre("m-MTP-Q8_0.gguf"));
  EXPECT_FALSE(eval::find_gguf_file(paths, ":BF16"));
  EXPECT_TRUE(eval::find_gguf_file({"m-mtp-Q8_0.gguf", "m-mtp-Q4_0.gguf"}, ":Q8_0"));
}

TEST(GgufModel, ThePinHasTheSizeOfTheCache) {
  const auto cache_of = [](const std::string& family, const Json& settings) {
    Json metadata = {{"general.architecture", family}, {family + ".pooling_type", UINT32_MAX}};
    for (const auto& [key, value] : settings.items()) metadata[family + "." + key] = value;
    pb::ModelPin pin;
    summary_of_gguf(gguf_with(metadata)).value().fill({}, pin);
    return std::vector<uint64_t>{pin.cache_values_per_token(), pin.window_values_per_token(),
                                 pin.window_tokens(), pin.text_tokens()};
  };
  Json settings = {{"block_count", 62},
                   {"context_length", 900},
                   {"attention.head_count_kv", 16},
                   {"attention.key_length", 128},
                   {"attention.sliding_window", 1024}};
  EXPECT_THAT(cache_of("gemma3", settings), ElementsAre(10U * 4096, 52U * 4096, 1024U, 900U));
  EXPECT_THAT(cache_of("new", settings), ElementsAre(62U * 4096, 0U, 1024U, 900U));
  settings.update({{"block_count", 3},
                   {"attention.head_count_kv", {0, 2, 4}},
                   {"attention.sliding_window_pattern", {1, 1, 0}}});
  EXPECT_THAT(cache_of("new", settings), ElementsAre(4U * 256, 2U * 256, 1024U, 900U));
}

TEST(GgufModel, RecommendedSamplingIsNoDefault) {
  const Json metadata = {{"general.sampling.temp", std::bit_cast<uint32_t>(0.6F)},
                         {"general.sampling.top_k", 20},
                         {"general.sampling.top_p", std::bit_cast<uint32_t>(7.F)}};
  pb::ModelOptions options;
  options.set_dtype("packed");
  pb::ModelPin pin;
  summary_of_gguf(gguf_with(metadata)).value().fill(options, pin);
  EXPECT_EQ(pin.recommended_sampling().ShortDebugString(), "temperature: 0.6 top_k: 20");
  EXPECT_FALSE(pin.has_generation());
}

TEST(GgufModel, ATagSelectsOneFile) {
  const std::vector<std::string> paths = {"m-BF16.gguf",
                                          "m.f16.gguf",
                                          "mmproj-F16.gguf",
                                          "m-Q6_K.gguf",
                                          "m-Q6_K_L.gguf",
                                          "m-Q4_0.gguf",
                                          "m-UD-Q4_0.gguf",
                                          "Q8_0/m-00001-of-00002.gguf",
                                          "Q8_0/m-00002-of-00002.gguf",
                                          "../Q2_K.gguf"};
  EXPECT_EQ(eval::find_gguf_file(paths, ":F16").value(), "m.f16.gguf");
  EXPECT_EQ(eval::find_gguf_file(paths, ":q6_k").value(), "m-Q6_K.gguf");
  EXPECT_EQ(eval::find_gguf_file(paths, ":Q8_0").value(), "Q8_0/m-00001-of-00002.gguf");
  EXPECT_EQ(eval::find_gguf_file(paths, ":Q4_0").value(), "m-Q4_0.gguf");
  EXPECT_EQ(eval::find_gguf_file(paths, ":UD-Q4_0").value(), "m-UD-Q4_0.gguf");
  EXPECT_THAT(eval::find_gguf_file(paths, ":m").error().message, HasSubstr("several"));
  EXPECT_THAT(eval::find_gguf_file(paths, ":Q2_K").error().message, HasSubstr("only m-BF16.gguf"));
  for (const char* typed : {"a/b:F16@v1", "a/b@v1:F16"}) {
    EXPECT_EQ(eval::split_gguf_tag(typed).model, "a/b@v1");
    EXPECT_EQ(eval::split_gguf_tag(typed).gguf_file, ":F16");
  }
  EXPECT_EQ(eval::split_gguf_tag("a/b:x/m.gguf").gguf_file, "x/m.gguf");
  EXPECT_EQ(eval::split_gguf_tag("https://hf.co/a/b/blob/main/m.gguf").gguf_file, "");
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
