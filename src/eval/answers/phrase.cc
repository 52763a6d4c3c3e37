#include "eval/answers/contains.h"

#include <algorithm>
#include <array>

#include "eval/answers/phrase_match.h"
#include "eval/answers/text.h"
#include "eval/answers/words.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxVoteWords = 200;
constexpr size_t kMaxOpeningWords = 4;

// Reasoning mentions both words of such a pair, so only its verdict counts. The word at index
// i ^ 1 is the opposite of that at i.
constexpr std::array<std::string_view, 8> kVerdictWords = {
    "yes", "no", "true", "false", "valid", "invalid", "plausible", "implausible"};
constexpr size_t kNoVerdict = kVerdictWords.size();

size_t verdict_index(std::string_view plain) {
  return std::ranges::find(kVerdictWords, plain) - kVerdictWords.begin();
}

struct StatedVerdict {
  size_t index = kNoVerdict;
  std::string_view where;
};

// The verdicts of a sentence, from the pair of `index`, or from any pair for kNoVerdict.
std::vector<StatedVerdict> verdicts_in(std::string_view sentence, size_t index) {
  std::vector<StatedVerdict> verdicts;
  for (const Word& word : words_of(sentence, kMaxVoteWords)) {
    const size_t found = verdict_index(word.plain);
    if (found == kNoVerdict || (index != kNoVerdict && found / 2 != index / 2)) continue;
    const std::string_view lead = before(sentence, word.text), tail = after(sentence, word.text);
    if (closes_with(lead, {"or", "/"}) || opens_with(tail, {" or", "/"})) continue;
    if (word.plain == "no" && tail.starts_with(' ') && is_alnum(char_at(tail, 1)) &&
        !opens_with(tail, {" because", " since", " it", " i"})) {
      continue;  // As in "no doubt".
    }
    std::string_view denial = lead;
    take_last(denial, {"deductively", "logically", "very"});
    verdicts.push_back({ends_with_denial(denial) ? found ^ 1 : found, word.text});
  }
  return verdicts;
}

// The word that opens the statement and stands alone, or else the last one.
StatedVerdict verdict_of(const Finding& statement, size_t index) {
  const std::string_view text = statement.where;
  const auto opening = verdicts_in(first_sentence(text.substr(0, 1000)), index);
  if (!opening.empty() && count_words(before(text, opening[0].where)) == 0) {
    const std::string_view tail = after(text, opening[0].where);
    const bool stands_alone =
        !tail.starts_with(' ') || opens_with(tail, {" because", " since", " -", " (", " it"});
    if (stands_alone && (statement.is_marked || !mentions(tail, {"wait", "actually, no"})))
      return opening[0];
  }
  for (const std::string_view sentence : last_sentences(text, 3)) {
    const auto verdicts =
        sentence.ends_with('?') ? std::vector<StatedVerdict>() : verdicts_in(sentence, index);
    if (verdicts.empty()) continue;
    const size_t reason = find_phrase(sentence, {" because", " since"});
    const bool is_explained =
        reason != std::string_view::npos && before(sentence, verdicts[0].where).size() < reason;
    return is_explained ? verdicts[0] : verdicts.back();
  }
  return opening.empty() ? StatedVerdict() : opening.back();
}

std::optional<std::string_view> find_verdict(const Finding& statement, size_t index) {
  StatedVerdict verdict = verdict_of(statement, index);
  if (verdict.index == kNoVerdict && index < 4)
    verdict = verdict_of(statement, index ^ 2);  // "Yes" is "true".
  if (verdict.index == kNoVerdict || verdict.index % 2 != index % 2) return std::nullopt;
  return verdict.where;
}

// The last run of brackets in the text, without the spaces between them.
std::string last_brackets(std::string_view text) {
  std::string brackets;
  for (size_t at = text.size(); at-- > 0;) {
    const bool is_escaped = char_at(text, at - 1) == '\\';
    if (is_any(text[at], "{}<>") || (is_any(text[at], "()[]") && !is_escaped)) {
      brackets += text[at];
    } else if (!brackets.empty() && !is_any(text[at], " ,\\*")) {
      break;
    }
  }
  std::ranges::reverse(brackets);
  return brackets;
}

