#include "eval/exact_match.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "eval/python_pattern.h"
#include "eval/text.h"

namespace muster::eval {
namespace {

// The only group, or the first of several that is not empty, or the match if it has no groups.
std::string answer_in_match(const PythonPattern::Match& match) {
  if (match.groups.empty()) return strip(match.whole);
  for (const std::string_view group : match.groups) {
    if (!group.empty() || match.groups.size() == 1) return strip(group);
  }
  return kNoFilterMatch;
}

}  // namespace

std::vector<std::string> accepted_answers(Measure measure, const std::string& target) {
  if (measure != Measure::kExactMatchAny) return {target};
  const Json list = parse_json(target, target.size()).value_or(nullptr);
  const bool is_valid =
      list.is_array() && list.size() <= kMaxAcceptedAnswers &&
      std::all_of(list.begin(), list.end(), [](const Json& one) { return one.is_string(); });
  return is_valid ? list.get<std::vector<std::string>>() : std::vector<std::string>();
}

Result<std::string> normalized_answer(const ExactMatch& options, std::string text) {
  constexpr std::string_view kPunctuation = R"(!"#$%&'()*+,-./:;<=>?@[\]^_`{|}~)";
  if (options.strip) text = strip(text);
  for (const std::string& ignored : options.ignored_patterns) {
    MUSTER_TRY(const PythonPattern pattern, PythonPattern::compile(ignored));
    MUSTER_TRY(text, pattern.erase_all(text));
  }
  if (options.ignore_case) text = lower(text);
  if (options.ignore_punctuation) {
    std::erase_if(text, [&](char c) { return kPunctuation.find(c) != std::string_view::npos; });
  }
  while (text.ends_with('\0'))
    text.pop_back();  // lm-eval compares NumPy strings, which drop these.
  if (options.strip) text = strip(text);
  return text;
}

Result<std::string> apply_filter(const Filter& filter, const std::string& text) {
  if (filter.pattern.empty()) return text;
  MUSTER_TRY(const PythonPattern pattern, PythonPattern::compile(filter.pattern));
  MUSTER_TRY(const auto matches, pattern.find_all(text));
  const auto count = static_cast<int64_t>(matches.size());
  const int64_t index = filter.match < 0 ? count + filter.match : filter.match;
  if (index < 0 || index >= count) return std::string(kNoFilterMatch);
  return answer_in_match(matches[static_cast<size_t>(index)]);
}

Result<bool> is_exact_match(const ExactMatch& options, const std::string& answer,
                            const std::string& target) {
  MUSTER_TRY(const std::string given, normalized_answer(options, answer));
  MUSTER_TRY(const std::string expected, normalized_answer(options, target));
  return given == expected;
}

}  // namespace muster::eval
