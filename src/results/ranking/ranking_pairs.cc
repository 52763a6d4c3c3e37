#include "results/ranking/ranking_pairs.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "results/comparison/answer_pairs.h"

namespace muster::results {
namespace {

Status set_changed_texts(AnswerSource a, AnswerSource b, TaskComparison& comparison) {
  int64_t changed = 0;
  const auto count = [&](const AnswerPair&) { ++changed; };
  Status read =
      read_answer_pairs(comparison, std::move(a), std::move(b), PairFilter::kOtherText, count);
  if (read) comparison.changed_texts = changed;
  return read || read.error().code == Code::kUnsupported ? Status() : read;
}

}  // namespace

PairRuns with_answer_figures(std::span<const RankedRun> runs, PairRuns pair, OpenAnswers answers,
                             wire::Lead lead) {
  return [runs, pair = std::move(pair), answers = std::move(answers), lead](
             size_t a, size_t b) -> Result<std::vector<TaskComparison>> {
    MUSTER_TRY(auto tasks, pair(a, b));
    for (const MainScore& score : leading_scores(runs[a].row, lead)) {
      const auto one = std::ranges::find(tasks, score.task.task(), &TaskComparison::task);
      if (one == tasks.end() || one->is_group || !one->result ||
          eval::to_output(score.task.output_type()) != eval::Output::kGenerate)
        continue;
      auto of_a = answers(a, one->task), of_b = answers(b, one->task_of_b);
      if (!of_a || !of_b) continue;  // Not everyone who sees the scores may read the texts.
      MUSTER_TRY_STATUS(set_changed_texts(*std::move(of_a), *std::move(of_b), *one));
    }
    return tasks;
  };
}

}  // namespace muster::results
