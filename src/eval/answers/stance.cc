#include "eval/answers/stance.h"

#include "eval/answers/language.h"
#include "eval/answers/words.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxClauseBytes = 200;

const PhraseList kDisbelief = phrases_of(&Language::disbelief);
const PhraseList kNaming =
    phrase_list("known|called|referred|named|spelled|simply|just|more|short|so");

bool is_hedged(std::string_view lead, std::string_view tail) {
  take_last(lead, {"the", "a", "an", "in", "on", "at", "\""});
  take_last(lead, {"maybe", "perhaps", "possibly"});
  tail = skip_markup(tail);
  const bool is_set_off = take(tail, {", ", "("});
  // "Also called X or Y" and "X, or Y," give two names of one thing. "Often X or Y" asserts both.
  if (mentions(lead,
               {"known as", "called", "referred to", "often", "usually", "typically", "such as"}))
    return false;
  if (const auto whole = lead; take_last(lead, kOr))  // Portuguese has the article "o".
    return count_words(lead) > 0 && !closes_with(lead, {"(", "é", "foi"}) &&
           (!closes_with(lead, {","}) || (!is_set_off && count_words(tail) == 0)) &&
           whole[lead.size()] != 'O';
  if (is_upper(char_at(tail, 0)) || !take(tail, kOr)) return false;
  return is_set_off ? is_tentative(tail.substr(0, 12)) : !opens_with(trimmed(tail), kNaming);
}

}  // namespace

std::string_view sentence_before(std::string_view text, std::string_view where) {
  const std::string_view lead = before(text, where);
  size_t at = lead.size();
  while (at > 0 && lead.size() - at < kMaxClauseBytes && lead[at - 1] != '\n' &&
         !(is_any(lead[at - 1], ".!?") && text[at] == ' ') && !lead.substr(0, at).ends_with("。"))
    --at;
  return lead.substr(at);
}

std::string_view clause_before(std::string_view text, std::string_view where) {
  std::string_view lead = sentence_before(text, where);
  lead.remove_prefix(lead.find_last_of(",;:") + 1);
  const size_t turn = find_phrase(lead, kConcluding);
  return turn == std::string_view::npos ? lead : lead.substr(turn);
}

std::string_view clause_after(std::string_view text, std::string_view where) {
  const std::string_view tail = after(text, where).substr(0, kMaxClauseBytes);
  return tail.substr(0, std::min(tail.find_first_of(",;:.!?\n"), tail.find("。")));
}

bool calls_wrong(std::string_view tail) {
  take(tail, {")"});
  tail = skip_markup(first_line(tail.substr(0, kMaxClauseBytes)));
  take(tail, kOptionSuffixes);
  return opens_with(tail, kWrong) || (take(tail, kCopulas) && opens_with(tail, kWrong));
}

bool is_disbelieved(std::string_view text, std::string_view where) {
  return mentions(clause_before(text, where), kDisbelief);
}

Stance::Stance(std::string_view question, std::string_view text)
    : text_(text), asked_(joined(words_of(question))) {}

int Stance::count_asked(std::string_view part) const {
  return static_cast<int>(std::ranges::count_if(words_of(part), [&](const Word& word) {
    return word.plain.size() > 2 && has_run(asked_, joined({&word, 1}));
  }));
}

bool Stance::denies(std::string_view where) const {
  if (ends_with_denial(before(text_, where)) || is_disbelieved(text_, where) ||
      opens_with(after(text_, where), {"? no"}))
    return true;
  std::string_view tail = skip_markup(clause_after(text_, where));
  const bool is_wrong = calls_wrong(tail);
  if (!is_wrong && !take(tail, kIsNot) &&
      !(take(tail, {"is definitely", "is certainly"}) && take(tail, {" not"})))
    return false;
  // A negative question has a negative answer, and a denial may be about something else.
  if (mentions(asked_, kNot) || mentions(asked_, kWrong) || mentions(asked_, {" t ", "no"}) ||
      opens_with(tail, {" only", " just"}) ||
      mentions(after(text_, where).substr(0, 80), {"but it"}))
    return false;
  return is_wrong || asked_.size() == 1 || count_words(tail) <= 1 || count_asked(tail) > 0 ||
         mentions(tail, {"answer"});
}

bool Stance::asserts(std::string_view where) const {
  const std::string_view lead = sentence_before(text_, where), clause = clause_before(text_, where);
  const std::string_view tail = first_sentence(after(text_, where).substr(0, kMaxClauseBytes));
  if (denies(where) || is_hedged(lead, tail) || closes_with(lead, {"unlike", "confused with"}))
    return false;
  if (mentions(clause, {"some", "many", "people"}) &&
      mentions(clause, {"say", "think", "believe"}) && mentions(tail, {"but"}))
    return false;
  // "It is X, although some ..." has already answered.
  if (opens_with(trimmed(clause), {"although some", "though some", "while some", "with some"}))
    return false;
  // After another answer, "there are also ..." only adds to it. German's "also" concludes.
  const std::string_view whole(clause.data(),
                               clause.size() + where.size() + clause_after(text_, where).size());
  const bool is_addition = mentions(clause, {"also"}) ||
                           opens_with(trimmed(tail), {"is also", "are also"}) ||
                           opens_with(trimmed(lead), {"other"});
  return !is_addition || before(text_, clause).empty() || mentions(whole, kNaming) ||
         mentions(whole, kDecimalCommaWords) || mentions(asked_, {"also", "other", "else"});
}

}  // namespace muster::eval::answers
