#include "eval/answers/target_kind.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>

#include "eval/answers/conventions.h"
#include "eval/answers/number.h"
#include "eval/answers/plain_text.h"
#include "eval/answers/structured.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

constexpr std::array<std::string_view, 6> kKindNames = {"other", "labels",    "json",
                                                        "calls", "sentences", "assertions"};

size_t count_first_targets(std::span<const Problem> problems, const auto& test) {
  return static_cast<size_t>(std::ranges::count_if(problems, [&](const Problem& problem) {
    return !problem.targets.empty() && test(problem.targets[0]);
  }));
}

// "A", "(b)" or "C.".
bool is_option_letter(std::string_view text) {
  return text.size() <= 3 && std::ranges::count_if(text, is_alpha) == 1 &&
         std::ranges::all_of(text, [](char c) { return is_alpha(c) || is_any(c, "(). "); });
}

bool have_same_choices(std::span<const Problem> problems) {
  const std::vector<std::string>& choices = problems.front().choices;
  return problems.size() > 1 && choices.size() > 1 &&
         !std::ranges::all_of(choices, is_option_letter) &&
         std::ranges::all_of(problems, [&](const Problem& one) {
           return one.choices == choices && one.targets.size() == 1;
         });
}

// Targets of one line that answer several different questions.
bool are_labels(std::span<const Problem> problems, LabelHint hint) {
  constexpr size_t kMaxLabelBytes = 200, kShortBytes = 80, kShortWords = 7;
  struct Use {
    std::string_view target, question, images;
    size_t rows = 0;
    bool is_repeated = false;
  };
  std::map<std::string, Use> uses;
  for (const Problem& problem : problems) {
    if (problem.targets.size() != 1 || problem.is_array || !problem.choices.empty()) return false;
    const std::string_view target = trimmed(problem.targets[0]);
    if (target.empty() || target.size() > kMaxLabelBytes || has(target, "\n")) return false;
    Use& use = uses.try_emplace(label_key(target), Use{target, problem.question, problem.images})
                   .first->second;
    // Rows with the same question are its samples.
    use.is_repeated |=
        use.rows++ > 0 && ((use.question.empty() && use.images.empty()) ||
                           use.question != problem.question || use.images != problem.images);
  }
  size_t unlike = 0;
  for (const auto& [key, use] : uses) {
    const bool is_short = use.target.size() <= kShortBytes &&
                          std::ranges::count(use.target, ' ') < std::ptrdiff_t{kShortWords};
    const bool is_like_label = (is_short || hint >= LabelHint::kColumnName) &&
                               (use.is_repeated || hint == LabelHint::kAssumed);
    if (!is_like_label) unlike += use.rows;
  }
  // A small file may have one label only once.
  const size_t allowed =
      std::max(problems.size() / 10 + 1, hint >= LabelHint::kColumnName ? problems.size() / 2 : 0);
  if (uses.size() < 2 || unlike == problems.size() || unlike > allowed) return false;
  size_t letters = 0, numbers = 0, others = 0;
  for (const auto& [key, use] : uses) {
    const std::string plain = PlainText(use.target, '.').text;
    letters += is_option_letter(use.target) || !target_letters(Options({}), plain).empty() ? 1 : 0;
    numbers += target_quantity(plain) || is_date("", plain) || has(plain, "\\") ? 1 : 0;
    others += structured_target(use.target).syntax != Syntax::kNone ||
                      final_answer_of(use.target) != use.target
                  ? 1
                  : 0;
  }
  return letters < uses.size() && 2 * others < uses.size() &&
         (hint != LabelHint::kNone || 2 * numbers < uses.size()) && !are_lists(problems);
}

}  // namespace

std::string_view to_string(TargetKind kind) { return kKindNames.at(static_cast<size_t>(kind) - 1); }

std::optional<TargetKind> to_target_kind(std::string_view name) {
  const auto* found = std::ranges::find(kKindNames, name);
  if (found == kKindNames.end()) return std::nullopt;
  return static_cast<TargetKind>(found - kKindNames.begin() + 1);
}

TargetKind target_kind_of(std::span<const Problem> problems, LabelHint hint) {
  if (problems.empty()) return TargetKind::kOther;
  if (have_same_choices(problems)) return TargetKind::kLabels;
  // Such a file also has rows that expect no call.
  const auto has_calls = [](const auto& target) {
    return !values::calls_of_target(target).empty();
  };
  if (5 * count_first_targets(problems, has_calls) >= problems.size()) return TargetKind::kCalls;
  const auto is_json = [](const std::string& target) {
    return is_any(char_at(trimmed(target), 0), "{[<`") &&
           structured_target(target).syntax == Syntax::kJson;
  };
  if (2 * count_first_targets(problems, is_json) > problems.size()) return TargetKind::kJson;
  if (are_labels(problems, hint)) return TargetKind::kLabels;
  const auto is_long = [](const std::string& target) { return is_running_text(trimmed(target)); };
  if (2 * count_first_targets(problems, is_long) > problems.size() &&
      2 * std::ranges::count_if(problems, has_only_sentences) > std::ssize(problems))
    return TargetKind::kSentences;
  return TargetKind::kOther;
}

void apply_target_kind(TargetKind kind, std::span<const Problem> problems,
                       const std::vector<std::string>& other_labels, Conventions& conventions) {
  conventions.kind = kind;
  std::vector<std::string> spellings;
  std::set<std::string> tools;
  for (const Problem& problem : problems) {
    for (const std::string& target : problem.targets) {
      if (kind == TargetKind::kLabels)
        spellings.emplace_back(choice_or_label(problem.choices, target));
      if (kind != TargetKind::kCalls) continue;
      for (values::Call& call : values::calls_of_target(target)) tools.insert(std::move(call.name));
    }
  }
  conventions.tools.assign(tools.begin(), tools.end());
  if (kind != TargetKind::kLabels) return;
  const LabelSet own(spellings);
  std::ranges::copy_if(other_labels, std::back_inserter(spellings),
                       [&](const std::string& label) { return own.find(label) == nullptr; });
  conventions.classes = LabelSet(spellings);
}

}  // namespace muster::eval::answers
