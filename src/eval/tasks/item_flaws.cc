#include "eval/tasks/item_flaws.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "eval/exact_match.h"
#include "eval/python_pattern.h"
#include "eval/tasks/task.h"
#include "eval/text.h"

namespace muster::eval {
namespace {

// The groups of a valid pattern as alternatives, or the whole pattern if it has no group. Nothing
// if what a group matches may depend on the text around it.
std::optional<std::string> captured_alternatives(std::string_view pattern) {
  std::string alternatives;
  std::vector<size_t> open;  // Where each group's content begins; 0 if it does not capture.
  size_t class_start = 0;    // The first member of the current [...]; 0 outside of one.
  for (size_t at = 0; at < pattern.size(); ++at) {
    const std::string_view rest = pattern.substr(at);
    if (rest.front() == '\\') {
      if (rest.substr(1, 1).find_first_of("123456789B") == 0) return std::nullopt;
      ++at;
    } else if (class_start > 0) {
      if (rest.front() == ']' && at > class_start) class_start = 0;
    } else if (rest.front() == '[') {
      class_start = at + (rest.starts_with("[^") ? 2 : 1);
    } else if (rest.starts_with("(?:")) {
      open.push_back(0);
    } else if (rest.starts_with("(?P<")) {
      open.push_back(pattern.find('>', at) + 1);
    } else if (rest.starts_with("(?")) {
      return std::nullopt;
    } else if (rest.front() == '(') {
      open.push_back(at + 1);
    } else if (rest.front() == ')' && !open.empty()) {
      if (open.back() > 0)
        alternatives.append("|").append(pattern.substr(open.back(), at - open.back()));
      open.pop_back();
    }
  }
  return alternatives.empty() ? std::string(pattern) : alternatives.substr(1);
}

// Matches every text that the filter can yield. Nothing if those texts cannot be determined.
std::optional<PythonPattern> filter_outputs(std::string_view pattern, const ExactMatch& options) {
  if (pattern.empty() || options.ignore_punctuation || !options.ignored_patterns.empty())
    return std::nullopt;
  std::string flags = options.ignore_case ? "(?i)" : "";
  const size_t flags_end = std::min(pattern.find_first_not_of("ims", 2), pattern.size());
  if (pattern.starts_with("(?") && pattern.substr(flags_end).starts_with(')')) {
    flags += pattern.substr(0, flags_end + 1);
    pattern.remove_prefix(flags_end + 1);
  }
  const auto alternatives = captured_alternatives(pattern);
  if (!alternatives) return std::nullopt;
  auto outputs = PythonPattern::compile(flags + R"(\A\s*(?:)" + *alternatives + R"()\s*\Z)");
  if (!outputs) return std::nullopt;
  return *std::move(outputs);
}

bool looks_like_worked_solution(const std::string& answer) {
  constexpr std::string_view kMarks[] = {"#### ", "\\boxed{", "he answer is"};
  return std::ranges::any_of(
      kMarks, [&](std::string_view mark) { return answer.find(mark) != answer.npos; });
}

// Each method returns the cause and the remedy, or an empty text.
class FlawFinder {
 public:
  explicit FlawFinder(const Scoring& scoring)
      : scoring_(scoring),
        outputs_(filter_outputs(scoring.main()->filter.pattern, scoring.exact_match)) {}

  std::string_view of_item(const Item& item) {
    if (scoring_.output == Output::kMultipleChoice) return of_choices(item);
    std::string_view flaw;
    if (scoring_.output != Output::kGenerate) return flaw;
    for (const std::string& answer : accepted_answers(scoring_.main()->measure, item.target)) {
      flaw = of_answer(normalized_answer(scoring_.exact_match, answer).value_or(""),
                       item.requests.front().generation);
      if (flaw.empty()) break;
    }
    return flaw;
  }

 private:
  static std::string_view of_choices(const Item& item) {
    std::set<std::string_view> choices;
    for (const Request& request : item.requests) choices.insert(request.continuation);
    if (choices.size() == item.requests.size()) return "";
    return "two choices are equal, and only the first can be picked (remove one)";
  }

  std::string_view of_answer(const std::string& answer, const Generation& generation) {
    const auto is_inside = [&](const std::string& stop) {
      return answer.find(stop) != answer.npos;
    };
    if (std::ranges::any_of(generation.until, is_inside)) {
      return "the answer contains a stop string, so no text can match it (change 'until')";
    }
    if (!can_be_extracted(answer)) {
      return "'pattern' cannot yield the answer (change it, or apply it to the answers with "
             "--target_format pattern)";
    }
    if (count_space_runs(answer) >= int64_t{generation.max_tokens}) {
      return "the answer has more words than the model may write (raise max_gen_toks)";
    }
    if (looks_like_worked_solution(answer)) {
      return "the answer looks like a worked solution, which must match word for word (set "
             "'pattern' and pass --target_format pattern)";
    }
    if (!answer.ends_with(".0") || answer.find_first_not_of("-0123456789") != answer.size() - 2)
      return "";
    return "the answer ends with '.0', which the model must write too (--target_format number also "
           "accepts the whole number)";
  }

  // The filter strips its result, so a pattern may require white space that the answer lacks.
  bool can_be_extracted(const std::string& answer) {
    if (!outputs_) return true;
    for (const char* before : {"", " ", "\n"}) {
      for (const char* after : {"", " ", "\n"}) {
        const std::string text = before + answer + after;
        const auto matches = outputs_->find_all(text);
        if (!matches) outputs_.reset();  // It backtracks too much to try it on every item.
        if (!matches || !matches->empty()) return true;
      }
    }
    return false;
  }

  const Scoring& scoring_;
  std::optional<PythonPattern> outputs_;
};

}  // namespace

std::vector<ItemFlaw> find_item_flaws(const TaskData& task) {
  const bool is_from_file = task.config.contains("doc_to_text") && !find_task(task.task);
  if (!is_from_file || task.scoring.main() == nullptr) return {};
  FlawFinder finder(task.scoring);
  std::map<std::string_view, std::vector<size_t>> items_by_cause;
  for (size_t i = 0; i < task.items.size(); ++i) {
    const std::string_view cause = finder.of_item(task.items[i]);
    if (!cause.empty()) items_by_cause[cause].push_back(i);
  }
  std::vector<ItemFlaw> flaws;
  for (const auto& [cause, items] : items_by_cause) {
    flaws.push_back({items.front(), "in " + std::to_string(items.size()) + " of " +
                                        std::to_string(task.items.size()) + " items " +
                                        std::string(cause)});
  }
  return flaws;
}

}  // namespace muster::eval
