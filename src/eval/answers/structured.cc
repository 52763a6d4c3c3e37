#include "eval/answers/structured.h"

#include <algorithm>
#include <vector>

#include "eval/answers/json_value.h"
#include "eval/answers/reply.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

using Parts = std::vector<std::string_view>;
constexpr size_t kNowhere = std::string_view::npos;
constexpr std::string_view kFence = "```";

// What lies between pairs of delimiters. The last one may lack its partner.
Parts enclosed_parts(std::string_view text, std::string_view open, std::string_view close) {
  Parts parts;
  for (size_t at = text.find(open); at != kNowhere; at = text.find(open)) {
    text.remove_prefix(at + open.size());
    const std::string_view part = text.substr(0, text.find(close));
    text.remove_prefix(std::min(text.size(), part.size() + close.size()));
    if (!trimmed(part).empty()) parts.push_back(part);
  }
  return parts;
}

Parts fenced_blocks(std::string_view text) {
  Parts blocks = enclosed_parts(text, kFence, kFence);
  const auto is_in_name = [](char c) { return is_alnum(c) || is_any(c, "+#-`"); };
  for (std::string_view& block : blocks) {
    const std::string_view language = first_line(block);
    if (language.size() < block.size() && std::ranges::all_of(trimmed(language), is_in_name)) {
      block.remove_prefix(language.size() + 1);
    } else {
      take(block, {"json ", "sql "});
    }
  }
  return blocks;
}

std::string_view in_answer_tags(std::string_view text) {
  if (!trimmed(text).ends_with("</answer>")) return text;
  const Parts parts = enclosed_parts(text, "<answer>", "</answer>");
  return parts.size() == 1 ? parts[0] : text;
}

// A capitalized word before another word or punctuation, or a label such as "SQL:".
bool opens_sentence(std::string_view line) {
  take(line, {"**"});
  const auto is_letter = [](char c) { return is_alpha(c) || !is_ascii(c) || c == '\''; };
  const auto size = static_cast<size_t>(std::ranges::find_if_not(line, is_letter) - line.begin());
  if (size == 0 || is_lower(line[0]) || line[0] == '\'' || opens_query(line)) return false;
  const char next = char_at(line, size), second = char_at(line, size + 1);
  if (!is_ascii(line[0]) || (next == ':' && second != ':')) return true;
  if (is_upper(char_at(line, 1))) return false;
  return next == ' ' ? is_letter(second) || second == '`'
                     : is_any(next, ",.!") && !is_alnum(second);
}

// Where code begins within a line that opens with a sentence.
size_t start_of_code(Syntax syntax, std::string_view text) {
  constexpr size_t kMaxIntroductionBytes = 400;
  const std::string_view line = first_line(text);
  if (closes_with(trimmed(line), {":", "："})) return kNowhere;
  for (size_t at = 2; at < std::min(line.size(), kMaxIntroductionBytes); ++at) {
    const std::string_view head = line.substr(0, at), rest = line.substr(at);
    if (!(head.ends_with(' ') || head.ends_with("：")) || rest[0] == ' ') continue;
    if (syntax == Syntax::kQuery) {
      if (opens_query(text.substr(at))) return at;
    } else if (closes_with(head, {":", "：", ".", "!"})) {
      if (!opens_sentence(rest)) return at;
    } else if (rest[0] != '(' && is_any(char_at(rest, rest.find_first_of(" ([{")), "([{")) {
      return at;
    }
  }
  return kNowhere;
}

// The runs of lines between a reply's sentences.
Parts unfenced_code(Syntax syntax, std::string_view text) {
  Parts parts;
  bool is_open = false;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view from_line = rest;
    std::string_view line = first_line(rest);
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    if (trimmed(line).empty()) continue;
    // Without its punctuation, "Where age > 3" continues a query.
    const bool is_prose = opens_sentence(line) &&
                          (!is_open || closes_with(trimmed(line), {".", ":", "!", "?", "。"}));
    if (is_prose || line.starts_with(kFence)) {
      const size_t start = is_prose && parts.empty() ? start_of_code(syntax, from_line) : kNowhere;
      is_open = start != kNowhere;
      if (!is_open) continue;
      line = trimmed(line.substr(start));
      if (line.ends_with('.') && !line.ends_with(" .")) line.remove_suffix(1);
      parts.push_back(line);
    } else if (is_open) {
      parts.back() = std::string_view(parts.back().begin(), line.end());
    } else {
      parts.push_back(line);
      is_open = true;
    }
  }
  return parts;
}

bool has_syntax(Syntax syntax, std::string_view part) {
  part = trimmed(part);
  if (syntax == Syntax::kJson) return is_any(char_at(part, 0), "{[");
  while (part.starts_with("-- ")) part = trimmed(after(part, first_line(part)));
  return code_syntax_of(part) == syntax;
}