// A completion of brackets may repeat those that the question ends with.
std::optional<std::string_view> find_symbols(std::string_view question, std::string_view text,
                                             std::string_view target) {
  if (target.find_first_not_of("()[]{}<> ") != std::string_view::npos) {
    const size_t at = text.find(target);
    const bool is_word = is_alpha(target[0]) && (is_alpha(char_at(text, at - 1)) ||
                                                 is_alpha(char_at(text, at + target.size())));
    return at == std::string_view::npos || is_word ? std::nullopt
                                                   : std::optional(text.substr(at, target.size()));
  }
  const std::string said = last_brackets(text), wanted = last_brackets(target);
  if (said != wanted && said != last_brackets(question) + wanted) return std::nullopt;
  return trimmed(text.substr(text.rfind('\n') + 1));
}

std::string vote_of(std::string_view question, const Finding& statement) {
  const Words said = words_of(statement.where, kMaxVoteWords);
  if (said.empty()) {
    std::string symbols;
    std::ranges::copy_if(statement.where.substr(0, 1000), std::back_inserter(symbols),
                         [](char c) { return !is_space(c) && !is_any(c, "*`.\"$"); });
    return symbols;
  }
  const auto is_verdict = [](const Word& word) { return verdict_index(word.plain) != kNoVerdict; };
  if (said.size() == kMaxVoteWords || is_verdict(said.front()) || is_verdict(said.back())) {
    const StatedVerdict verdict = verdict_of(statement, kNoVerdict);
    if (verdict.index != kNoVerdict && (count_words(before(statement.where, verdict.where)) == 0 ||
                                        count_words(after(statement.where, verdict.where)) == 0)) {
      return std::string(kVerdictWords[verdict.index]);
    }
  }
  const std::string known = " a an is was are were it s in of by" + joined(words_of(question));
  Words added;
  std::ranges::copy_if(said, std::back_inserter(added), [&](const Word& word) {
    return !has_run(known, joined({&word, 1}));
  });
  return std::string(trimmed(joined(added.empty() ? said : added)));
}

}  // namespace

Finding find_statement(std::string_view question, std::string_view reply) {
  const auto statement = [&](std::string_view text, bool is_marked) {
    Finding found{Outcome::kAnswer, "", text, is_marked};
    found.answer = vote_of(question, found);
    return found.answer.empty() && text.empty() ? Finding() : found;
  };
  const auto marked = [&](const Mark& mark) {
    const bool is_introduction =
        mark.kind == MarkKind::kOpening && count_words(mark.content) > kMaxOpeningWords;
    const bool is_comment =
        !mark.is_enclosed() &&
        opens_with(mark.content, {"not clear", "not known", "unclear", "a bit", "complicated",
                                  "simple.", "based on", "correct"});
    return is_introduction || is_comment ? Finding() : statement(mark.content, true);
  };
  return find_conclusion(reply,
                         {marked, [&](std::string_view text) { return statement(text, false); }});
}

std::optional<std::string_view> find_target(const Problem& problem, const Finding& statement) {
  const PhraseMatcher matcher(problem.question, statement.where);
  for (const std::string& text : problem.targets) {
    const std::string_view target = final_answer_of(text);
    if (target.empty()) continue;
    const Words words = words_of(target, 2);
    const size_t verdict = words.size() == 1 ? verdict_index(words[0].plain) : kNoVerdict;
    const auto where = words.empty() ? find_symbols(problem.question, statement.where, target)
                       : verdict != kNoVerdict ? find_verdict(statement, verdict)
                                               : matcher.find(target);
    if (where) return where;
  }
  return std::nullopt;
}

}  // namespace muster::eval::answers
