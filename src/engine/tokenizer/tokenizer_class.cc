#include "engine/tokenizer/tokenizer_class.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "base/model_file.h"

namespace muster::engine {
namespace {

using Class = TokenizerClass;

constexpr std::pair<std::string_view, Class> kClassNames[] = {
    {"PreTrainedTokenizer", Class::kGeneric}, {"TokenizersBackend", Class::kGeneric},
    {"GPT2Tokenizer", Class::kGpt2},          {"GPTNeoXTokenizer", Class::kGptNeoX},
    {"Qwen2Tokenizer", Class::kQwen2},        {"Qwen3_5Tokenizer", Class::kQwen35},
    {"LlamaTokenizer", Class::kLlama},        {"GemmaTokenizer", Class::kGemma}};

// The class of a model type in transformers 5.23.
struct Registration {
  std::string_view model_type;
  Class type;
  bool overrides_files;  // The class that the files name is ignored.
};

constexpr Registration kRegistrations[] = {{"", Class::kGeneric, false},
                                           {"gemma", Class::kGemma, false},
                                           {"gemma2", Class::kGemma, false},
                                           {"gemma3", Class::kGemma, false},
                                           {"gemma3_text", Class::kGemma, false},
                                           {"gpt2", Class::kGpt2, false},
                                           {"gpt_neox", Class::kGptNeoX, false},
                                           {"llama", Class::kGeneric, false},
                                           {"ministral", Class::kGeneric, true},
                                           {"mistral", Class::kGeneric, true},
                                           {"mistral3", Class::kGeneric, true},
                                           {"mixtral", Class::kGeneric, true},
                                           {"olmo2", Class::kGeneric, true},
                                           {"olmo3", Class::kGeneric, true},
                                           {"phi3", Class::kGeneric, true},
                                           {"qwen2", Class::kQwen2, true},
                                           {"qwen3", Class::kQwen2, false},
                                           {"qwen3_5", Class::kQwen35, true},
                                           {"qwen3_5_moe", Class::kQwen35, true},
                                           {"qwen3_5_moe_text", Class::kQwen35, true},
                                           {"qwen3_5_text", Class::kQwen35, false},
                                           {"qwen3_moe", Class::kQwen2, false},
                                           {"smollm3", Class::kGeneric, false}};

constexpr char kQwen2Pattern[] =
    R"((?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}| ?[^\s\p{L}\p{N}]+[\r\n]*)"
    R"(|\s*[\r\n]+|\s+(?!\S)|\s+)";
constexpr char kQwen35Pattern[] =
    R"((?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?[\p{L}\p{M}]+|\p{N})"
    R"(| ?[^\s\p{L}\p{M}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+)";

Result<Registration> registration_of(const Json& model) {
  const Json& type = get_or_null(model, "model_type");
  for (const Registration& known : kRegistrations) {
    if (type.is_null() || type == std::string(known.model_type)) return known;
  }
  return fail(unsupported_setting(model_file::kConfig, "model_type", type));
}

std::optional<Class> class_named(std::string_view name) {
  if (name.ends_with("Fast")) name.remove_suffix(4);
  for (const auto& [known, type] : kClassNames) {
    if (name == known) return type;
  }
  return std::nullopt;
}

// Absent and null are nothing.
Result<std::optional<bool>> optional_flag(const Json& config, const char* key) {
  const Json& value = get_or_null(config, key);
  if (value.is_null()) return std::optional<bool>();
  if (value.is_boolean()) return std::optional(value.get<bool>());
  return fail(unsupported_setting(model_file::kTokenizerConfig, key, value));
}

Json step_of_type(const char* type) { return {{"type", type}}; }

Json replace_step(const char* from, const char* to) {
  return {{"type", "Replace"}, {"pattern", {{"String", from}}}, {"content", to}};
}

Json split_step(Json pattern, const char* behavior) {
  return {{"type", "Split"},
          {"pattern", std::move(pattern)},
          {"behavior", behavior},
          {"invert", false}};
}

// `pattern` is null for GPT-2's.
void rebuild_byte_level(bool composes, const char* pattern, bool adds_space, Json& settings) {
  settings["normalizer"] = composes ? step_of_type("NFC") : Json();
  Json& step = settings["pre_tokenizer"];
  step = {{"type", "ByteLevel"}, {"add_prefix_space", adds_space}, {"use_regex", !pattern}};
  if (pattern != nullptr) {
    step = {{"type", "Sequence"},
            {"pretokenizers", {split_step({{"Regex", pattern}}, "Isolated"), step}}};
  }
  settings["decoder"] = step_of_type("ByteLevel");
}

void rebuild_sentencepiece(bool strips_space, Json& settings) {
  settings["model"]["fuse_unk"] = true;
  settings["model"]["byte_fallback"] = true;
  Json steps = {replace_step("▁", " "), step_of_type("ByteFallback"), step_of_type("Fuse")};
  if (strips_space)
    steps.push_back({{"type", "Strip"}, {"content", " "}, {"start", 1}, {"stop", 0}});
  settings["decoder"] = {{"type", "Sequence"}, {"decoders", std::move(steps)}};
}

Status rebuild_llama(const Json& config, bool adds_space, Json& settings) {
  MUSTER_TRY(const auto legacy, optional_flag(config, "legacy"));
  const char* scheme = !adds_space ? "never" : legacy.value_or(false) ? "always" : "first";
  settings["normalizer"] = nullptr;
  settings["pre_tokenizer"] = {
      {"type", "Metaspace"}, {"replacement", "▁"}, {"prepend_scheme", scheme}, {"split", false}};
  rebuild_sentencepiece(adds_space, settings);
  return {};
}

void rebuild_gemma(const std::string& unknown_token, Json& settings) {
  settings["normalizer"] = replace_step(" ", "▁");
  settings["pre_tokenizer"] = nullptr;  // The class splits at spaces, but none are left.
  settings["model"]["unk_token"] = unknown_token;
  rebuild_sentencepiece(false, settings);
}

void keep_vocabulary_and_merges(Json& model) {
  Json kept = Json::object();
  // Growing an object copies its values, so every key is made before the large ones move in.
  for (const char* key : {"type", "unk_token", "fuse_unk", "byte_fallback", "vocab", "merges"}) {
    kept[key] = nullptr;
  }
  for (const char* key : {"type", "vocab", "merges"}) {
    if (model.contains(key)) kept[key] = std::move(model[key]);
  }
  model = std::move(kept);
}

}  // namespace

Error unsupported_setting(const char* file, const std::string& key, const Json& value) {
  return {Code::kUnsupported,
          std::string(file) + ": " + key + " = " + value.dump() + " is not implemented"};
}

Result<TokenizerClass> choose_tokenizer_class(const Json& config, const Json& model,
                                              bool mentions_byte_level) {
  MUSTER_TRY(const Registration registered, registration_of(model));
  const bool in_config = !get_or_null(config, "tokenizer_class").is_null();
  const char* file = in_config ? model_file::kTokenizerConfig : model_file::kConfig;
  const Json& name = get_or_null(in_config ? config : model, "tokenizer_class");
  if (name.is_null() || (name.is_string() && registered.overrides_files)) return registered.type;
  const auto named = name.is_string() ? class_named(name.get<std::string>()) : std::nullopt;
  if (!named) return fail(unsupported_setting(file, "tokenizer_class", name));
  // Byte-level tokenizers often name this class, which would break them.
  const bool is_misnamed = *named == Class::kLlama && mentions_byte_level;
  // Certain values of model_name change the choice in these two cases.
  const bool is_disputed =
      is_misnamed || (registered.type != Class::kGeneric && registered.type != *named);
  if (const Json& alias = get_or_null(model, "model_name"); is_disputed && !alias.is_null()) {
    return fail(unsupported_setting(model_file::kConfig, "model_name", alias));
  }
  return is_misnamed ? Class::kGeneric : *named;
}

std::map<std::string, std::string> default_special_tokens(TokenizerClass type) {
  const auto tokens = [](const char* begin, const char* end, const char* unknown) {
    return std::map<std::string, std::string>{
        {"bos_token", begin}, {"eos_token", end}, {"unk_token", unknown}};
  };
  if (type == Class::kGeneric) return {};
  if (type == Class::kLlama) return tokens("<s>", "</s>", "<unk>");
  if (type == Class::kGemma) {
    auto names = tokens("<bos>", "<eos>", "<unk>");
    names["pad_token"] = "<pad>";
    names["mask_token"] = "<mask>";
    return names;
  }
  constexpr char kEnd[] = "<|endoftext|>";
  const bool is_qwen = type == Class::kQwen2 || type == Class::kQwen35;
  auto names = tokens(is_qwen ? "" : kEnd, kEnd, kEnd);
  names["pad_token"] = is_qwen ? kEnd : type == Class::kGptNeoX ? "<|padding|>" : "";
  return names;
}

Status rebuild_pipeline(TokenizerClass type, const Json& config, const std::string& unknown_token,
                        Json& settings) {
  if (type == Class::kGeneric) return {};
  keep_vocabulary_and_merges(settings["model"]);
  if (type == Class::kGemma) {
    rebuild_gemma(unknown_token, settings);
    return {};
  }
  MUSTER_TRY(const auto adds_space, optional_flag(config, "add_prefix_space"));
  if (type == Class::kLlama) return rebuild_llama(config, adds_space.value_or(true), settings);
  if (type == Class::kGptNeoX) settings["post_processor"] = nullptr;
  const char* pattern = type == Class::kQwen2    ? kQwen2Pattern
                        : type == Class::kQwen35 ? kQwen35Pattern
                                                 : nullptr;
  rebuild_byte_level(type != Class::kGpt2, pattern, adds_space.value_or(false), settings);
  return {};
}

}  // namespace muster::engine
