#include "cli/jobs/rules_editions.h"

#include <cstdint>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "cli/jobs/pool_comparison.h"
#include "client/rescoring.h"
#include "wire/results/grades.h"

namespace muster::cli {
namespace {

Status regrade_compared_task(const std::string& task, results::RunItems& run) {
  MUSTER_TRY(results::AnswerSource source, open_answers(std::span(&run, 1), task));
  MUSTER_TRY(pb::ItemScores scores,
             client::regrade_by_current_rules(std::move(source.answers), source.task, run.row));
  std::erase_if(run.scores, [&](const pb::ItemScores& old) { return old.task() == task; });
  run.scores.push_back(std::move(scores));
  return {};
}

// The tasks that another edition than the current one has scored.
std::vector<std::string> tasks_of_other_editions(const results::RunItems& run) {
  std::vector<std::string> names;
  for (const pb::TaskResult& task : run.row.result().tasks()) {
    if (client::rules_edition_of(task).value_or(wire::kRulesEdition) != wire::kRulesEdition)
      names.push_back(task.task());
  }
  return names;
}

std::set<uint32_t> rules_editions_in(const ComparedRun& run) {
  std::set<uint32_t> editions;
  for (const results::RunItems& part : run) {
    for (const pb::TaskResult& task : part.row.result().tasks()) {
      if (const auto edition = client::rules_edition_of(task)) editions.insert(*edition);
    }
  }
  return editions;
}

}  // namespace

Status align_rules_editions(ComparedRuns& runs,
                            const std::function<void(const std::string&)>& on_note) {
  const std::set<uint32_t> of_a = rules_editions_in(runs.a), of_b = rules_editions_in(runs.b);
  if (of_a.empty() || of_b.empty() || (of_a == of_b && of_a.size() == 1)) return {};
  for (ComparedRun* run : {&runs.a, &runs.b}) {
    const std::string name = std::string("run ") + (run == &runs.a ? "A" : "B");
    bool is_regraded = false;
    for (results::RunItems& part : *run) {
      for (const std::string& task : tasks_of_other_editions(part)) {
        const Status regraded = regrade_compared_task(task, part);
        is_regraded |= regraded.has_value();
        if (regraded) continue;
        if (regraded.error().code == Code::kInterrupted) return regraded;
        on_note("warning: cannot score " + task + " of " + name +
                " by the current rules: " + regraded.error().message);
      }
    }
    if (is_regraded) {
      on_note("another edition of the rules scored " + name +
              ", so its answers were scored again for this comparison; the run is unchanged");
    }
  }
  return {};
}

}  // namespace muster::cli
