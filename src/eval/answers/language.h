#pragma once

#include <map>
#include <span>
#include <string_view>

#include "eval/answers/text.h"

// The words that the rules know in several languages. language.cc has one table per language. The
// rules do not detect a response's language, so each list below joins the words of all languages.
// A word that means something else in English therefore belongs under `false_friends` or nowhere.
namespace muster::eval::answers {

// Each field has phrases between "|", unless its comment says otherwise. Only ASCII letters match
// in either case, and they are written in lower case.
struct Language {
  // A marker is a noun, perhaps an adjective, and a link or brackets: "respuesta correcta es".
  std::string_view answer_nouns{}, answer_adjectives{}, answer_links{};
  std::string_view finals{};     // Before the noun, as in "final answer".
  std::string_view disowning{};  // Before the noun, these make it no marker: "wrong answer".
  std::string_view choosing{};   // Markers of an option's letter that need no link.
  std::string_view question_nouns{};

  std::string_view ors{}, ands{}, concluding{};
  std::string_view nots{};     // These deny what follows them.
  std::string_view is_nots{};  // These deny what precedes them.
  std::string_view copulas{};  // Between a candidate and one of `wrongs`.
  std::string_view wrongs{}, rights{}, disbelief{}, corrections{};
  std::string_view yeses{}, noes{};

  // The letters that label options in place of A, B, C. An entry has all forms of one letter.
  std::string_view option_labels{};
  std::string_view option_nouns{}, option_suffixes{};  // Before and after an option's letter.
  std::string_view closings{};                         // These end a sentence after the answer.

  std::string_view signs{};       // Before a negative number.
  std::string_view non_signs{};   // These end like a sign, as "au moins" does.
  std::string_view negatives{};   // Right after a negative number.
  std::string_view below_zero{};  // After a negative number and its unit.
  std::string_view operators{};   // Between two numbers.
  std::string_view functions{};   // The number after one of these is part of a formula.
  // An entry is a power of ten and its words, between spaces. Words with 0 only begin like a scale.
  std::string_view scales{};
  std::string_view parts{};  // The same for denominators, as in "2 Drittel".
  std::string_view over{};   // Between a numerator and its denominator.
  std::string_view under{};  // Between a denominator and its numerator, as in "3分之2".
  std::string_view mixed{};  // Between a whole number and such a fraction.
  std::string_view halves{}, percents{};
  // English words that are another scale or a denominator here, as "Billion" is 10^12 in German.
  std::string_view false_friends{};
  // Frequent words that English lacks, if the language writes a decimal comma.
  std::string_view decimal_comma_words{};
  std::string_view months{};  // Sets of twelve names, between spaces.

  std::string_view article{};   // If it is attached to its noun.
  std::string_view prefixes{};  // Attached prepositions and conjunctions, also with the article.
};
using LanguageField = std::string_view Language::*;

std::span<const Language> languages();

// One field of all languages. The longest phrase is first, so take() finds the longest match.
PhraseList phrases_of(LanguageField field);

// A field such as `scales`, of all languages.
class NumberWords {
 public:
  explicit NumberWords(LanguageField field);

  // Removes a word, with a space before it, and returns its number. Otherwise returns 0.
  int take_from(std::string_view& text) const;
  [[nodiscard]] const PhraseList& words() const { return words_; }

 private:
  PhraseList words_;
  std::map<std::string_view, int> numbers_;
};

inline const PhraseList kAnswerNouns = phrases_of(&Language::answer_nouns);
inline const PhraseList kAnswerLinks = phrases_of(&Language::answer_links);
inline const PhraseList kQuestionNouns = phrases_of(&Language::question_nouns);
inline const PhraseList kOr = phrases_of(&Language::ors);
inline const PhraseList kAnd = phrases_of(&Language::ands);
inline const PhraseList kConcluding = phrases_of(&Language::concluding);
inline const PhraseList kNot = phrases_of(&Language::nots);
inline const PhraseList kIsNot = phrases_of(&Language::is_nots);
inline const PhraseList kCopulas = phrases_of(&Language::copulas);
inline const PhraseList kWrong = phrases_of(&Language::wrongs);
inline const PhraseList kYes = phrases_of(&Language::yeses);
inline const PhraseList kNo = phrases_of(&Language::noes);
inline const PhraseList kOptionSuffixes = phrases_of(&Language::option_suffixes);
inline const PhraseList kOperators = phrases_of(&Language::operators);
inline const PhraseList kFunctions = phrases_of(&Language::functions);
inline const PhraseList kDecimalCommaWords = phrases_of(&Language::decimal_comma_words);
inline const NumberWords kScales(&Language::scales);

}  // namespace muster::eval::answers
