#include "eval/thinking.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>

#include "eval/text.h"

namespace muster::eval {
namespace {

constexpr std::array<ThinkingFormat, 20> kThinkingFormats{{
    {"<|channel|>analysis<|message|>", "<|channel|>final<|message|>", "analysis", "assistantfinal"},
    {"[THINK]", "[/THINK]", "", ""},
    {"<|channel>thought", "<channel|>", "thought\n", ""},
    {"to=self<|message|>", "to=user<|message|>", "to=self", "assistant to=user"},
    {"<|think|>", "<|content|>", "", ""},
    {"<think>", "</think>", "<think>", "</think>"},
    {"<seed:think>", "</seed:think>", "<seed:think>", "</seed:think>"},
    {"<mm:think>", "</mm:think>", "<mm:think>", "</mm:think>"},
    // Apriel's templates also name the next format. Without the header, any model's answer could
    // begin like this thinking.
    {"<|begin_assistant|>\nHere are my reasoning steps:", "[BEGIN FINAL RESPONSE]", "", ""},
    {"<thinking>", "</thinking>", "<thinking>", "</thinking>"},
    {"<|begin_of_thought|>", "<|end_of_thought|>", "<|begin_of_thought|>", "<|end_of_thought|>"},
    {"<thought>", "</thought>", "<thought>", "</thought>"},
    {"◁think▷", "◁/think▷", "◁think▷", "◁/think▷"},
    {"<|content_thinking|>", "<|content_text|>", "", ""},
    {"<|START_THINKING|>", "<|END_THINKING|>", "", ""},
    {"<|inner_prefix|>", "<|inner_suffix|>", "", ""},
    {"<think:opensource>", "</think:opensource>", "<think:opensource>", "</think:opensource>"},
    {"<ifm|think>", "</ifm|think>", "<ifm|think>", "</ifm|think>"},
    {"<ifm|think_fast>", "</ifm|think_fast>", "<ifm|think_fast>", "</ifm|think_fast>"},
    {"<ifm|think_faster>", "</ifm|think_faster>", "<ifm|think_faster>", "</ifm|think_faster>"},
}};
constexpr const ThinkingFormat* kGptOssFormat = &std::get<0>(kThinkingFormats);
constexpr const ThinkingFormat* kMagistralFormat = &std::get<1>(kThinkingFormats);
constexpr const ThinkingFormat* kGemmaFormat = &std::get<2>(kThinkingFormats);
constexpr const ThinkingFormat* kGlimmerFormat = &std::get<3>(kThinkingFormats);
constexpr const ThinkingFormat* kSolarFormat = &std::get<4>(kThinkingFormats);
constexpr const ThinkingFormat* kInklingFormat = &std::get<13>(kThinkingFormats);

constexpr std::string_view kThinkingBlanks = " \t\r\n";
constexpr size_t kNotInText = std::string_view::npos;
// An opening that is further from the end of a prompt is not the beginning of the answer.
constexpr size_t kMaxPrefilledBytes = 2048;

std::string_view without_outer_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(kThinkingBlanks)));
  return text.substr(0, text.find_last_not_of(kThinkingBlanks) + 1);
}

// Empty for a token id.
std::string_view marker_text_of(const Generation& generation) {
  return generation.thinks() ? generation.think_end : generation.unawaited_think_end;
}

// "<think>" for "</think>". Empty if the marker has no slash.
std::string opening_of_marker(std::string_view marker) {
  std::string opening(marker);
  return std::erase(opening, '/') > 0 ? opening : "";
}

bool is_end_of_format(std::string_view marker, const ThinkingFormat& format) {
  return !marker.empty() && (marker == format.end || marker == format.end_in_text);
}

// An instruction may mention the opening. It then stands within a line, or another turn follows it.
bool leaves_thinking_open(std::string_view prompt, std::string_view opening, std::string_view end) {
  prompt.remove_prefix(prompt.size() - std::min(prompt.size(), kMaxPrefilledBytes));
  if (opening.empty() || prompt.find(opening) == kNotInText) return false;
  const size_t at = prompt.rfind(opening);
  const std::string_view rest = without_outer_blanks(prompt.substr(at + opening.size()));
  if (rest.empty()) return true;
  const bool begins_turn = at == 0 || std::string_view("\n>]").find(prompt[at - 1]) != kNotInText;
  const std::array<std::string_view, 5> closings{end, "<|", "<｜", "_turn>", "[/"};
  return begins_turn && std::ranges::none_of(closings, [&](std::string_view closing) {
           return rest.find(closing) != kNotInText;
         });
}

