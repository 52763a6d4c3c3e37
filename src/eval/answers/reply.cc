#include "eval/answers/reply.h"

#include <algorithm>

#include "eval/answers/language.h"
#include "eval/answers/marks.h"
#include "eval/answers/words.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxIntroductionWords = 6;  // As in "You asked the following question:".
constexpr size_t kMinEchoWords = 3;
constexpr int kMaxQuestionLabels = 8;

// The number of words at the start of `said` that repeat the question, or 0.
size_t echo_size(std::span<const Word> asked, std::span<const Word> said) {
  for (size_t start = 0; start <= kMaxIntroductionWords && start < said.size(); ++start) {
    const auto copy = said.subspan(start);
    const size_t size =
        std::ranges::mismatch(asked, copy, {}, &Word::plain, &Word::plain).in1 - asked.begin();
    if (size < kMinEchoWords) continue;
    // The rest of a prompt, such as its options, need not be repeated.
    if (size == asked.size() || has(between(asked[size - 1].text, asked[size].text), "?")) {
      return start + size;
    }
  }
  return 0;
}

// Whether the text copies most of the question, or a part that asks, and adds nothing.
bool is_excerpt(std::string_view question, std::string_view text) {
  if (text.size() > question.size() + 20) return false;
  const Words asked = words_of(question);
  const Words said = words_of(text, asked.size() + 1);
  return said.size() >= kMinEchoWords &&
         (text.ends_with('?') || 4 * said.size() >= 3 * asked.size()) &&
         has_run(joined(asked), joined(said));
}

// What follows a label such as "Question:" or "**Problem 2.**" at the start of the line, or
// nothing.
std::string_view labelled_question(std::string_view line) {
  for (int i = 0; i < 8 && is_any(char_at(line, 0), "#*[ "); ++i) line.remove_prefix(1);
  take(line, {"next ", "new ", "another "});
  if (!take(line, kQuestionNouns)) return {};
  take(line, {" "});
  const bool is_numbered = is_digit(char_at(line, 0));
  while (is_digit(char_at(line, 0))) line.remove_prefix(1);
  const bool is_label = take(line, {":", "**:", "]"}) || (is_numbered && take(line, {"."}));
  return is_label ? line : std::string_view();
}

// Reasoning may also restate the question under such a label.
bool is_further_question(std::string_view question, std::string_view head, std::string_view rest) {
  if (count_words(head) == 0 || closes_with(trimmed(head), {":"})) return false;
  const std::string known = joined(words_of(question));
  const Words words = words_of(first_line(skip_markup(rest.substr(0, 1000))));
  const auto is_known = [&](const Word& word) { return has_run(known, joined({&word, 1})); };
  const size_t new_count = words.size() - std::ranges::count_if(words, is_known);
  if (count_words(head) == 1 || !marks_in(head).empty()) return new_count > 0 || words.empty();
  return 3 * new_count > words.size() && (!question.empty() || has(rest.substr(0, 1000), "?"));
}

}  // namespace

std::string_view without_echo(std::string_view question, std::string_view response) {
  response = trimmed(response);
  // Most responses differ at once, so the question need not be split further.
  const Words opening = words_of(question, kMinEchoWords + 1);
  const size_t label = !opening.empty() && opens_with(opening[0].plain, {"q", "question"}) ? 1 : 0;
  Words asked;
  while (opening.size() >= label + kMinEchoWords &&
         has_run(joined(words_of(response, kMaxIntroductionWords + kMinEchoWords)),
                 joined(std::span(opening).subspan(label, kMinEchoWords)))) {
    if (asked.empty()) asked = words_of(question);
    const Words said = words_of(response, kMaxIntroductionWords + asked.size());
    const size_t size = echo_size(std::span(asked).subspan(label), said);
    if (size == 0 || !marks_in(before(response, said[size - 1].text).substr(0, 40)).empty()) break;
    response = after(response, said[size - 1].text);
    while (take(response, {"?", ".", "。", "\"", "$", "*", ")"})) {
    }
    response = trimmed(response);
  }
  return is_excerpt(question, response) ? response.substr(0, 0) : response;
}

bool only_asks(std::string_view reply) {
  if (!reply.ends_with('?') || has(reply, "\n") || !marks_in(reply).empty()) return false;
  const auto last = last_sentences(reply, 1);
  // A short answer may precede an invented question, and any answer an offer of help.
  return !last.empty() && count_words(first_sentence(reply)) >= kMinEchoWords &&
         mentions(last[0], {"how", "what", "which", "who", "when", "where", "or"}) &&
         !mentions(last[0], {"you", "i", "else"});
}

bool is_unfinished_step(std::string_view reply, std::string_view where) {
  const std::string_view rest = after(reply, where);
  return !closes_with(reply, {".", "!", "?", "。"}) &&
         mentions(rest, {"let us", "let's", "now we", "now i", "now let", "next,", "next we",
                         "then we", "need to", "step"}) &&
         mentions(before(reply, where), {"we", "let", "step", "first", "so far", "="});
}

std::string_view without_run_on(std::string_view question, std::string_view text) {
  int labels = 0;
  for (size_t at = 1; at < text.size(); ++at) {
    const bool starts_line = text[at - 1] == '\n';
    if (!starts_line && !(text[at] == 'Q' && text[at - 1] == ' ')) continue;
    const std::string_view rest = labelled_question(text.substr(at));
    if (rest.data() == nullptr || ++labels > kMaxQuestionLabels) continue;
    if (!starts_line && !closes_with(text.substr(0, at), {"."})) continue;
    if (is_further_question(question, text.substr(0, at), rest)) return trimmed(text.substr(0, at));
  }
  return text;
}

}  // namespace muster::eval::answers
