#include "web/verdicts/verdict_choice.h"

#include <algorithm>
#include <set>
#include <utility>

#include "wire/results/grades.h"
#include "wire/results/partial_result.h"

namespace muster::web {
namespace {

constexpr size_t kMaxVerdictNameBytes = 1000;

std::map<std::string, std::string> own_scorers_of(const pb::JobRow& run) {
  std::map<std::string, std::string> scorers;
  for (const pb::TaskResult& task : wire::scores_of(run).tasks()) {
    const auto& metrics = task.has_incomplete() ? task.incomplete().metrics() : task.metrics();
    if (const pb::Metric* metric = wire::scorer_metric(metrics))
      scorers[task.task()] = wire::split_metric_name(metric->name()).filter;
  }
  return scorers;
}

}  // namespace

bool VerdictChoice::uses_scorer(const pb::TaskResult& task) const {
  return lead == wire::Lead::kScorer && wire::scorer_metric(task.metrics()) != nullptr;
}

bool VerdictChoice::has_verdicts(const TaskOutline& task) const {
  if (uses_scorer(task.result)) return true;
  const bool awaits_scorer = lead == wire::Lead::kScorer && task.result.metrics().empty() &&
                             output_type(task.scoring) == eval::Output::kGenerate;
  return !awaits_scorer && has_right_answers(task.scoring, task.result);
}

VerdictChoice or_leading(VerdictChoice choice) {
  if (choice.is_asked) return choice;
  return {.is_asked = true, .lead = wire::Lead::kScorer, .grading = ""};
}

VerdictChoice read_verdict(Parameters& parameters) {
  const auto name = parameters.text("verdict", kMaxVerdictNameBytes);
  if (!name) return {};
  if (*name == "lm_eval") return {.is_asked = true};
  return {
      .is_asked = true, .lead = wire::Lead::kScorer, .grading = *name == "leading" ? "" : *name};
}

VerdictChoice read_verdict_of_list(Parameters& parameters) {
  VerdictChoice choice = read_verdict(parameters);
  if (!choice.grading.empty() && choice.grading != wire::kDefaultGrading)
    parameters.refuse("verdict", "Use one of: leading, lm_eval, default.");
  return choice;
}

tl::expected<RunGradings, Problem> apply_verdict(io::Archive& archive, const VerdictChoice& choice,
                                                 const wire::JobViewer& viewer, pb::JobRow& run) {
  RunGradings out;
  out.own_scorers = own_scorers_of(run);
  if (!choice.is_asked) return out;
  auto stored = archive.gradings(run, viewer);
  if (!stored) return to_problem(stored.error());
  out.stored = *std::move(stored);
  const auto chosen = wire::choose_grading(out.stored, choice.grading);
  if (!chosen) {
    return problem(ProblemKind::kNotFound,
                   "In job " + run.job() + ", " + chosen.error().message + ".");
  }
  if (*chosen == nullptr) return out;
  out.shown = (*chosen)->info().id();
  wire::apply_grading(**chosen, run);
  return out;
}

Json gradings_json(const RunGradings& gradings, bool with_rubric) {
  Json all = Json::array();
  std::set<std::string> scorers;
  for (const pb::Grading& grading : gradings.stored) {
    const pb::GradingInfo& info = grading.info();
    Json json = wire::grading_json(info);
    // Unlike the id, a scorer's name also selects its grading of another run.
    json["verdict"] = scorers.insert(info.scorer()).second ? info.scorer() : info.id();
    json["leads"] = grading.leads();
    json["shown"] = info.id() == gradings.shown;
    if (with_rubric && info.id() == gradings.shown && !grading.rubric().empty())
      json["rubric"] = grading.rubric();
    all.push_back(std::move(json));
  }
  if (gradings.own_scorers.empty()) return all;
  std::string own = gradings.own_scorers.begin()->second;
  for (const auto& [task, scorer] : gradings.own_scorers) {
    if (scorer != own) own = wire::kMixedScorers;
  }
  all.push_back({{"scorer", own},
                 {"kind", "rules"},
                 {"verdict", wire::kDefaultGrading},
                 {"leads", std::ranges::none_of(gradings.stored, &pb::Grading::leads)},
                 {"shown", gradings.shown.empty()}});
  return all;
}

Json common_gradings_json(const RunGradings& a, const RunGradings& b) {
  Json common = Json::array();
  const Json of_b = gradings_json(b, false);
  for (Json& one : gradings_json(a, false)) {
    for (const Json& other : of_b) {
      if (other["verdict"] != one["verdict"]) continue;
      for (const char* key : {"leads", "shown"}) one[key] = one[key] == true && other[key] == true;
      common.push_back(one);
    }
  }
  return common;
}

}  // namespace muster::web
