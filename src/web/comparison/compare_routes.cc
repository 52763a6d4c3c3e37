// Two runs on the same items.
#include <algorithm>
#include <cmath>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>

#include "base/lower_case.h"
#include "results/comparison/comparison_json.h"
#include "results/comparison/comparison_words.h"
#include "results/comparison/overall_difference.h"
#include "results/comparison/run_comparison.h"
#include "results/summary/model_pairs.h"
#include "results/summary/summary_words.h"
#include "results/summary/value_rows.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/comparison/compared_items.h"
#include "web/comparison/summary_route.h"
#include "web/http/json_reply.h"
#include "web/items/shared_questions.h"
#include "web/items/stored_parts.h"
#include "web/items/stored_task.h"
#include "web/json/grade_json.h"
#include "web/json/job_json.h"
#include "web/json/score_json.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"
#include "web/verdicts/regraded_runs.h"
#include "wire/bounds.h"
#include "wire/model/model_label.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/subset_score.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/runs/experiment.h"
#include "wire/runs/submitters.h"

namespace muster::web {
namespace {

using results::RunItems;
using results::TaskComparison;

CompareQuery read_compare_query(Parameters& parameters) {
  CompareQuery query;
  for (const char* name : {"a", "b"}) {
    const auto run = parameters.text(name, kMostText);
    if (!run) parameters.refuse(name, "This parameter is required. Name a run as JOB.RUN.");
    (*name == 'a' ? query.a : query.b) = run.value_or("");
  }
  query.task = parameters.text("task", kMostTask).value_or("");
  query.only = parameters.text("only", kMostText).value_or("");
  constexpr const char* kWords[] = {"", "both_right", "only_a", "only_b", "both_wrong", "changed"};
  if (std::find(std::begin(kWords), std::end(kWords), query.only) == std::end(kWords)) {
    parameters.refuse("only", "Use one of: both_right, only_a, only_b, both_wrong, changed.");
  }
  query.by_scorer = parameters.word("by", {"main", "muster"}) == "muster";
  const VerdictChoice verdict = read_verdict(parameters);
  if (query.by_scorer && verdict.is_asked)
    parameters.refuse("by", "This parameter cannot be combined with verdict.");
  query.verdict = or_leading(verdict);
  // `by` names a metric of the job itself.
  if (!verdict.is_asked && parameters.text("by", kMostText)) query.verdict = {.is_asked = true};
  query.group = read_group_filter(parameters);
  query.phrase = lower(parameters.text("q", kMostText).value_or(""));
  query.cursor = parameters.text("cursor", kMostCursor);
  query.size = static_cast<size_t>(page_size(parameters));
  return query;
}

std::string marks_of_task(const RunItems& run, const std::string& task) {
  for (const pb::TaskMarks& one : run.tasks) {
    if (one.task() == task) return one.marks();
  }
  return "";
}

// A run's part in the comparison of a task.
struct SideOfTask {
  std::string TaskComparison::*task;
  std::vector<double> TaskComparison::*values;
  size_t results::DocumentPair::*position;
  std::optional<double> TaskComparison::*score;
};
constexpr SideOfTask kSideA{&TaskComparison::task, &TaskComparison::values_a,
                            &results::DocumentPair::a, &TaskComparison::score_a};
constexpr SideOfTask kSideB{&TaskComparison::task_of_b, &TaskComparison::values_b,
                            &results::DocumentPair::b, &TaskComparison::score_b};

// The task's marks, with those of the common documents first.
std::string marks_in_paired_order(const RunItems& run, const pb::TaskResult& task,
                                  const TaskComparison& what, const SideOfTask& side) {
  std::string marks = marks_of_task(run, task.task()), ordered;
  const auto samples = static_cast<size_t>(wire::items_per_document(task));
  if (what.pairs.empty() || samples == 0) return marks;
  std::vector<bool> is_common(marks.size() / samples);
  for (const results::DocumentPair& pair :
       std::span(what.pairs).first(static_cast<size_t>(what.common))) {
    is_common.at(pair.*side.position) = true;
    ordered += marks.substr(pair.*side.position * samples, samples);
  }
  for (size_t i = 0; i < is_common.size(); ++i) {
    if (!is_common[i]) ordered += marks.substr(i * samples, samples);
  }
  return ordered;
}

// Null if the run lacks muster's metric, or if its values on the common documents are not known.
Json scorer_score_json(const RunItems& run, const pb::TaskResult& task, const TaskComparison& what,
                       const std::string& marks, const std::vector<double>& values) {
  const pb::Metric* metric = what.metric.starts_with(wire::kOverlapMetric)
                                 ? wire::overlap_metric(task.metrics())
                                 : wire::scorer_metric(task.metrics());
  if (metric == nullptr || (!what.same_items && values.empty())) return nullptr;
  if (what.same_items) return noted_score_json(run.row, task, *metric);
  return noted_score_json(run.row, task, *metric, marks, values);
}

bool has_scorer_metric(const RunItems& run) {
  return std::ranges::any_of(run.row.result().tasks(), [](const pb::TaskResult& task) {
    return wire::scorer_metric(task.metrics()) != nullptr;
  });
}

// `what`: null: the two have no items in common. The score is the run's own, as everywhere; where
// the other run has other items it is that of the common ones.
Json side_json(const CompareQuery& query, const RunItems& run, const TaskComparison* what,
               const SideOfTask& part) {
  Json side{{"job", run.row.job()},
            {"run", run.row.run()},
            {"model", model_json(run.row.model())},
            {"score", nullptr}};
  if (std::string name = wire::run_name(query.viewer, run.row); !name.empty())
    side["name"] = std::move(name);
  if (what == nullptr) return side;
  for (const pb::TaskResult& result : run.row.result().tasks()) {
    if (result.task() != what->*part.task) continue;
    if (result.task() != what->task) side["task"] = result.task();
    const std::string marks = marks_in_paired_order(run, result, *what, part);
    std::vector<double> values = what->*part.values;
    values.resize(std::min(values.size(), static_cast<size_t>(what->common)));
    side["score"] = query.by_scorer    ? scorer_score_json(run, result, *what, marks, values)
                    : what->same_items ? main_score_json(run.row, result)
                                       : main_score_json(run.row, result, marks,
                                                         static_cast<size_t>(what->common));
    // The run's own interval is not about a mean of other rows, or with other weights.
    if (what->result && side["score"].is_object() && what->questions.count > 0 &&
        (what->is_reweighted || !what->same_items)) {
      side["score"].update({{"value", finite((what->*part.score).value_or(NAN))},
                            {"stderr", nullptr},
                            {"interval", nullptr}});
    }
  }
  return side;
}

// ---- The whole.

// The released schema bounds `sentence`.
void add_comparison_sentence(const TaskComparison& what, Json& json) {
  constexpr size_t kMaxSentenceBytes = 300;
  const std::string sentence = results::sentence_of(what);
  json["sentence"] = wire::fit_sentence(sentence, kMaxSentenceBytes);
  if (sentence.size() > kMaxSentenceBytes) json["whole_sentence"] = sentence;
}

void add_result(const TaskComparison& what, Json& json) {
  json["task"] = what.task;
  json["same_items"] = what.same_items;
  json["items_a"] = what.items_a;
  json["items_b"] = what.items_b;
  json["common"] = what.common;
  add_comparison_sentence(what, json);
  json["by_loglikelihood"] = what.by_loglikelihood;
  json["has_samples"] = what.has_samples;
  json["settings_difference"] = what.settings_difference;
  json["left_out_a"] = what.left_out_a();
  json["left_out_b"] = what.left_out_b();
  if (what.changed_targets > 0) json["changed_targets"] = what.changed_targets;
  json["notes"] = results::notes_of(what);
  if (what.bits) json[results::kBitsMetric] = results::bits_json(*what.bits);
  if (!what.result) return;
  const eval::Comparison& result = *what.result;
  json["p"] = result.p_value;
  json["p_adjusted"] = what.p_adjusted;
  if (what.trend) json["trend"] = results::trend_key(*what.trend);
  json["test"] = result.test == eval::PairedTest::kMcNemar ? "mcnemar" : "bootstrap";
  if (result.interval) {
    json["difference"] = {{"value", result.difference},
                          {"low", result.interval->low},
                          {"high", result.interval->high}};
  }
  if (result.counts) {
    json["counts"] = {{"both_right", result.counts->both_right},
                      {"only_a", result.counts->only_a},
                      {"only_b", result.counts->only_b},
                      {"both_wrong", result.counts->both_wrong}};
  }
}

Json nothing_in_common() {
  return {{"task", nullptr},
          {"same_items", false},
          {"items_a", 0},
          {"items_b", 0},
          {"common", 0},
          {"counts", {{"both_right", 0}, {"only_a", 0}, {"only_b", 0}, {"both_wrong", 0}}},
          {"difference", nullptr},
          {"p", nullptr},
          {"p_adjusted", nullptr},
          {"test", nullptr},
          {"sentence", nullptr},
          {"items", Json::array()},
          {"next", nullptr}};
}

// The task that is asked for, or the first; null: there is none with items in common.
const TaskComparison* choose(const std::vector<TaskComparison>& all, const std::string& task) {
  for (const TaskComparison& one : all) {
    if (one.common + one.changed_targets > 0 && !one.is_group && (task.empty() || one.task == task))
      return &one;
  }
  // A link from B's page has B's name for the task.
  const auto renamed = std::ranges::find(all, task, &TaskComparison::task_of_b);
  return renamed != all.end() && renamed->task != task ? &*renamed : nullptr;
}

// A file's task may have another name in B, so A's first task is the fallback.
std::string first_common_task(const pb::JobRow& a, const pb::JobRow& b) {
  std::set<std::string> omitted = wire::omitted_tasks(a.result());
  omitted.merge(wire::omitted_tasks(b.result()));
  std::vector<std::string> tasks(a.request().tasks().begin(), a.request().tasks().end());
  std::erase_if(tasks, [&](const std::string& task) { return omitted.contains(task); });
  const auto common = std::ranges::find_first_of(tasks, b.request().tasks());
  return common != tasks.end() ? *common : tasks.empty() ? "" : tasks[0];
}

// The comparison has chosen the task's metric. Without common verdicts, all answers are listed.
void follow_verdict(const pb::JobRow& run, const TaskComparison& what, CompareQuery& query,
                    Json& json) {
  const TaskOutline task = outline_of(run, what.task);
  query.by_scorer = wire::is_own_metric(what.metric);
  const bool has_verdicts =
      what.result && (query.by_scorer || has_right_answers(task.scoring, task.result));
  json["has_verdicts"] = has_verdicts;
  if (has_verdicts) return;
  query.only.clear();
  if (!what.lacks_targets || query.by_scorer) return;
  json["sentence"] = "These questions have no targets, so the answers have no verdicts.";
  json.erase("whole_sentence");
}

// It has only what side_json() shows too.
std::string name_of_side(const wire::JobViewer& viewer, const pb::JobRow& run) {
  if (const std::string name = wire::run_name(viewer, run); !name.empty())
    return wire::name_without_part(name);
  const pb::ModelPin& model = run.model();
  const bool is_main = model.revision().empty() || model.revision() == "main";
  return model.name() + (is_main ? "" : "@" + model.revision());
}

Answer compare(const ApiSources& sources, RegradedRuns& regraded, const Request& request) {
  Parameters parameters(request, {"a", "b", "task", "by", "only", "q", "part", "group_by", "group",
                                  "limit", "cursor", "verdict"});
  CompareQuery query = read_compare_query(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(query.viewer, job_viewer(sources, request));
  std::vector<results::ModelResult> sides(2);
  RunItems &a = sides[0].parts.emplace_back(), &b = sides[1].parts.emplace_back();
  MUSTER_ANSWER(a, find_run_items(sources, query.a, query.viewer));
  MUSTER_ANSWER(b, find_run_items(sources, query.b, query.viewer));
  for (results::ModelResult& side : sides)
    side.name = name_of_side(query.viewer, side.parts.front().row);
  wire::mark_readable_options(query.viewer, a.row);
  wire::mark_readable_options(query.viewer, b.row);
  MUSTER_ANSWER(const auto gradings_a,
                apply_verdict(sources.archive, query.verdict, query.viewer, a.row));
  MUSTER_ANSWER(const auto gradings_b,
                apply_verdict(sources.archive, query.verdict, query.viewer, b.row));
  if (!may_be_compared(a.row, b.row)) {
    return problem(ProblemKind::kConflict,
                   "An uploaded job can be compared only with another uploaded job.");
  }
  const pb::JobRow& stricter = wire::may_have_restricted_texts(a.row) ? a.row : b.row;
  MUSTER_ANSWER(query.caller, reader_of(sources, request, stricter));
  // A sweep can plot a group, whose items are compared task by task.
  if (std::ranges::count(a.row.result().groups(), query.task, &pb::GroupResult::group) > 0)
    query.task.clear();
  MUSTER_ANSWER(const wire::TextAccess access_a, text_access_of(sources, query.caller, a.row));
  MUSTER_ANSWER(const wire::TextAccess access_b, text_access_of(sources, query.caller, b.row));
  const std::string shown = query.task.empty() ? first_common_task(a.row, b.row) : query.task;
  const auto may_read = [&](const pb::TaskResult& task) {
    return wire::may_read(std::min(access_a, access_b), task.gated());
  };
  std::vector<std::string> about_editions;
  if (query.by_scorer || query.verdict.lead == wire::Lead::kScorer) {
    const auto regrade = [&](RunItems& run) {
      return regraded.regrade(sources.archive, run, may_read);
    };
    MUSTER_ANSWER(about_editions, results::align_rules_editions(sides, {regrade}));
  }
  results::CompareSources compared = verdict_sources(sources.archive, shown, may_read);
  if (query.by_scorer) compared.metric = wire::kScorerMetric;
  compared.lead = query.verdict.lead;
  const std::vector<std::string> names = results::short_names(sides);
  compared.names = {names[0], names[1]};
  compared.insight = [&](const std::string& task) {
    return task == shown ? results::Insight::kNotes : results::Insight::kNone;
  };
  results::PairedTasks paired = results::compare_runs(a, b, compared);
  auto summary = results::summarize(sides, {&paired, 1}, compared.lead, query.by_scorer);
  // Only `overall` has the verdict's sentence, which names the labels that have fallen.
  if (paired->size() > 1) {
    MUSTER_ANSWER(const auto of_first,
                  read_stored_columns(sources.archive, sides[0], {}, compared.lead, may_read));
    MUSTER_ANSWER(const auto of_second,
                  read_stored_columns(sources.archive, sides[1], {}, compared.lead, may_read));
    results::add_value_rows(of_first, {&paired, 1}, {&of_second, 1}, summary);
  }
  std::vector<TaskComparison>& all = *paired;
  results::adopt_trends(summary, all);
  const TaskComparison* what = choose(all, query.task);
  Json json = nothing_in_common();
  json["tasks"] = Json::array();
  for (const TaskComparison& one : all) {
    if (one.common + one.changed_targets > 0 && !one.is_group) json["tasks"].push_back(one.task);
  }
  if (const auto overall = results::overall_difference({&a, 1}, all))
    json["overall"] = overall->json(results::verdict_text(summary));
  json["gradings"] = common_gradings_json(gradings_a, gradings_b);
  if (what != nullptr) {
    add_result(*what, json);
    for (const std::string& note : about_editions) json["notes"].push_back(note);
    follow_verdict(a.row, *what, query, json);
    const auto added = add_compared_items(sources, query, a, b, *what, json);
    if (!added) return tl::make_unexpected(added.error());
  }
  json["a"] = side_json(query, a, what, kSideA);
  json["b"] = side_json(query, b, what, kSideB);
  if (has_scorer_metric(a) || has_scorer_metric(b)) json["has_muster_acc"] = true;
  Reply reply = json_reply(json);
  set_tag(request, stricter, reply);
  return reply;
}

}  // namespace

void add_compare_routes(Routes& routes, const ApiSources& sources) {
  const auto regraded = std::make_shared<RegradedRuns>(sources.current_rules);
  routes.add("GET", "/compare", [=](const Request& request, const Captured&) {
    return compare(sources, *regraded, request);
  });
  routes.add("GET", "/summary", [=](const Request& request, const Captured&) {
    return get_summary(sources, *regraded, request);
  });
}

}  // namespace muster::web
