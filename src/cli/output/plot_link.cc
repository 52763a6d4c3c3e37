#include "cli/output/plot_link.h"

#include "base/hex.h"
#include "results/step_series.h"

namespace muster::cli {
namespace {

// As model_path() in site/src/lib/words.ts.
std::string model_page_path(const pb::ModelPin& model) {
  constexpr size_t kLinkCommitDigits = 12;
  if (!model.path().empty()) return "/models/dir/" + model.commit();
  const bool has_organisation = model.name().find('/') != std::string::npos;
  return (has_organisation ? "/models/" : "/models/-/") + model.name() + "@" +
         model.commit().substr(0, kLinkCommitDigits);
}

// As default_series() in site/src/lib/sweep.ts.
const results::StepSeries& default_series(const std::vector<results::StepSeries>& all,
                                          wire::Lead lead) {
  const std::string& task = all.front().points.begin()->second.score.task.task();
  for (const results::StepSeries& series : all) {
    const results::MainScore& score = series.points.begin()->second.score;
    const pb::Metric* leading = wire::leading_metric(score.task, lead);
    if (score.task.task() == task && leading != nullptr && leading->name() == score.metric.name())
      return series;
  }
  return all.front();
}

}  // namespace

std::string sweep_link_line(const std::string& job_page, const std::string& experiment,
                            const std::vector<pb::JobRow>& runs, wire::Lead lead) {
  const size_t site_bytes = job_page.rfind("/jobs/");
  if (site_bytes == std::string::npos) return "";
  const std::string site = job_page.substr(0, site_bytes);
  const bool has_experiment = is_hex(experiment, 16);
  const std::vector<results::StepSeries> all = results::step_series(runs, {});
  if (all.empty()) {
    return has_experiment
               ? "results on the website, after signing in: " + site + "/experiments/" + experiment
               : "";
  }
  const results::StepSeries& series = default_series(all, lead);
  const pb::JobRow& last = *series.points.rbegin()->second.run;
  return "plot of the scores over the steps: " + site + model_page_path(last.model()) +
         "?sweep=" + series.id + (has_experiment ? "&experiment=" + experiment : "") + "#steps";
}

}  // namespace muster::cli
