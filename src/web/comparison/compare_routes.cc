// Two runs on the same items.
#include <algorithm>
#include <cmath>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>

#include "results/comparison/comparison_json.h"
#include "results/comparison/comparison_words.h"
#include "results/comparison/overall_difference.h"
#include "results/comparison/run_comparison.h"
#include "results/summary/model_pairs.h"
#include "results/summary/summary_words.h"
#include "results/summary/value_rows.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/comparison/summary_route.h"
#include "web/http/json_reply.h"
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
#include "wire/results/item_marks.h"
#include "wire/results/merge_scores.h"
#include "wire/results/subset_score.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/runs/experiment.h"
#include "wire/runs/submitters.h"

namespace muster::web {
namespace {

using results::RunItems;
using results::TaskComparison;

struct CompareQuery {
  std::string a, b, task, only;
  std::optional<std::string> cursor;
  size_t size = 0;
  std::optional<Caller> caller;
  wire::JobViewer viewer;
  bool by_scorer = false;  // By muster's metric instead of the main one.
  VerdictChoice verdict;
};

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

// A run's task. Its marks hold the verdicts of the main metric.
struct ComparedRunTask : RunTask {
  std::optional<std::vector<double>> scorer_values;  // By document. They replace the marks.
  bool has_credit = false;  // Whether values other than 0 and 1 are shown and compared.
};

// The number of correct samples of a document that the task has.
int64_t right_samples(const ComparedRunTask& task, size_t document) {
  if (task.scorer_values) {
    return std::llround(std::clamp(task.scorer_values->at(document), 0.0, 1.0) *
                        static_cast<double>(task.outline.samples));
  }
  const auto samples = static_cast<size_t>(task.outline.samples);
  const std::string_view marks = std::string_view(task.marks).substr(document * samples, samples);
  return std::count_if(marks.begin(), marks.end(), [](char one) {
    return (wire::marks_of(one) & wire::item_mark::kRight) != 0;
  });
}

bool is_mostly_right(const ComparedRunTask& task, size_t document) {
  return 2 * right_samples(task, document) > task.outline.samples;
}

const char* who_is_right(bool in_a, bool in_b) {
  return in_a ? (in_b ? "both_right" : "only_a") : (in_b ? "only_b" : "both_wrong");
}

// ---- The items of a page.

struct Pair {
  ComparedRunTask a, b;
  std::vector<std::optional<size_t>> partners{};  // B's document for each of A's.
};

Pair paired_tasks(RunTask a, RunTask b, const TaskComparison& what, bool has_values,
                  bool has_credit) {
  Pair tasks{{std::move(a), std::nullopt, has_credit}, {std::move(b), std::nullopt, has_credit}};
  const auto documents = [](const RunTask& task) {
    return task.marks.size() / static_cast<size_t>(task.outline.samples);
  };
  const size_t in_a = documents(tasks.a), in_b = documents(tasks.b);
  tasks.partners.resize(in_a);
  if (has_values) {
    tasks.a.scorer_values.emplace(in_a);
    tasks.b.scorer_values.emplace(in_b);
  }
  for (size_t i = 0; std::cmp_less(i, what.common); ++i) {
    const results::DocumentPair pair = what.pair(i);
    if (pair.a >= in_a || pair.b >= in_b) continue;
    tasks.partners[pair.a] = pair.b;
    if (!has_values) continue;
    (*tasks.a.scorer_values)[pair.a] = what.values_a[i];
    (*tasks.b.scorer_values)[pair.b] = what.values_b[i];
  }
  return tasks;
}

// `from` and the result count A's items. A document is listed as its first item.
PickedItems pick(const CompareQuery& query, const Pair& tasks, int64_t from) {
  const auto in_a = static_cast<size_t>(tasks.a.outline.samples);
  const auto is_candidate = [&](size_t number) {
    const size_t document = number / in_a;
    const std::optional<size_t> partner = tasks.partners[document];
    if (number % in_a != 0 || !partner) return false;
    const bool by_a = is_mostly_right(tasks.a, document), by_b = is_mostly_right(tasks.b, *partner);
    if (query.only == "changed" && tasks.a.has_credit)
      return tasks.a.scorer_values->at(document) != tasks.b.scorer_values->at(*partner);
    if (query.only == "changed") return by_a != by_b;
    return query.only.empty() || query.only == who_is_right(by_a, by_b);
  };
  return pick_items({from, tasks.partners.size() * in_a, query.size}, is_candidate);
}

Json document_answer_json(const ComparedRunTask& task, const ItemView& first) {
  Json json = compare_answer_json(first);
  const auto document = static_cast<size_t>(first.number / first.samples);
  json["right"] = is_mostly_right(task, document);
  if (task.scorer_values) {
    const Json grade = grade_json(first, false);
    const Json& answer = get_or_null(grade, "answer");
    json["answer"] = answer == "" ? Json() : answer;
  }
  if (Json text = first.kind == eval::Kind::kGenerate ? compared_text_json(first) : Json();
      !text.is_null()) {
    text["right"] = task.scorer_values && first.result->has_grade()
                        ? first.result->grade().miss() == pb::MISS_NONE
                        : (first.result->marks() & wire::item_mark::kRight) != 0;
    json["text"] = std::move(text);
  }
  const double credit = task.has_credit ? task.scorer_values->at(document) : 0;
  if (credit != 0 && credit != 1) json["credit"] = finite(credit);
  if (first.samples == 1) return json;
  json["samples"] = {
      {"first", first.number}, {"count", first.samples}, {"right", right_samples(task, document)}};
  return json;
}

// As results_of(), with the verdicts that this comparison has computed.
Result<std::map<int64_t, KeptResult>> compared_results(io::Archive& archive, const RunItems& run,
                                                       const std::string& task,
                                                       const std::vector<int64_t>& numbers) {
  MUSTER_TRY(auto found, results_of(archive, run.row, task, numbers));
  const auto scores = std::ranges::find(run.scores, task, &pb::ItemScores::task);
  for (auto& [number, kept] : found) {
    if (scores != run.scores.end() && number < scores->items_size())
      wire::merge_scores(scores->items(static_cast<int>(number)), kept.result);
  }
  return found;
}

// It moves `picked.next` forward if the first items have very long prompts.
tl::expected<Json, Problem> items_json(const ApiSources& sources, const RunItems& a,
                                       const RunItems& b, Pair& tasks, PickedItems& picked) {
  const std::vector<int64_t>& numbers = picked.numbers;
  std::vector<int64_t> numbers_in_b;
  for (const int64_t number : numbers) {
    const size_t partner = *tasks.partners[static_cast<size_t>(number / tasks.a.outline.samples)];
    numbers_in_b.push_back(static_cast<int64_t>(partner) * tasks.b.outline.samples);
  }
  std::vector<int64_t> ascending_in_b = numbers_in_b;
  std::ranges::sort(ascending_in_b);
  MUSTER_ANSWER(const auto of_a, compared_results(sources.archive, a, tasks.a.name(), numbers));
  MUSTER_ANSWER(const auto of_b,
                compared_results(sources.archive, b, tasks.b.name(), ascending_in_b));
  Json items = Json::array();
  for (size_t i = 0; i < numbers.size(); ++i) {
    if (tasks.a.text.has_read_enough() || tasks.b.text.has_read_enough()) {
      picked.next = numbers[i];
      break;
    }
    MUSTER_ANSWER(const ItemView in_a, view_of(a.row, tasks.a, of_a, numbers[i]));
    MUSTER_ANSWER(const ItemView in_b, view_of(b.row, tasks.b, of_b, numbers_in_b[i]));
    if (in_a.result == nullptr || in_b.result == nullptr) continue;
    items.push_back({{"number", in_a.number / in_a.samples},
                     {"question", ""},
                     {"gold", gold_label(in_a)},
                     {"target", target_line(in_a)},
                     {"a", document_answer_json(tasks.a, in_a)},
                     {"b", document_answer_json(tasks.b, in_b)}});
    items.back().update(question_lines_json(in_a));
    if (in_b.number / in_b.samples != in_a.number / in_a.samples)
      items.back()["number_b"] = in_b.number / in_b.samples;
    if (!gold_label(in_a).is_null())
      items.back()["gold_text"] = in_a.question->options[in_a.row.right_choices.front()];
  }
  return items;
}

tl::expected<void, Problem> add_items(const ApiSources& sources, const CompareQuery& query,
                                      const RunItems& a, const RunItems& b,
                                      const TaskComparison& what, Json& json) {
  MUSTER_ANSWER(RunTask of_a, find_task(sources, a.row, what.task, query.caller));
  MUSTER_ANSWER(RunTask of_b, find_task(sources, b.row, what.task_of_b, query.caller));
  if (wire::items_per_document(of_a.outline.result) == 0 ||
      wire::items_per_document(of_b.outline.result) == 0)
    return {};
  const bool has_values = query.by_scorer && what.result.has_value();
  const bool has_credit = has_values && !what.has_samples;
  Pair tasks = paired_tasks(std::move(of_a), std::move(of_b), what, has_values, has_credit);
  MUSTER_ANSWER(const auto pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  const std::string list = "compare " + query.a + " " + query.b + " " + what.task + " " +
                           query.only + (query.by_scorer ? " by muster" : "");
  int64_t from = 0;
  if (query.cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *query.cursor, 0));
    from = place.get<int64_t>();
  }
  PickedItems picked = pick(query, tasks, from);
  MUSTER_ANSWER(json["items"], items_json(sources, a, b, tasks, picked));
  json["text_status"] = to_string(tasks.a.text.status());
  if (picked.next) json["next"] = cursors.make(list, *picked.next);
  return {};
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
  return nullptr;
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
  Parameters parameters(request, {"a", "b", "task", "by", "only", "limit", "cursor", "verdict"});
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
  // An upload's task shares nothing with a built-in one, whatever it is called.
  const wire::Route of_a = wire::route_of(a.row), of_b = wire::route_of(b.row);
  if (of_a.is_upload() != of_b.is_upload() && !a.row.is_imported() && !b.row.is_imported() &&
      (of_a.is_own_benchmark() || of_b.is_own_benchmark())) {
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
    const auto added = add_items(sources, query, a, b, *what, json);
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
