#pragma once

#include <map>
#include <string>

#include "base/json.h"
#include "io/database/jobs/archive.h"
#include "web/items/task_outline.h"
#include "web/request/parameters.h"
#include "wire/results/gradings.h"
#include "wire/results/leading_metric.h"
#include "wire/visibility.h"

namespace muster::web {

// The parameter `verdict`, which says what decides whether an answer is right. Without it, a run
// and its items have lm-eval's keys and show no stored grading.
struct VerdictChoice {
  bool is_asked = false;
  wire::Lead lead = wire::Lead::kLmEval;
  std::string grading = wire::kDefaultGrading;  // As wire::choose_grading() takes it.

  // Whether muster_acc decides, which the stored marks do not follow.
  [[nodiscard]] bool uses_scorer(const pb::TaskResult& task) const;
  // Whether the task's items count as right or wrong. A generated text has no leading verdict
  // until its task is scored, because the scorer may reverse lm-eval's.
  [[nodiscard]] bool has_verdicts(const TaskOutline& task) const;
};

// For a reply that compares or summarizes runs: without the parameter, the leading verdict.
VerdictChoice or_leading(VerdictChoice choice);

VerdictChoice read_verdict(Parameters& parameters);
// The same for many runs. It refuses the name of a grading.
VerdictChoice read_verdict_of_list(Parameters& parameters);

// The gradings of a run that one viewer may see.
struct RunGradings {
  std::map<std::string, std::string> own_scorers;  // Of the job's own muster_acc, by task.
  wire::Gradings stored;
  std::string shown;  // The id of the one that the row shows. Empty for the job's own.
};

// Lays the chosen grading over `run`. Everything that reads results through this row then follows
// it. Not found: the viewer sees no such grading.
tl::expected<RunGradings, Problem> apply_verdict(io::Archive& archive, const VerdictChoice& choice,
                                                 const wire::JobViewer& viewer, pb::JobRow& run);

// As the schema Grading. `with_rubric` gives the shown one its rubric.
Json gradings_json(const RunGradings& gradings, bool with_rubric);

// The gradings that one value of `verdict` selects in both runs.
Json common_gradings_json(const RunGradings& a, const RunGradings& b);

}  // namespace muster::web
