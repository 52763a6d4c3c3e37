#include "web/comparison/compared_items.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "results/comparison/answer_pairs.h"
#include "web/api/find_run.h"
#include "web/items/item_search.h"
#include "web/json/grade_json.h"
#include "web/json/item_json.h"
#include "web/request/cursors.h"
#include "wire/results/document_count.h"
#include "wire/results/item_marks.h"
#include "wire/results/merge_scores.h"

namespace muster::web {
namespace {

using results::RunItems;
using results::TaskComparison;

// A run's task. Its marks hold the verdicts of the main metric.
struct ComparedRunTask : RunTask {
  std::optional<std::vector<double>> scorer_values;  // By document. They replace the marks.
  bool has_credit = false;  // Whether values other than 0 and 1 are shown and compared.
  bool has_shares = true;   // As results::has_shares().
  GroupScores group{};      // Of the query's group, if it has one.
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

struct Pair {
  ComparedRunTask a, b;
  std::vector<std::optional<size_t>> partners{};  // B's document for each of A's.
};

Pair paired_tasks(RunTask a, RunTask b, const TaskComparison& what, bool has_values,
                  bool has_credit) {
  const bool has_shares = results::has_shares(what);
  Pair tasks{{std::move(a), std::nullopt, has_credit, has_shares},
             {std::move(b), std::nullopt, has_credit, has_shares}};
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

// Whether the filter `only` lists this document of A.
bool is_listed_pair(const std::string& only, const Pair& tasks, size_t document) {
  const std::optional<size_t> partner = tasks.partners[document];
  if (!partner || only.empty()) return partner.has_value();
  if (tasks.a.group.are_own) {
    const auto of_a = tasks.a.group.of(document), of_b = tasks.b.group.of(*partner);
    return only == "changed" ? of_a < of_b || of_a > of_b
                             : only == who_is_right(of_a == 1, of_b == 1);
  }
  if (only == "changed" && tasks.a.has_credit)
    return tasks.a.scorer_values->at(document) != tasks.b.scorer_values->at(*partner);
  if (only == "changed") {
    return right_samples(tasks.a, document) * tasks.b.outline.samples !=
           right_samples(tasks.b, *partner) * tasks.a.outline.samples;
  }
  return only ==
         who_is_right(is_mostly_right(tasks.a, document), is_mostly_right(tasks.b, *partner));
}

// `from` and the result count A's items. A document is listed as its first item.
PickedItems pick(const CompareQuery& query, const Pair& tasks, int64_t from) {
  const auto in_a = static_cast<size_t>(tasks.a.outline.samples);
  return pick_items({from, tasks.partners.size() * in_a, query.size}, [&](size_t number) {
    return number % in_a == 0 && is_listed_pair(query.only, tasks, number / in_a);
  });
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
  if (task.has_credit) add_credit(task.scorer_values->at(document), task.has_shares, json);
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

// The documents whose prompt or answer has the phrase.
tl::expected<std::set<size_t>, Problem> documents_with(io::Archive& archive, const RunItems& run,
                                                       RunTask& task, const std::string& phrase) {
  constexpr size_t kMaxSearchedBytes = size_t{64} << 20U;
  const size_t count = task.marks.size();
  const ItemSearch search{.task = task.name(),
                          .phrase = phrase,
                          .misses = {},
                          .is_candidate = [](size_t) { return true; },
                          .from = 0,
                          .end = count,
                          .most = count,
                          .max_bytes = kMaxSearchedBytes};
  MUSTER_ANSWER(const FoundItems found, search_items(archive, run.row, task.text, search));
  if (found.end < count) {
    return problem(ProblemKind::kConflict,
                   "This task is too large to search here. Search on the page of each run.");
  }
  std::set<size_t> documents;
  for (const size_t number : found.numbers)
    documents.insert(number / static_cast<size_t>(task.outline.samples));
  return documents;
}

// Drops the pairs outside the query's group and search. A field or a tool brings its own scores.
tl::expected<void, Problem> narrow_pairs(io::Archive& archive, const CompareQuery& query,
                                         const RunItems& a, const RunItems& b, Pair& tasks) {
  if (!query.group && query.phrase.empty()) return {};
  if (tasks.a.text.status() != TextStatus::kShown || tasks.b.text.status() != TextStatus::kShown)
    return problem(ProblemKind::kForbidden, "A group or a search needs the texts of both runs.");
  const auto keep = [&](const auto& is_kept) {
    for (size_t i = 0; i < tasks.partners.size(); ++i) {
      if (tasks.partners[i] && !is_kept(i, *tasks.partners[i])) tasks.partners[i].reset();
    }
  };
  if (query.group) {
    const wire::Lead lead = query.verdict.lead;
    MUSTER_ANSWER(tasks.a.group, read_group_scores(archive, a, tasks.a.name(), lead, *query.group));
    if (tasks.a.group.are_own) {
      MUSTER_ANSWER(tasks.b.group,
                    read_group_scores(archive, b, tasks.b.name(), lead, *query.group));
    }
    keep([&](size_t in_a, size_t in_b) {
      return tasks.a.group.of(in_a) && (!tasks.a.group.are_own || tasks.b.group.of(in_b));
    });
  }
  if (query.phrase.empty()) return {};
  MUSTER_ANSWER(const auto of_a, documents_with(archive, a, tasks.a, query.phrase));
  MUSTER_ANSWER(const auto of_b, documents_with(archive, b, tasks.b, query.phrase));
  keep([&](size_t in_a, size_t in_b) { return of_a.contains(in_a) || of_b.contains(in_b); });
  return {};
}

}  // namespace

tl::expected<void, Problem> add_compared_items(const ApiSources& sources, const CompareQuery& query,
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
  MUSTER_ANSWER_DONE(narrow_pairs(sources.archive, query, a, b, tasks));
  int64_t matching = 0;
  for (size_t i = 0; i < tasks.partners.size(); ++i)
    matching += is_listed_pair(query.only, tasks, i) ? 1 : 0;
  json["matching"] = matching;
  MUSTER_ANSWER(const auto pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  const std::string list = "compare " + query.a + " " + query.b + " " + what.task + " " +
                           query.only + (query.by_scorer ? " by muster" : "") +
                           (query.group ? "\n" + query.group->text() : "") +
                           (query.phrase.empty() ? "" : "\n" + query.phrase);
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

}  // namespace muster::web
