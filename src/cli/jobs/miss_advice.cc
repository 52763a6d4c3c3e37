#include "cli/jobs/miss_advice.h"

#include <algorithm>

#include "base/printable.h"
#include "cli/local/local_run.h"
#include "cli/output/marked_text.h"
#include "client/ended_run.h"
#include "eval/tasks/evaluate.h"
#include "wire/pages/item_requests.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/leading_metric.h"

namespace muster::cli {
namespace {

// A note needs one disagreement in 20 texts, so the first ones nearly always have an example.
constexpr int64_t kMaxSearchedTexts = 1000;
constexpr int kMaxSearchedTasks = 3;
constexpr size_t kQuotedBytes = 100;

std::string first_disagreement(wire::ItemCursor answers, const pb::TaskResult& task) {
  for (int64_t i = 0; i < std::min(task.items(), kMaxSearchedTexts); ++i) {
    const auto found = answers.at(static_cast<size_t>(i), 1);
    if (!found) return "";
    const pb::ItemResult& item = **found;
    const bool is_right = wire::is_right(item.grade());
    if (!item.has_grade() || item.responses().empty() || item.responses(0).text().empty() ||
        is_right == wire::is_right(item, wire::Lead::kLmEval))
      continue;
    const eval::Response response = wire::to_responses(item.responses()).front();
    const std::string text = eval::split_thinking(response).answer;
    return printable(task.task()) + ": for example, only " + wire::kScorerMetric +
           " counts this as " + (is_right ? "right" : "wrong") + ": " +
           marked_excerpt(text, item.grade(), kQuotedBytes);
  }
  return "";
}

}  // namespace

std::string quoted_disagreement(client::PoolClient& pool, const pb::JobRow& run,
                                const std::vector<pb::ItemScores>& scores) {
  int searched = 0;
  for (const pb::TaskResult& task : run.result().tasks()) {
    if (wire::scorer_metric(task.metrics()) == nullptr ||
        std::ranges::count(task.notes(), pb::Note::SCORER, &pb::Note::kind) == 0)
      continue;
    if (wire::items_per_document(task) != std::max<int64_t>(task.repeats(), 1)) continue;
    const auto ended = client::EndedRun::open(pool, run);
    if (!ended || searched++ == kMaxSearchedTasks) break;
    const auto own = std::ranges::find(scores, task.task(), &pb::ItemScores::task);
    std::string line = first_disagreement(
        ended->answers(task.task(), own == scores.end() ? nullptr : &*own), task);
    if (!line.empty()) return line;
  }
  return "";
}

std::string how_to_list_misses(const pb::JobRow& run, const JobOutput& output) {
  if (std::ranges::any_of(run.result().tasks(), wire::is_ungraded) && !output.log_samples) {
    const std::string start = "questions without targets get no score; to export their answers";
    if (!runs_are_kept()) return start + ", add -o DIR --log_samples";
    return start + ": muster results " + printable(run.job()) +
           (output.is_local ? " --local" : "") + " -o answers --log_samples";
  }
  pb::TaskResult all;
  for (const pb::TaskResult& task : run.result().tasks()) wire::add_misses(task, all);
  const pb::Miss most = *std::ranges::max_element(
      wire::kMisses, {}, [&](pb::Miss miss) { return wire::count_of(miss, all); });
  if (wire::count_of(most, all) == 0) return "";
  const bool is_kept = runs_are_kept();
  const std::string job = printable(run.job()) + (output.is_local ? " --local" : "");
  return std::string("to read the misses") +
         (is_kept || output.log_samples ? "" : ", add -o DIR --log_samples, and then run") +
         ": muster score " + (is_kept ? job : "SAMPLES_FILE") + " --show " +
         std::string(wire::miss_name(most));
}

}  // namespace muster::cli
