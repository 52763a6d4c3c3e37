#include "eval/answers/conclusion.h"

#include <algorithm>

#include "eval/answers/language.h"
#include "eval/answers/numerals.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMinReasoningWords = 12;

const PhraseList kAdmissions = phrase_list(
    "made a mistake|made an error|my mistake|i was wrong|that's wrong|that is wrong|oops|"
    "i meant|i mean|correction:|wait, no|no, wait|no wait|actually, it|actually it|wait, it|"
    "scratch that|or actually|or rather|sorry, it|on second thought|actually, no|actually no");

bool has_correction(std::string_view text) {
  static const PhraseList kCorrections = phrases_of(&Language::corrections);
  return mentions(text, kAdmissions) || mentions(text, kCorrections);
}

enum class Sequel : uint8_t { kReplaces, kHedges, kComments, kRunsOn };

// How a different answer under `later` relates to the one under `earlier`.
Sequel sequel_of(const Mark& earlier, const Mark& later) {
  const std::string_view gap = between(earlier.whole, later.whole);
  const size_t words = count_words(gap);
  if (has_correction(gap) || has_correction(earlier.content)) return Sequel::kReplaces;
  if (offers_alternative(gap)) return Sequel::kHedges;
  if (later.firmness > earlier.firmness) return Sequel::kReplaces;
  if (later.firmness < earlier.firmness) return Sequel::kComments;
  if (words == 0 || (words <= 2 && mentions(gap, {"and", ","}) && !mentions(gap, {"no", "so"}))) {
    return Sequel::kHedges;
  }
  if (mentions(gap, {"but", "however", "no", "so", "thus", "therefore", "hence", "instead"}) &&
      !has(gap, "?")) {
    return Sequel::kReplaces;
  }
  // Models box intermediate results too. A question in between is one that the model invented.
  const bool has_reasoning = words >= kMinReasoningWords || later.is_enclosed();
  return has_reasoning && !has(gap, "?") ? Sequel::kReplaces : Sequel::kRunsOn;
}

bool is_same_answer(const Finding& a, const Finding& b) {
  return a.outcome == b.outcome && is_restated_value(a.answer, b.answer);
}

// Takes into account what follows the last mark: "or 80", "It might be 80" or "Oops, it is 80".
Finding with_afterthought(Finding found, const Mark& mark, std::string_view rest,
                          const AnswerReader& reader) {
  std::string_view next = skip_markup(rest);
  take(next, {", ", "(", ". "});
  next = first_sentence(next.substr(0, 200));
  const bool follows_or = mark.is_enclosed() && opens_with(next, {"or"});
  if (follows_or || mentions(next, {"be"})) {
    const Finding other = reader.unmarked(next);
    std::string_view gap = other ? between(next.substr(0, 0), other.where) : "";
    take_last(gap, {"\\(", "(", "$"});
    if (offers_alternative(gap) && (follows_or || closes_with(gap, {"be"})) &&
        !mentions(gap, {"if"}) && !is_same_answer(found, other)) {
      return hedge_between(found, other);
    }
  }
  if (!mark.is_enclosed()) rest = {mark.content.begin(), rest.end()};
  if (const size_t at = find_phrase(rest, kAdmissions); at != std::string_view::npos) {
    if (Finding other = reader.unmarked(rest.substr(at))) return other;
  }
  return found;
}

}  // namespace

Finding hedge_between(const Finding& first, const Finding& second) {
  const char* end =
      std::max(first.where.data() + first.where.size(), second.where.data() + second.where.size());
  return {Outcome::kHedge,
          first.answer + ", " + second.answer,
          {std::min(first.where.data(), second.where.data()), end},
          first.is_marked};
}

Finding find_conclusion(std::string_view reply, const AnswerReader& reader) {
  Finding found;
  Mark last;
  for (const Mark& mark : marks_in(reply)) {
    Finding next = reader.marked(mark);
    if (!next) continue;
    next.is_marked = true;
    Firmness firmness = mark.firmness;
    if (found && is_same_answer(found, next)) {
      // "1/3, or 0.33" only restates the answer, but further words may ask for the rounding.
      const bool is_aside =
          found.answer != next.answer && count_words(between(last.whole, mark.whole)) <= 2;
      if (mark.firmness < last.firmness || is_aside) next = found;
      firmness = std::max(firmness, last.firmness);
    } else if (found && (found.outcome != Outcome::kUnfit || mark.firmness < last.firmness)) {
      const Sequel sequel = sequel_of(last, mark);
      if (sequel == Sequel::kRunsOn) return found;
      if (sequel == Sequel::kComments) continue;
      if (sequel == Sequel::kHedges) next = hedge_between(found, next);
    }
    found = std::move(next);
    last = mark;
    last.firmness = firmness;
  }
  if (!found) return reader.unmarked(reply);
  const std::string_view rest = after(reply, last.whole);
  if (last.firmness == Firmness::kTentative && count_words(rest) >= kMinReasoningWords) {
    if (Finding later = reader.unmarked(rest)) return later;
  }
  return with_afterthought(std::move(found), last, rest, reader);
}

}  // namespace muster::eval::answers
