#include "results/checkpoint_step.h"

#include <algorithm>
#include <iterator>

#include "base/lower_case.h"
#include "results/results_file.h"

namespace muster::results {
namespace {

constexpr std::string_view kStepDigits = "0123456789";
constexpr size_t kMaxStepDigits = 15;  // JavaScript holds such a number exactly.

struct CounterWord {
  std::string_view word, unit;
};
// The first of these that a name has gives its step. One without a unit only grows with the step.
constexpr CounterWord kCounterWords[] = {
    {"step", "step"},       {"steps", "step"}, {"iter", "iteration"}, {"iteration", "iteration"},
    {"checkpoint", "step"}, {"ckpt", "step"},  {"epoch", "epoch"},    {"tokens", ""}};

// The counter whose value follows `before`, or null.
const CounterWord* counter_after(std::string_view before) {
  if (before.ends_with('-') || before.ends_with('_') || before.ends_with('=')) {
    before.remove_suffix(1);
  }
  const std::string text = lower(before);
  const std::string word = text.substr(text.find_last_not_of("abcdefghijklmnopqrstuvwxyz") + 1);
  const auto* found = std::ranges::find(kCounterWords, std::string_view(word), &CounterWord::word);
  return found == std::end(kCounterWords) ? nullptr : found;
}

}  // namespace

std::optional<CheckpointStep> find_step(std::string_view name) {
  CheckpointStep step;
  const CounterWord* best = nullptr;
  size_t copied = 0;
  for (size_t at = name.find_first_of(kStepDigits); at != name.npos;) {
    const size_t end = std::min(name.find_first_not_of(kStepDigits, at), name.size());
    const bool is_bare = at == 0 && end == name.size();
    const CounterWord* counter = is_bare ? kCounterWords : counter_after(name.substr(0, at));
    if (counter != nullptr && end - at <= kMaxStepDigits) {
      step.pattern.append(name.substr(copied, at - copied)).append("*");
      copied = end;
      if (!counter->unit.empty() && (best == nullptr || counter < best)) {
        best = counter;
        step.number = std::stoll(std::string(name.substr(at, end - at)));
      }
    }
    at = name.find_first_of(kStepDigits, end);
  }
  if (best == nullptr) return std::nullopt;
  step.unit = best->unit;
  step.pattern.append(name.substr(copied));
  return step;
}

std::string checkpoint_name(const pb::JobRow& run) {
  const bool is_folder = !run.model().path().empty() && run.model().revision().empty();
  return is_folder ? run.model().name() : typed_names(run).revision;
}

std::optional<CheckpointStep> find_step(const pb::JobRow& run) {
  return find_step(checkpoint_name(run));
}

}  // namespace muster::results
