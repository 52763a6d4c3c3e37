#include "web/api/run_task.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/digest.h"
#include "eval/item.h"
#include "web/items/stored_grades.h"
#include "wire/model/hidden_paths.h"
#include "wire/results/item_marks.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::web {
namespace {

const pb::TaskMarks* marks_for(const std::vector<pb::TaskMarks>& kept, const std::string& task) {
  const auto found = std::find_if(kept.begin(), kept.end(),
                                  [&](const pb::TaskMarks& marks) { return marks.task() == task; });
  return found == kept.end() ? nullptr : &*found;
}

// The stored marks of an open run lag behind its items.
std::string marks_of_all_items(const pb::JobRow& run, const TaskOutline& task,
                               const pb::TaskMarks& kept) {
  std::string marks = kept.marks();
  if (wire::route_of(run.request()).takes_appends() && std::ssize(marks) < task.items)
    marks.resize(static_cast<size_t>(task.items), wire::kOpenItem);
  return marks;
}

// The kind of an item whose question is not known.
eval::Kind kind_without_text(const pb::JobRow& run, const eval::Scoring& scoring,
                             const pb::ItemResult* result) {
  if (output_type(scoring) == eval::Output::kRolling) return eval::Kind::kRolling;
  if (output_type(scoring) == eval::Output::kGenerate) return eval::Kind::kGenerate;
  if (output_type(scoring) != eval::Output::kUnscored) return eval::Kind::kLoglikelihood;
  const bool has_tokens = result != nullptr && result->responses_size() == 1 &&
                          result->responses(0).token_ids_size() > 0;
  if (has_tokens) return eval::Kind::kGenerate;
  const auto& kinds = run.request().kinds();
  const bool is_one_kind = kinds.size() == 1 && pb::RequestKind_IsValid(kinds[0]);
  return is_one_kind ? static_cast<eval::Kind>(kinds[0]) : eval::Kind::kLoglikelihood;
}

// As far as each subject's items follow one another.
std::vector<TaskItems::Subject> subjects_of(const TaskText& text, size_t items) {
  std::vector<TaskItems::Subject> subjects;
  std::set<std::string> names;
  for (size_t i = 0; i < items; ++i) {
    const std::string name = text.subject_at(i);
    if (subjects.empty() || subjects.back().name != name) {
      if (!names.insert(name).second) return {{"", 0, static_cast<int64_t>(items)}};
      subjects.push_back({name, static_cast<int64_t>(i), 0});
    }
    ++subjects.back().count;
  }
  return subjects;
}

// The task of an item that is known by its index within the job, and its number there. None: this
// program does not know how many items a task before it has.
std::optional<std::pair<std::string, int64_t>> place_of(const std::vector<TaskOutline>& tasks,
                                                        int64_t index) {
  for (const TaskOutline& task : tasks) {
    if (task.items == 0) return std::nullopt;
    if (index < task.items) return std::pair(task.task, index);
    index -= task.items;
  }
  return std::nullopt;
}

}  // namespace

Result<std::optional<RunTask>> find_run_task(io::Archive& archive, const pb::JobRow& run,
                                             const std::string& task, wire::TextAccess access) {
  MUSTER_TRY(auto outlines, read_outlines(archive, run, task));
  const auto outline = std::find_if(outlines.begin(), outlines.end(),
                                    [&](const TaskOutline& one) { return one.task == task; });
  if (outline == outlines.end()) return std::optional<RunTask>();
  MUSTER_TRY(const auto all_marks, archive.marks(run.job(), run.run()));
  const pb::TaskMarks* kept = marks_for(all_marks, task);
  RunTask out{.outline = std::move(*outline), .is_kept = kept != nullptr, .text = TaskText()};
  if (kept != nullptr) {
    out.digest = kept->task_digest();
    out.marks = marks_of_all_items(run, out.outline, *kept);
  } else {
    constexpr int64_t kMaxOpenItems = 1'000'000;  // A manifest may claim more than a job can have.
    const int64_t items = std::clamp<int64_t>(out.outline.items, 0, kMaxOpenItems);
    out.marks.assign(static_cast<size_t>(items), wire::kOpenItem);
  }
  const bool is_private = !wire::may_read(access, out.outline.is_gated);
  out.text =
      is_private ? TaskText(TextStatus::kPrivate) : TaskText(archive, run, out.outline, kept);
  return std::optional(std::move(out));
}

Result<std::vector<TaskItems>> task_items(io::Archive& archive, const pb::JobRow& run) {
  MUSTER_TRY(auto outlines, read_outlines(archive, run));
  MUSTER_TRY(const auto all_marks, archive.marks(run.job(), run.run()));
  std::vector<TaskItems> all;
  for (TaskOutline& outline : outlines) {
    TaskItems& task = all.emplace_back(TaskItems{.outline = std::move(outline)});
    const pb::TaskMarks* kept = marks_for(all_marks, task.outline.task);
    if (kept == nullptr) continue;
    task.digest = to_hex(kept->task_digest());
    task.marks = marks_of_all_items(run, task.outline, *kept);
    task.subjects = subjects_of(TaskText(archive, run, task.outline, kept), task.marks.size());
    if (task.outline.items == 0) task.outline.items = static_cast<int64_t>(task.marks.size());
  }
  return all;
}

