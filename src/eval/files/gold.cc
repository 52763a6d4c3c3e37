#include "eval/files/gold.h"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "base/lower_case.h"
#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

constexpr int64_t kNoChoice = -1, kTwoChoices = -2;

// The whole text as a number, so that "1", "1.0" and a spreadsheet's "1,00" are equal.
std::optional<double> as_number(std::string text) {
  if (text.ends_with(",0") || text.ends_with(",00")) text.resize(text.rfind(','));
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

int64_t choice_by_index(const Question& question, double first) {
  const double index = as_number(question.answer).value_or(-1) - first;
  const bool is_in_range =
      index >= 0 && index < static_cast<double>(question.choices.size() + question.gaps.size());
  if (!is_in_range) return kNoChoice;
  const auto whole = static_cast<int64_t>(index);
  const auto& gaps = question.gaps;
  if (static_cast<double>(whole) != index || std::ranges::binary_search(gaps, whole))
    return kNoChoice;
  return whole - (std::ranges::lower_bound(gaps, whole) - gaps.begin());
}

// Accepts "B", "b", "(B)", "B)", "B." and "Option B", and "B. Paris" if that is choice B.
int64_t choice_by_letter(const Question& question) {
  if (!question.labels.empty()) {
    const auto label = std::ranges::find(question.labels, question.answer);
    return label == question.labels.end() ? kNoChoice : label - question.labels.begin();
  }
  std::string_view rest = question.answer;
  for (const std::string_view prefix : {"option ", "option_", "choice ", "choice_", "("}) {
    if (lower(rest.substr(0, prefix.size())) == prefix) rest.remove_prefix(prefix.size());
  }
  if (rest.empty()) return kNoChoice;
  const int64_t index = muster::lower(rest.front()) - 'a';
  if (index < 0 || index >= std::min<int64_t>(26, std::ssize(question.choices))) return kNoChoice;
  if (rest.size() == 1) return index;
  if (rest[1] != '.' && rest[1] != ')' && rest[1] != ':') return kNoChoice;
  const std::string text = strip(rest.substr(2));
  return text.empty() || text == strip(question.choices[static_cast<size_t>(index)]) ? index
                                                                                     : kNoChoice;
}

// Among equal choices the first is taken, because a tie between scores goes to the first too. A
// match that ignores letter case or a number's spelling must be the only one.
int64_t choice_by_text(const Question& question) {
  const std::string folded = capitalize(question.answer);
  const std::optional<double> number = as_number(question.answer);
  int64_t similar = kNoChoice, similar_count = 0;
  for (int64_t index = 0; const std::string& written : question.choices) {
    const std::string choice = strip(written);
    if (choice == question.answer) return index;
    const bool is_same_number = number && as_number(choice) == number;
    if (is_same_number || (choice.size() == folded.size() && capitalize(choice) == folded)) {
      similar = index;
      ++similar_count;
    }
    ++index;
  }
  return similar_count == 1 ? similar : kNoChoice;
}

int64_t choice_by(GoldFormat format, const Question& question) {
  if (format == GoldFormat::kIndex0) return choice_by_index(question, 0);
  if (format == GoldFormat::kIndex1) return choice_by_index(question, 1);
  if (format == GoldFormat::kLetter) return choice_by_letter(question);
  if (format == GoldFormat::kText) return choice_by_text(question);
  const int64_t letter = choice_by_letter(question), text = choice_by_text(question);
  return letter >= 0 && text >= 0 && letter != text ? kTwoChoices : std::max(letter, text);
}

Golds read_as(GoldFormat format, const std::vector<Question>& questions) {
  Golds golds{{}, format};
  golds.indexes.reserve(questions.size());
  for (const Question& question : questions) golds.indexes.push_back(choice_by(format, question));
  return golds;
}

int64_t count_misses(const Golds& golds) { return std::ranges::count(golds.indexes, kNoChoice); }

size_t first_with(const Golds& golds, int64_t index) {
  return static_cast<size_t>(std::ranges::find(golds.indexes, index) - golds.indexes.begin());
}

std::string meaning(const Question& question, GoldFormat format) {
  return quote(question.choices[static_cast<size_t>(choice_by(format, question))]) +
         " if the answers are " + describe(format);
}

tl::unexpected<Error> ambiguous_answer(const Question& question, const std::string& place,
                                       GoldFormat one, GoldFormat other) {
  return bad_file(place + ": " + quote(question.answer) + " means " + meaning(question, one) +
                  ", but " + meaning(question, other) +
                  ", and no row rules out either; pass --gold_format " + to_string(one) +
                  " or --gold_format " + to_string(other));
}

tl::unexpected<Error> answer_without_choice(const std::vector<Question>& questions,
                                            const Golds& golds, const GoldOptions& options) {
  const size_t at = first_with(golds, kNoChoice);
  const Question& question = questions[at];
  const bool has_format = options.format || count_misses(golds) < std::ssize(questions);
  return bad_file(options.place(at) + ": " + quote(question.answer) + " names none of the " +
                  std::to_string(question.choices.size()) + " choices, " +
                  quote_all(question.choices) +
                  (has_format ? "; the answers are read as " + describe(golds.format)
                              : "; write the choice's index, letter or text"));
}

Result<Golds> only_meaning(const std::vector<Question>& questions, std::vector<Golds> fitting,
                           const GoldOptions& options) {
  for (Golds& golds : fitting) {
    if (golds.format == options.preferred) return std::move(golds);
  }
  const Golds& first = fitting.front();
  for (const Golds& other : fitting) {
    const auto differing = std::ranges::mismatch(first.indexes, other.indexes).in1;
    if (differing == first.indexes.end()) continue;
    const auto at = static_cast<size_t>(differing - first.indexes.begin());
    return ambiguous_answer(questions[at], options.place(at), first.format, other.format);
  }
  return first;
}

}  // namespace

std::string to_string(GoldFormat format) {
  constexpr const char* kNames[] = {"index0", "index1", "letter", "text", "letter or text"};
  return kNames[static_cast<size_t>(format)];
}

std::string describe(GoldFormat format) {
  constexpr const char* kDescriptions[] = {"counted from 0", "counted from 1", "letters",
                                           "the choices' text", "letters or the choices' text"};
  return kDescriptions[static_cast<size_t>(format)];
}

Result<Golds> resolve_golds(const std::vector<Question>& questions, const GoldOptions& options) {
  std::vector<GoldFormat> formats = {GoldFormat::kIndex0, GoldFormat::kIndex1, GoldFormat::kLetter,
                                     GoldFormat::kText};
  if (options.format) formats = {*options.format};
  std::vector<Golds> fitting, failing;
  for (const GoldFormat format : formats) {
    Golds golds = read_as(format, questions);
    (count_misses(golds) == 0 ? fitting : failing).push_back(std::move(golds));
  }
  if (!fitting.empty()) return only_meaning(questions, std::move(fitting), options);
  if (!options.format) {
    Golds mixed = read_as(GoldFormat::kLetterOrText, questions);
    if (count_misses(mixed) == 0) {
      const size_t at = first_with(mixed, kTwoChoices);
      if (at == questions.size()) return mixed;
      return ambiguous_answer(questions[at], options.place(at), GoldFormat::kLetter,
                              GoldFormat::kText);
    }
    failing.push_back(std::move(mixed));
  }
  return answer_without_choice(questions, *std::ranges::min_element(failing, {}, count_misses),
                               options);
}

}  // namespace muster::eval::files