// Not null if the engine took the opening for the end. gpt-oss's <|message|> is part of both.
const ThinkingFormat* format_ended_at_opening(const Response& response) {
  if (!response.answer_offset) return nullptr;
  const std::string_view thinking =
      without_outer_blanks(std::string_view(response.text).substr(0, *response.answer_offset));
  for (const ThinkingFormat& format : kThinkingFormats) {
    // Where the end leaves no trace, this is what empty thinking looks like.
    if (!format.end_in_text.empty() && thinking == format.opening_in_text) return &format;
  }
  return nullptr;
}

// The known format in which the prompt or the text began to think, or null.
const ThinkingFormat* begun_format(const PromptThinking& prompt, const Response& response) {
  if (const ThinkingFormat* format = format_ended_at_opening(response)) return format;
  if (prompt.is_open) return prompt.format;
  if (prompt.format == kGptOssFormat && response.text.starts_with(kGptOssFormat->opening_in_text))
    return kGptOssFormat;
  return format_that_opens(response.text);
}

// What follows a stop string is not part of the text that was asked for.
bool has_opening_of_marker(const Generation& generation, const std::string& text) {
  const std::string opening = opening_of_marker(marker_text_of(generation));
  const size_t at = opening.empty() ? kNotInText : text.find(opening);
  if (at == kNotInText) return false;
  const std::string_view before = without_outer_blanks(std::string_view(text).substr(0, at));
  return std::ranges::none_of(generation.until, [&](const std::string& stop) {
    return !stop.empty() && before.find(stop) != kNotInText;
  });
}

bool can_see_opening(const PromptThinking& prompt, std::string_view marker) {
  if (prompt.format != nullptr) return !prompt.format->opening_in_text.empty();
  for (const ThinkingFormat& format : kThinkingFormats) {
    if (is_end_of_format(marker, format)) return !format.opening_in_text.empty();
  }
  return !opening_of_marker(marker).empty();
}

// The position after the last occurrence.
std::optional<size_t> position_after(std::string_view marker, std::string_view text) {
  const size_t at = marker.empty() ? kNotInText : text.rfind(marker);
  return at == kNotInText ? std::nullopt : std::optional(at + marker.size());
}

ThinkingAndAnswer split_text_at(size_t start, const std::string& text) {
  const std::string core = strip(std::string_view(text).substr(start));
  return {text.substr(0, start), core.empty() ? "" : text.substr(text.find(core, start))};
}

// None if the thinking began and never ended.
std::optional<size_t> answer_start(const Generation& generation, const Response& response) {
  const std::string& text = response.text;
  if (response.answer_offset && format_ended_at_opening(response) == nullptr)
    return std::min<size_t>(*response.answer_offset, text.size());
  // The engine searches only for an awaited marker, and only in the text with its special tokens.
  const std::string_view marker = response.answer_offset ? "" : marker_text_of(generation);
  if (const auto start = position_after(marker, text)) return start;
  const PromptThinking prompt = generation.prompt_thinking.value_or(PromptThinking());
  if (const ThinkingFormat* format = begun_format(prompt, response)) {
    const auto start = position_after(format->end, text);
    return start ? start : position_after(format->end_in_text, text);
  }
  if (prompt.is_open || has_opening_of_marker(generation, text)) return std::nullopt;
  constexpr std::string_view kAnswerChannel = "final", kToUser = " to=user";
  if (prompt.format == kGlimmerFormat && text.starts_with(kToUser)) return kToUser.size();
  if (prompt.format == kGptOssFormat && text.starts_with(kAnswerChannel))
    return kAnswerChannel.size();
  // A model that ends its text has answered. A cut text may hide an opening that is a special
  // token.
  const bool may_hide_thinking =
      generation.thinks() && !response.is_ended_by_model && !can_see_opening(prompt, marker);
  return may_hide_thinking ? std::nullopt : std::optional<size_t>(0);
}

}  // namespace

std::span<const ThinkingFormat> thinking_formats() { return kThinkingFormats; }

std::optional<uint32_t> think_end_id_of(std::string_view think_end_token) {
  uint32_t id = 0;
  const char* begin = think_end_token.data();
  const char* end = begin + think_end_token.size();
  const auto read = std::from_chars(begin, end, id);
  return read.ec == std::errc() && read.ptr == end ? std::optional(id) : std::nullopt;
}

std::string think_end_text_of(std::string_view think_end_token) {
  return std::string(think_end_id_of(think_end_token) ? "</think>" : think_end_token);
}

std::string opening_for(std::string_view think_end_token) {
  for (const ThinkingFormat& format : kThinkingFormats) {
    if (is_end_of_format(think_end_token, format)) return format.opening;
  }
  return opening_of_marker(think_end_token);
}

// The white space is that of templates that turn the thinking off.
std::string with_closed_thinking(std::string prompt) {
  const ThinkingFormat* format = format_before_answer(prompt);
  if (format == nullptr) return prompt;
  if (format == kGlimmerFormat) return prompt.append(" ").append(format->end);
  if (!prompt.ends_with('\n') || format == kGemmaFormat) return prompt.append(format->end);
  return prompt.append("\n").append(format->end).append("\n\n");
}

