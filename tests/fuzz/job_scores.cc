// The scores of lm-eval's child and of `muster report` (host/scores/score_report.h). Accepted
// scores have every value and answer that their metrics and filters refer to.
#include "base/check.h"
#include "host/scores/score_job.h"
#include "host/scores/score_report.h"
#include "target.h"

namespace muster::fuzz::job_scores_target {
namespace {

void check_evaluation(const host::JobScores& scores, uint32_t repeats) {
  const eval::Item item{.requests = {{.kind = eval::Kind::kGenerate}}};
  const auto job =
      host::summarize_verdicts({{.task = "t", .items = {item, item}}}, scores, repeats);
  if (!job || job->items.empty()) return;
  const pb::TaskResult& task = job->result.tasks(0);
  MUSTER_CHECK(job->items[0].items_size() == 2);
  for (const pb::ItemScore& score : job->items[0].items()) {
    MUSTER_CHECK(score.answers_size() == task.filters_size());
    for (const pb::Metric& metric : task.metrics())
      MUSTER_CHECK(std::cmp_less(metric.traits().value_index(), score.values_size()));
  }
}

}  // namespace

void run(std::string_view input) {
  const auto report = parse_json(input, input.size()).and_then(host::read_score_report);
  if (!report) return;
  for (const uint32_t repeats : {1u, 2u}) check_evaluation(report->scores, repeats);
}

std::vector<std::string> seeds() {
  const std::string metrics =
      R"("metrics":[{"metric":"m","filter":"f","value":0.5,"stderr":0.1,"is_mean":true,"is_main":true}])";
  const std::string start =
      R"({"source":"lm-eval 1","settings":{"think_end_token":7,"gen_kwargs":{"a":1}},)"
      R"("groups":[{"group":"h","children":["g"]},{"group":"g","children":["t"],)" +
      metrics + R"(}],"tasks":[{"task":"t","documents":2,"filters":["f"],)" + metrics +
      R"(,"samples":[{"doc_id":0,"values":[1],"answers":["a"],"votes":["a"]})";
  return {start + "]}]}",
          start + R"(,{"doc_id":0,"values":[0],"answers":[null],"votes":[""]}]}]})"};
}

std::vector<std::string> words() { return {"null", "1e308", "-1", "[]", "{}", "\"g\",", "pass@1"}; }

const Registration kRegistration("job_scores", {run, seeds, words});

}  // namespace muster::fuzz::job_scores_target