// What the reply offers as its answer, whatever the target's value. There is at least one part.
// A block of another syntax, such as a query's output, counts only if there is nothing else.
Parts offered_parts(Syntax syntax, std::string_view reply) {
  Parts others;
  const auto keep_fitting = [&](Parts& parts) {
    if (others.empty()) others = parts;
    std::erase_if(parts, [&](std::string_view part) { return !has_syntax(syntax, part); });
    return !parts.empty();
  };
  Parts parts = fenced_blocks(reply);
  if (keep_fitting(parts)) return parts;
  if (syntax != Syntax::kJson && !has(reply, kFence) &&
      (opens_sentence(reply) || reply.starts_with('`'))) {
    parts = enclosed_parts(reply, "`", "`");
    if (keep_fitting(parts)) return parts;
  }
  parts = syntax == Syntax::kJson ? json_parts(reply) : unfenced_code(syntax, reply);
  if (keep_fitting(parts)) return parts;
  return others.empty() ? Parts{reply} : others;
}

Result<std::string> structure_key(Syntax syntax, std::string_view text) {
  if (syntax == Syntax::kJson) return json_key(trimmed(text));
  return code_key(syntax, text);
}

// "[1, 2]" is also an interval, so it stays a formula.
bool is_json_target(std::string_view text) {
  return is_any(char_at(text, 0), "{[") && (has(text, "\"") || !has_digit(text)) && json_key(text);
}

}  // namespace

StructuredTarget structured_target(std::string_view target, bool is_in_file_of_code) {
  target = in_answer_tags(target);
  const bool is_fenced = trimmed(target).starts_with(kFence) && trimmed(target).ends_with(kFence);
  if (const Parts blocks = is_fenced ? fenced_blocks(target) : Parts(); blocks.size() == 1)
    target = blocks[0];
  if (is_json_target(trimmed(target))) return {Syntax::kJson, trimmed(target)};
  if (has(target, "#### ") || has(target, "\\boxed") || trimmed(target).empty()) return {};
  const Syntax syntax = code_syntax_of(target);
  const bool is_code = is_fenced || (is_in_file_of_code && !opens_sentence(target) &&
                                     target.find_first_of("([{<>=+-*/|") != kNowhere);
  return {syntax == Syntax::kNone && is_code ? Syntax::kProgram : syntax, target};
}

Reading read_structured(const StructuredTarget& target, std::string_view question,
                        std::string_view response) {
  const Syntax syntax = target.syntax;
  std::string_view reply = without_echo("", response);
  if (reply.empty()) return {.reason = "the response gives no answer"};
  // A reply that is nothing but the answer needs no search, even if it has sentences or fences.
  Parts parts{reply};
  Result<std::string> key = structure_key(syntax, reply);
  bool is_right = key && *key == *structure_key(syntax, trimmed(target.text));
  if (!is_right && !(key && syntax == Syntax::kJson)) {
    if (reply.starts_with(question) && !target.text.starts_with(question))
      reply.remove_prefix(question.size());
    parts = offered_parts(syntax, trimmed(in_answer_tags(without_run_on(question, reply))));
    const auto is_indentation = [&](size_t at) { return is_any(char_at(response, at), " \t"); };
    // Trimming has removed the indentation of the first line.
    size_t begin = before(response, parts[0]).size();
    while (is_indentation(begin - 1)) --begin;
    if (begin == 0 || response[begin - 1] == '\n')
      parts[0] = {response.data() + begin, parts[0].data() + parts[0].size()};
    key = structure_key(syntax, parts[0]);
    const auto differs = [&](std::string_view part) {
      return structure_key(syntax, part).value_or("") != *key;
    };
    if (key && std::any_of(parts.begin() + 1, parts.end(), differs))
      return {.reason = "the response gives several answers"};
    is_right = key && *key == *structure_key(syntax, target.text);
  }
  if (!key) return {.reason = key.error().message};
  const std::string_view answer = trimmed(parts[0]);
  if (answer.empty()) return {.reason = "the response gives no answer"};
  const size_t begin = before(response, answer).size();
  // A vote that equals its answer would be sent to math-verify.
  Reading reading{.score = is_right ? 1.0 : 0.0,
                  .answer = std::string(answer),
                  .begin = begin,
                  .end = begin + answer.size(),
                  .is_marked = syntax == Syntax::kJson || has(after(response, answer), kFence),
                  .vote = "structure " + *key,
                  .reason = "the answer equals the target"};
  if (is_right) return reading;
  reading.reason = syntax == Syntax::kJson ? json_difference(target.text, answer)
                                           : "the code differs from the target";
  if (syntax != Syntax::kJson) reading.doubt = Doubt::kCode;
  return reading;
}

}  // namespace muster::eval::answers