Result<std::map<int64_t, KeptResult>> results_of(io::Archive& archive, const pb::JobRow& run,
                                                 const std::string& task,
                                                 const std::vector<int64_t>& numbers) {
  std::map<int64_t, KeptResult> results;
  const StoredGrades grades(archive, run, task);
  for (size_t at = 0; at < numbers.size();) {
    const int64_t from = numbers[at], span = static_cast<int64_t>(numbers.size() - at);
    const bool follow_one_another = numbers.back() - from + 1 == span;
    const int64_t to = follow_one_another ? from + span : from + 1;
    MUSTER_TRY(auto chunks, archive.items(run.job(), run.run(), task, static_cast<uint32_t>(from),
                                          static_cast<uint32_t>(to)));
    const size_t before = at;
    for (io::KeptChunk& kept : chunks) {
      MUSTER_TRY_STATUS(grades.apply_to(kept.chunk));
      const int64_t first = kept.chunk.first(), end = first + kept.chunk.results_size();
      for (; at < numbers.size() && numbers[at] < end; ++at) {
        auto& result = *kept.chunk.mutable_results(static_cast<int>(numbers[at] - first));
        if (!wire::is_settled(result.marks()) && !wire::is_failed(result.marks())) continue;
        const int64_t at_ms = result.at_ms() > 0 ? result.at_ms() : kept.at_ms;
        results[numbers[at]] = {std::move(result), at_ms};
      }
    }
    if (at == before) break;  // Its marks say that it is there: the database lacks it.
  }
  return results;
}

Result<ItemView> view_of(const pb::JobRow& run, RunTask& task,
                         const std::map<int64_t, KeptResult>& results, int64_t number) {
  ItemView view{.number = number,
                .scoring = &task.outline.scoring,
                .wanted = run.request().redundancy(),
                .task = &task.outline.result,
                .samples = task.outline.samples};
  MUSTER_TRY(const results::QuestionFrame frame, task.text.frame());
  MUSTER_TRY(view.question, task.text.at(static_cast<size_t>(number)));
  view.text = task.text.status();
  const auto found = results.find(number);
  if (found != results.end() && wire::is_failed(found->second.result.marks())) {
    // An engine's error may quote the prompt.
    view.failure = view.text == TextStatus::kPrivate
                       ? "The cause is hidden, like the item's text."
                       : wire::without_paths(found->second.result.failure(), run.model());
  } else if (found != results.end()) {
    view.result = &found->second.result;
    view.settled_at_ms = found->second.at_ms;
    // A coordinator said what was asked, and what was answered: the two may not fit.
    const auto answers = static_cast<size_t>(view.result->responses_size());
    if (view.question && view.question->choices.size() != answers) view.question = nullptr;
  }
  if (!view.question && view.text == TextStatus::kShown) view.text = TextStatus::kOtherRelease;
  view.kind =
      view.question ? view.question->kind : kind_without_text(run, *view.scoring, view.result);
  view.row = answer_row_of(view);
  if (view.question) view.row.listed = results::ListedQuestion(view.question->item, frame);
  return view;
}

Json run_task_json(const pb::JobRow& run, const RunTask& task) {
  return {{"job", run.job()},
          {"run", run.run()},
          {"model", model_json(run.model())},
          {"task", task.name()},
          {"uploaded", wire::route_of(run).is_upload()},
          {"items", task.marks.size()}};
}

Result<Json> settled_item(io::Archive& archive, const pb::JobRow& run, const std::string& task,
                          int64_t number) {
  MUSTER_TRY(auto found, find_run_task(archive, run, task,
                                       wire::text_access(wire::JobViewer::visitor(), run, {})));
  if (!found || found->text.status() != TextStatus::kShown) return Json();
  if (found->outline.scoring.external) return Json();  // Its items are scored only at the end.
  MUSTER_TRY(const auto results, results_of(archive, run, task, {number}));
  MUSTER_TRY(const ItemView item, view_of(run, *found, results, number));
  const Json shown = item.result != nullptr ? settled_item_json(item) : Json();
  if (shown.is_null()) return Json();
  Json json = run_task_json(run, *found);
  json.update(shown);
  return json;
}

Result<Json> charge_json(io::Archive& archive, const pb::Charge& charge,
                         const wire::JobViewer& viewer) {
  MUSTER_TRY(const auto run, archive.run(charge.job(), charge.run()));
  if (!run || !wire::may_see(viewer, *run)) return Json();
  MUSTER_TRY(const auto outlines, read_outlines(archive, *run));
  const auto place = place_of(outlines, charge.item());
  if (!place) return Json();
  const auto& [task, number] = *place;
  MUSTER_TRY(const auto results, results_of(archive, *run, task, {number}));
  if (results.empty()) return Json();
  return Json{{"job", charge.job()},
              {"run", charge.run()},
              {"task", task},
              {"number", number},
              {"machine", charge.machine()},
              {"difference", charge.difference()},
              {"agreed", charge.agreed()},
              {"at_ms", results.begin()->second.at_ms}};
}

PickedItems pick_items(const ItemRange& range,
                       const std::function<bool(size_t number)>& is_candidate) {
  PickedItems picked;
  for (auto number = static_cast<size_t>(range.from); number < range.end; ++number) {
    if (!is_candidate(number)) continue;
    if (picked.numbers.size() == range.most) {
      picked.next = static_cast<int64_t>(number);
      break;
    }
    picked.numbers.push_back(static_cast<int64_t>(number));
  }
  return picked;
}

}  // namespace muster::web
