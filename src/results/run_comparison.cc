#include "results/run_comparison.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <limits>

#include "eval/statistics/holm.h"
#include "wire/item_marks.h"

namespace muster::results {
namespace {

constexpr double kSure = 0.05;

const pb::TaskMarks* marks_of(const RunItems& run, const std::string& task) {
  const auto found = std::find_if(run.tasks.begin(), run.tasks.end(),
                                  [&](const pb::TaskMarks& one) { return one.task() == task; });
  return found == run.tasks.end() ? nullptr : &*found;
}

int64_t shots_of(const RunItems& run, const std::string& task) {
  for (const pb::TaskResult& result : run.row.result().tasks()) {
    if (result.task() == task) return result.num_fewshot();
  }
  return 0;
}

// 1 where an item is right, 0 where it is not.
std::vector<double> values_of(const std::string& marks, size_t count) {
  std::vector<double> values;
  for (const char mark : marks.substr(0, count)) {
    values.push_back((wire::marks_of(mark) & wire::item_mark::kRight) != 0 ? 1 : 0);
  }
  return values;
}

TaskComparison compare_task(const RunItems& a, const RunItems& b, const pb::TaskMarks& of_a,
                            const pb::TaskMarks& of_b, const IsOurs& is_ours) {
  const std::string& task = of_a.task();
  const size_t items_a = of_a.marks().size(), items_b = of_b.marks().size();
  TaskComparison out{.task = task,
                     .items_a = static_cast<int64_t>(items_a),
                     .items_b = static_cast<int64_t>(items_b)};
  out.same_items = items_a == items_b && of_a.task_digest() == of_b.task_digest();
  const int64_t shots_a = shots_of(a, task), shots_b = shots_of(b, task);
  const bool begin_alike = out.same_items || (shots_a == shots_b &&
                                              is_ours(task, shots_a, of_a.task_digest(), items_a) &&
                                              is_ours(task, shots_b, of_b.task_digest(), items_b));
  const size_t common = begin_alike ? std::min(items_a, items_b) : 0;
  out.common = static_cast<int64_t>(common);
  const auto result =
      eval::compare(values_of(of_a.marks(), common), values_of(of_b.marks(), common), {}, Rng(1));
  if (result) out.result = *result;
  return out;
}

void adjust(std::vector<TaskComparison>& all) {
  std::vector<double> p;
  for (const TaskComparison& one : all) {
    p.push_back(one.result ? one.result->p_value : std::numeric_limits<double>::quiet_NaN());
  }
  const std::vector<double> adjusted = eval::holm_adjusted(p);
  for (size_t i = 0; i < all.size(); ++i) {
    if (all[i].result) all[i].p_adjusted = adjusted[i];
  }
}

// "14,042"
std::string in_thousands(int64_t count) {
  const std::string digits = std::to_string(count);
  std::string text;
  for (size_t i = 0; i < digits.size(); ++i) {
    if (i > 0 && (digits.size() - i) % 3 == 0) text += ',';
    text += digits[i];
  }
  return text;
}

std::string counted(int64_t count) {
  return in_thousands(count) + (count == 1 ? " item" : " items");
}

// Rounded as browsers do it: halves go up, so that 0.625 is 0.63 everywhere.
std::string chance_of(double p) {
  char text[64];
  const double power = p < 0.01 ? 1000 : 100;
  std::snprintf(text, sizeof text, p < 0.01 ? "p = %.3f" : "p = %.2f",
                std::floor(p * power + 0.5) / power);
  const std::string words = p < 0.001 ? "p < 0.001" : text;
  return (p < kSure ? "that is unlikely to be chance (" : "that may be chance (") + words + ")";
}

std::string about_values(double difference, double p) {
  if (difference == 0) return "both come to the same.";
  char text[64];
  std::snprintf(text, sizeof text, "B comes to %+.4f against A; ", difference);
  return text + chance_of(p) + ".";
}

std::string about_counts(const eval::PairedCounts& counts, double p) {
  const int64_t more = counts.only_b - counts.only_a;
  if (more == 0 && counts.only_a == 0) return "A and B are right on the very same ones.";
  if (more == 0) return "A and B are right on equally many, though not on the same ones.";
  return "B is right on " + in_thousands(std::abs(more)) + (more > 0 ? " more" : " fewer") +
         " than A; " + chance_of(p) + ".";
}

}  // namespace

std::vector<TaskComparison> compare_runs(const RunItems& a, const RunItems& b,
                                         const IsOurs& is_ours) {
  std::vector<TaskComparison> all;
  for (const std::string& task : a.row.request().tasks()) {
    const pb::TaskMarks *of_a = marks_of(a, task), *of_b = marks_of(b, task);
    if (of_a == nullptr || of_b == nullptr) continue;
    all.push_back(compare_task(a, b, *of_a, *of_b, is_ours));
  }
  adjust(all);
  return all;
}

std::string sentence_of(const TaskComparison& comparison) {
  if (!comparison.result) {
    return "A was asked " + counted(comparison.items_a) + " and B " + counted(comparison.items_b) +
           ", and they are not the same.";
  }
  const std::string on = comparison.same_items
                             ? "On the same " + counted(comparison.common) + " "
                             : "On the " + counted(comparison.common) + " that both answered ";
  const double p = comparison.p_adjusted;
  if (!comparison.result->counts) return on + about_values(comparison.result->difference, p);
  return on + about_counts(*comparison.result->counts, p);
}

}  // namespace muster::results
