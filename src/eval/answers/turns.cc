#include "eval/answers/turns.h"

#include <algorithm>

#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

const PhraseList kUserHeaders = phrase_list(
    "[INST],### Instruction:,### Human:,### User:,USER:,<|user|>,<|im_start|>user,"
    "<|start_header_id|>user,<start_of_turn>user,<｜User｜>,<|start|>user",
    ',');
// These are ordinary words too, so they need more evidence.
const PhraseList kBareHeaders = phrase_list("user\n|assistant\n|User:|Human:");
const PhraseList kModelHeaders = phrase_list(
    "assistant\n,\nmodel\n,Assistant:,ASSISTANT:,[/INST],### Response:,<|assistant|>,assistant<|,"
    "<start_of_turn>model,<｜Assistant｜>",
    ',');

// The first of them in the text, or an empty view at its end.
std::string_view first_header(std::string_view text, const PhraseList& headers) {
  std::string_view first = text.substr(text.size());
  for (const std::string_view header : headers) {
    const size_t at = text.find(header);
    if (at < before(text, first).size()) first = text.substr(at, header.size());
  }
  return first;
}

// The text after the thinking, and after a copy of the prompt.
std::string_view from_own_turn(std::string_view question, std::string_view text) {
  text = trimmed(text);
  take(text, {"<s> ", "<s>", "<bos>", "<|begin_of_text|>"});
  const auto opens = [&](std::string_view header) { return text.starts_with(header); };
  if (std::ranges::any_of(kUserHeaders, opens) || (!question.empty() && opens(question)) ||
      opens_with(text, {"user\n", "user:", "human:", "system\n", "system:", "<|system|>",
                        "<|im_start|>system", "<|start_header_id|>system",
                        "below is an instruction", "a chat between"})) {
    constexpr size_t kMaxSoughtBytes = 200;
    const std::string_view sought = question.substr(0, kMaxSoughtBytes);
    const bool is_bare_echo = !question.empty() && opens(question);
    if (const size_t at = text.find(sought); at != std::string_view::npos) text.remove_prefix(at);
    const std::string_view header = first_header(text, kModelHeaders);
    if (!is_bare_echo || before(text, header).size() <= question.size() + 2)
      text = after(text, header);
  }
  constexpr std::string_view kEndOfThinking = "</think>";
  const size_t end = text.find(kEndOfThinking);
  return end == std::string_view::npos ? text : text.substr(end + kEndOfThinking.size());
}

// Llama 3 leaves no line break before a role, but an empty line after it.
bool is_bare_turn(std::string_view head, std::string_view header, std::string_view rest) {
  const bool is_answered = !first_header(rest, kModelHeaders).empty();
  if (header.ends_with(':')) return head.ends_with('\n') && is_answered;
  if (!head.ends_with('\n') && (is_any(head.back(), " _-/") || !rest.starts_with('\n')))
    return false;
  const std::string_view line = first_line(trimmed(rest));
  if (header == "assistant\n" && !head.ends_with('\n')) return true;
  // A list of roles has one word in each line.
  return count_words(line) > 1 &&
         (is_answered || (!is_alpha(head.back()) && closes_with(line, {"?", "."})));
}

}  // namespace

std::string_view own_turn(std::string_view question, std::string_view response) {
  constexpr int kMaxHeaders = 16;
  // Every header has one of these, and most responses have none.
  const auto is_there = [&](std::string_view part) { return has(response, part); };
  static const PhraseList parts = phrase_list("user|User|USER|[INST|### I|Human|assistant");
  if (std::ranges::none_of(parts, is_there)) return response;
  const std::string_view text = from_own_turn(question, response);
  std::string_view rest = text;
  for (int i = 0; i < kMaxHeaders; ++i) {
    const std::string_view clear = first_header(rest, kUserHeaders),
                           bare = first_header(rest, kBareHeaders);
    const bool is_clear = clear.data() <= bare.data();
    const std::string_view header = is_clear ? clear : bare, head = before(text, header);
    if (header.empty()) break;
    rest = after(text, header);
    const bool is_quoted =
        std::ranges::count(head, '`') % 2 == 1 || is_any(char_at(head, head.size() - 1), "_\"");
    if (trimmed(head).empty() || is_quoted || trimmed(head).ends_with(':')) continue;
    if (is_clear || is_bare_turn(head, header, rest)) return before(response, header);
  }
  return response;
}

}  // namespace muster::eval::answers
