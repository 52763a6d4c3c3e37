#include "host/model/tokenizer_traits.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <optional>
#include <set>

#include "base/digest.h"
#include "base/printable.h"
#include "eval/generation_settings.h"
#include "eval/text.h"
#include "wire/generation_limits.h"

namespace muster::host {
namespace {

// Most files name only one end token, so llama.cpp also recognizes these by their text.
constexpr std::string_view kGgufEndTexts[] = {"<EOT>",
                                              "<end_of_turn>",
                                              "<end_of_utterance>",
                                              "<eos>",
                                              "<turn|>",
                                              "<|calls|>",
                                              "<|call|>",
                                              "<|end_of_text|>",
                                              "<|endoftext|>",
                                              "<|eom_id|>",
                                              "<|eot_id|>",
                                              "<|eot|>",
                                              "<|flush|>",
                                              "<|ifm|im_end|>",
                                              "<|im_end|>",
                                              "<|return|>",
                                              "<|tool_response>",
                                              "<｜end▁of▁sentence｜>",
                                              "[EOS]",
                                              "[EOT]",
                                              "[e~[",
                                              "_<EOT>"};

// Without add_bos_token, llama.cpp adds BOS for SentencePiece and for these pre-tokenizers.
constexpr std::string_view kPreTokenizersWithBos[] = {
    "chameleon",   "falcon-h1",    "falcon3",           "lfm2",    "llama-bpe",
    "llama-v3",    "llama3",       "midm-2.0",          "pixtral", "tekken",
    "tekken-num3", "jina-v5-nano", "nemotron-3.5-embed"};

std::set<uint32_t> gguf_end_tokens(const GgufHeader& header) {
  std::set<uint32_t> ids;
  for (const char* role : {"eos", "eot", "eom"}) {
    if (const auto id = header.token_id(role)) ids.insert(*id);
  }
  // In gpt-oss and Solar, <|end|> ends the thinking. In several vocabularies, </s> is plain HTML.
  const bool has_channels = std::ranges::any_of(header.tokens, [](std::string_view token) {
    return token == "<|call|>" || token == "<|calls|>";
  });
  const bool ends_at_headers = header.text("tokenizer.ggml.pre") == "flint";
  for (uint32_t id = 0; id < header.tokens.size() && ids.size() < wire::kMaxEndTokens; ++id) {
    const std::string_view token = header.tokens[id];
    if (token == "<|end|>" && has_channels) {
      ids.erase(id);
    } else if (token == "<|end|>" || (token == "</s>" && header.is_control(id)) ||
               (ends_at_headers && (token == "<|user|>" || token == "<|observation|>")) ||
               std::ranges::count(kGgufEndTexts, token) > 0) {
      ids.insert(id);
    }
  }
  return ids;
}

bool gguf_adds_bos(const GgufHeader& header) {
  const std::string kind = header.text("tokenizer.ggml.model");
  const std::string pre = header.text("tokenizer.ggml.pre");
  if (kind == "gemma4" || pre == "gemma4" || pre == "granite-embed-multi-311m") return true;
  if (const auto flag = header.number("tokenizer.ggml.add_bos_token")) return *flag != 0;
  return kind == "llama" || std::ranges::count(kPreTokenizersWithBos, std::string_view(pre)) > 0;
}

// Such as "<|im_start|>" and "[INST]".
bool looks_like_marker(std::string_view token) {
  constexpr size_t kMinBytes = 5, kMaxBytes = 64;
  if (token.size() < kMinBytes || token.size() > kMaxBytes) return false;
  const bool is_in_capitals =
      token.find_first_not_of("[]/_ABCDEFGHIJKLMNOPQRSTUVWXYZ") == token.npos;
  return (token.starts_with('<') && token.ends_with('>')) ||
         (token.starts_with('[') && token.ends_with(']') && is_in_capitals);
}

// llama.cpp splits an ordinary token's text unless a merge joins it again.
void add_split_markers(const GgufHeader& header, pb::TokenizerTraits& traits) {
  constexpr int kMaxMarkers = 4;
  constexpr size_t kMaxCandidates = 1000;
  constexpr uint8_t kOrdinaryToken = 1;
  const std::string text = header.text("tokenizer.chat_template");
  std::set<std::string> markers;
  size_t candidates = 0;
  for (size_t id = 0; id < header.tokens.size() && candidates < kMaxCandidates; ++id) {
    const std::string& token = header.tokens[id];
    if (header.token_types[id] != kOrdinaryToken || !looks_like_marker(token)) continue;
    ++candidates;
    if (is_utf8(token) && text.find(token) != std::string::npos) markers.insert(token);
  }
  for (size_t i = 0; !markers.empty() && i < header.merges.size(); ++i)
    markers.erase(eval::replace_all(header.merges[i], " ", ""));
  for (const std::string& marker : markers) {
    if (traits.split_markers_size() < kMaxMarkers) traits.add_split_markers(marker);
  }
}

std::optional<double> gguf_float(const GgufHeader& header, const std::string& key) {
  const auto bits = header.number(key);
  if (!bits || *bits > UINT32_MAX) return std::nullopt;
  const auto value = std::bit_cast<float>(static_cast<uint32_t>(*bits));
  return std::isfinite(value) ? std::optional<double>(value) : std::nullopt;
}

// With llama.cpp's defaults.
void add_gguf_positions(const GgufHeader& header, pb::TokenizerTraits& traits) {
  const std::string rope = header.text("general.architecture") + ".rope.";
  traits.set_rope_base(gguf_float(header, rope + "freq_base").value_or(10'000));
  const double factor = gguf_float(header, rope + "scaling.factor")
                            .value_or(gguf_float(header, rope + "scale_linear").value_or(0));
  traits.set_rope_factor(factor == 0 || header.text(rope + "scaling.type") == "none" ? 1 : factor);
}

pb::TokenizerTraits make_tokenizer_traits(const std::string& chat_template,
                                          const std::set<uint32_t>& end_tokens) {
  pb::TokenizerTraits traits;
  if (!chat_template.empty() && is_utf8(chat_template)) {
    const std::string text = eval::strip(eval::replace_all(chat_template, "\r\n", "\n"));
    traits.set_template_digest(std::string(sha256(text).view()));
  }
  if (end_tokens.size() <= wire::kMaxEndTokens)
    traits.mutable_end_tokens()->Assign(end_tokens.begin(), end_tokens.end());
  return traits;
}

std::string default_chat_template(const Json& settings) {
  for (const Json& entry : get_or_null(settings, "chat_template")) {
    if (get_or_null(entry, "name") == "default") return get_string(entry, "template").value_or("");
  }
  return get_string(settings, "chat_template").value_or("");
}

// The library tokenizers writes the vocabulary last, under "model". Null for any other order.
Json tokenizer_without_vocabulary(std::string_view start) {
  const size_t end = start.find(R"("model":)");
  if (end == std::string_view::npos) return nullptr;
  const std::string text = std::string(start.substr(0, end)) + R"("model":null})";
  return parse_json(text, text.size()).value_or(Json());
}

// `name` is a setting such as "eos_token".
std::optional<uint32_t> named_token_id(const char* name, const Json& settings,
                                       const Json& tokenizer) {
  const Json& value = get_or_null(settings, name);
  const Json& text = value.is_object() ? get_or_null(value, "content") : value;
  if (!text.is_string()) return std::nullopt;
  int64_t id = -1;
  const Json& listed = get_or_null(settings, "added_tokens_decoder");
  for (const auto& entry : listed.items()) {
    const std::string& key = entry.key();
    if (get_or_null(entry.value(), "content") == text)
      std::from_chars(key.data(), key.data() + key.size(), id);
  }
  for (const Json& token : get_or_null(tokenizer, "added_tokens")) {
    if (get_or_null(token, "content") == text) id = get_int(token, "id").value_or(-1);
  }
  if (id < 0 || id >= eval::kTokenIdLimit) return std::nullopt;
  return static_cast<uint32_t>(id);
}

bool prepends_special_token(const Json& processor) {
  const Json& pieces = get_or_null(processor, "single");
  return processor.contains("cls") ||
         (pieces.is_array() && !pieces.empty() && pieces.front().contains("SpecialToken"));
}

bool appends_special_token(const Json& processor) {
  const Json& pieces = get_or_null(processor, "single");
  return processor.contains("sep") ||
         (pieces.is_array() && pieces.size() > 1 && pieces.back().contains("SpecialToken"));
}

}  // namespace

pb::TokenizerTraits gguf_tokenizer_traits(const GgufHeader& header) {
  auto traits =
      make_tokenizer_traits(header.text("tokenizer.chat_template"), gguf_end_tokens(header));
  traits.set_adds_bos(gguf_adds_bos(header));
  if (const auto id = header.token_id("bos"); id && traits.adds_bos()) traits.set_bos_token(*id);
  traits.set_adds_eos(header.number("tokenizer.ggml.add_eos_token").value_or(0) != 0);
  add_split_markers(header, traits);
  add_gguf_positions(header, traits);
  return traits;
}

pb::TokenizerTraits tokenizer_traits_of(const Json& settings, const std::string& own_template,
                                        std::string_view tokenizer_start,
                                        const pb::Generation& generation) {
  const Json tokenizer = tokenizer_without_vocabulary(tokenizer_start);
  std::set<uint32_t> ends(generation.end_tokens().begin(), generation.end_tokens().end());
  if (const auto id = named_token_id("eos_token", settings, tokenizer)) ends.insert(*id);
  auto traits = make_tokenizer_traits(
      own_template.empty() ? default_chat_template(settings) : own_template, ends);
  if (tokenizer.contains("post_processor")) {
    const Json& processor = get_or_null(tokenizer, "post_processor");
    const Json& steps = get_or_null(processor, "processors");
    traits.set_adds_bos(prepends_special_token(processor) ||
                        std::any_of(steps.begin(), steps.end(), prepends_special_token));
    traits.set_adds_eos(appends_special_token(processor) ||
                        std::any_of(steps.begin(), steps.end(), appends_special_token));
  } else if (const auto flag = get_bool(settings, "add_bos_token")) {
    traits.set_adds_bos(*flag);
  }
  if (const auto id = named_token_id("bos_token", settings, tokenizer); id && traits.adds_bos())
    traits.set_bos_token(*id);
  return traits;
}

void add_position_traits(const Json& config, pb::TokenizerTraits& traits) {
  const Json& own = config.contains("text_config") ? config["text_config"] : config;
  const Json& rope =
      own.contains("rope_parameters") ? own["rope_parameters"] : get_or_null(own, "rope_scaling");
  const std::string type =
      get_string(rope, "rope_type").value_or(get_string(rope, "type").value_or("default"));
  if (type == "dynamic") return;  // The converter may fold it into the base.
  auto base = get_number(rope, "rope_theta");
  if (!base) base = get_number(own, "rope_theta");
  if (!base) return;
  traits.set_rope_base(*base);
  // A GGUF file has the other types' factors in a tensor.
  if (type == "default") traits.set_rope_factor(1);
  if (const auto factor = get_number(rope, "factor");
      factor && (type == "linear" || type == "yarn"))
    traits.set_rope_factor(*factor);
}

}  // namespace muster::host