PromptThinking thinking_in_prompt(std::string_view prompt, std::string_view marker) {
  for (const ThinkingFormat& format : kThinkingFormats) {
    if (leaves_thinking_open(prompt, format.opening, format.end)) return {&format, true};
  }
  if (leaves_thinking_open(prompt, opening_of_marker(marker), marker)) return {nullptr, true};
  if (prompt.ends_with("<|eot|><|start|>assistant")) return {kGlimmerFormat};
  if (prompt.ends_with("<|start|>assistant")) return {kGptOssFormat};
  if (prompt.ends_with("<|end|><|begin|>assistant")) return {kSolarFormat};
  if (prompt.ends_with("<|message_model|>")) return {kInklingFormat};
  // The system prompts of these two ask for thinking.
  if (prompt.find(kMagistralFormat->opening) != kNotInText) return {kMagistralFormat};
  return {prompt.find("<|think|>") != kNotInText ? kGemmaFormat : nullptr};
}

const ThinkingFormat* format_before_answer(std::string_view prompt) {
  constexpr size_t kEndBytes = 256;  // A job may have a million long prompts.
  const PromptThinking found =
      thinking_in_prompt(prompt.substr(prompt.size() - std::min(prompt.size(), kEndBytes)), "");
  const bool needs_header = found.format == kGptOssFormat || found.format == kGlimmerFormat ||
                            found.format == kSolarFormat || found.format == kInklingFormat;
  return found.is_open || needs_header ? found.format : nullptr;
}

const ThinkingFormat* format_that_opens(std::string_view text) {
  const std::string_view start = without_outer_blanks(text);
  for (const ThinkingFormat& format : kThinkingFormats) {
    if (start.starts_with(format.opening)) return &format;
  }
  if (text.starts_with(kGemmaFormat->opening_in_text)) return kGemmaFormat;
  if (start.starts_with(kGlimmerFormat->opening_in_text)) return kGlimmerFormat;
  // The thinking follows the channel's name without a space, which tells that from the word.
  const std::string_view channel = kGptOssFormat->opening_in_text;
  const bool is_channel = text.starts_with(channel) && text.size() > channel.size() &&
                          std::isalnum(static_cast<unsigned char>(text[channel.size()])) != 0;
  return is_channel ? kGptOssFormat : nullptr;
}

bool separates_thinking(const Generation& generation) {
  return generation.thinks() || !generation.unawaited_think_end.empty();
}

void prepare_to_split(std::string_view prompt, std::string_view marker, Generation& generation) {
  if (!generation.thinks()) generation.unawaited_think_end = marker;
  if (separates_thinking(generation))
    generation.prompt_thinking = thinking_in_prompt(prompt, marker_text_of(generation));
}

void apply_unawaited_think_end(std::string_view think_end_token, ItemList& items) {
  if (think_end_token.empty()) return;
  items = items.with_generation(
      [marker = think_end_text_of(think_end_token)](size_t, Generation& generation) {
        if (!generation.thinks()) generation.unawaited_think_end = marker;
      });
}

ThinkingAndAnswer split_thinking(const Generation& generation, const Response& response) {
  const std::string& text = response.text;
  if (!separates_thinking(generation)) return {"", text};
  const size_t start = answer_start(generation, response).value_or(text.size());
  // The text may continue code that the prompt began, so its indentation stays.
  if (start == 0 && !generation.thinks()) return {"", text};
  return split_text_at(start, text);
}

ThinkingAndAnswer split_thinking(const Response& response) {
  const std::string& text = response.text;
  if (!response.answer_offset) return {"", text};
  return split_text_at(std::min<size_t>(*response.answer_offset, text.size()), text);
}

bool has_unfinished_thinking(const Generation& generation, const Response& response) {
  return separates_thinking(generation) && !answer_start(generation, response);
}

MarkerDoubt doubt_about_marker(const Generation& generation, const Response& response) {
  if (!generation.thinks()) return {};
  if (const ThinkingFormat* format = format_ended_at_opening(response)) return {format->end, true};
  if (response.answer_offset || answer_start(generation, response).value_or(0) > 0) return {};
  const PromptThinking prompt = generation.prompt_thinking.value_or(PromptThinking());
  const ThinkingFormat* begun = begun_format(prompt, response);
  const ThinkingFormat* format = begun != nullptr ? begun : prompt.format;
  if (format == nullptr || is_end_of_format(generation.think_end, *format)) return {};
  // Whatever the marker is, a text that was cut need not have reached it.
  if (!response.is_ended_by_model) return {};
  return {format->end, !generation.think_end_id};
}

}  // namespace muster::eval
