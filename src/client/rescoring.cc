#include "client/rescoring.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "base/disk/spool.h"
#include "base/printable.h"
#include "client/gradings.h"
#include "client/job_pages.h"
#include "eval/answers/target_kind.h"
#include "host/judge/judging.h"
#include "host/scores/final_answers.h"
#include "host/scores/group_results.h"
#include "host/scores/own_calls.h"
#include "host/scores/problems.h"
#include "host/scores/sources.h"
#include "host/scores/task_grades.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"
#include "wire/results/judge_check.h"
#include "wire/results/notes.h"
#include "wire/results/partial_result.h"

namespace muster::client {
namespace {

pb::ItemScore stored_score(const pb::ItemResult& item) {
  pb::ItemScore score;
  *score.mutable_values() = item.values();
  *score.mutable_answers() = item.answers();
  score.set_is_right((item.marks() & wire::item_mark::kRight) != 0);
  score.set_continues_document(item.continues_document());
  if (item.has_grade()) *score.mutable_grade() = item.grade();
  if (item.has_calls()) score.set_calls(item.calls());
  return score;
}

bool may_have_texts(const pb::TaskResult& task) {
  const auto output = eval::to_output(task.output_type());
  return output == eval::Output::kGenerate || output == eval::Output::kUnscored ||
         (!output && task.metrics().empty());
}

bool has_scorer_metric(const pb::TaskResult& task) {
  return wire::scorer_metric(task.metrics()) != nullptr;
}

std::string scorer_name_of(const pb::Metric& metric) {
  return wire::split_metric_name(metric.name()).filter;
}

// The names of a task, or of a group with everything in it.
std::set<std::string> names_within(const std::string& name, const pb::JobResult& result) {
  std::set<std::string> names{name};
  for (const pb::GroupResult& group : result.groups()) {
    if (names.contains(group.group()))
      names.insert(group.children().begin(), group.children().end());
  }
  return names;
}

// Collects the graded tasks of one run into a grading.
class NewGrading {
 public:
  NewGrading(const pb::JobRow& row, const RunGrading& asked) : scored_{.row = row} {
    grading_.set_rubric(asked.rubric);
    grading_.set_leads(asked.leads);
  }

  void leave_out_texts() { is_whole_ = false; }

  Status add(const GradedTask& graded, pb::TaskResult result, pb::ItemScores scores) {
    const auto& info = graded.applied.info;
    if (!info && !failure_ && result.output_type() == eval::to_string(eval::Output::kGenerate)) {
      failure_ =
          graded.applied.failure
              .value_or(Error{Code::kUnsupported, "a scorer needs one generated text per item"})
              .in(result.task());
    }
    if (info && grading_.has_info() && info->version() != grading_.info().version())
      return fail(Code::kFailed, "the scorer changed while it graded the tasks");
    if (info) *grading_.mutable_info() = *result.mutable_grading() = *info;
    if (!scored_.row.has_result() || (info && scores.items_size() != result.items())) {
      leave_out_texts();
      return {};
    }
    if (info) scored_.item_scores.push_back(std::move(scores));
    const auto stored = std::ranges::find(*scored_.row.mutable_result()->mutable_tasks(),
                                          result.task(), &pb::TaskResult::task);
    *stored = std::move(result);
    return {};
  }

  Result<ScoredRun> finish(PoolClient& pool) {
    if (!grading_.has_info() && failure_) return fail(*failure_);
    if (!grading_.has_info()) return std::move(scored_);
    Status kept = fail(Code::kUnsupported, "it covers only some texts of job " + scored_.row.job());
    if (is_whole_) {
      host::add_group_grades(*scored_.row.mutable_result());
      *grading_.mutable_scores() = wire::graded_part(scored_.row.result());
      kept = keep_grading(pool, scored_.row, grading_, scored_.item_scores);
    }
    if (!kept) pool.on_news("this grading is not kept with the run: " + kept.error().message);
    return std::move(scored_);
  }

 private:
  ScoredRun scored_;
  pb::Grading grading_;
  std::optional<Error> failure_;  // Of the first task that the scorer does not suit.
  bool is_whole_ = true;
};

// `math` is as in host::Grading.
Result<pb::ItemScores> regrade_stored_answers(wire::ItemCursor answers, const eval::TaskData& task,
                                              std::optional<host::LmEvalSettings> math,
                                              pb::JobRow& run) {
  auto& tasks = *run.mutable_result()->mutable_tasks();
  const auto stored = std::ranges::find(tasks, task.task, &pb::TaskResult::task);
  if (stored == tasks.end() || !wire::rules_edition_of(*stored))
    return fail(Code::kNotFound, "the run has no score of " + task.task + " by rules");
  pb::TaskResult result = *stored;
  result.clear_grading();
  pb::ItemScores scores;
  const std::string scorer = scorer_name_of(*wire::scorer_metric(stored->metrics()));
  host::Grading grading{.scorer = eval::answers::to_scorer(scorer)};
  grading.math = std::move(math);
  // Unless it was asked for, chrF came with sentences, which the current rules may read as lists.
  if (scorer == "contains" && wire::overlap_metric(stored->metrics()) != nullptr &&
      (stored->target_kind() != pb::TARGET_KIND_SENTENCES || run.request().scorer() == "chrf"))
    grading.scorer = eval::answers::Scorer::kChrf;
  if (!grading.scorer) {
    if (!scorer.starts_with(wire::kRulesAndJudge))
      return fail(Code::kUnsupported, "this release lacks the scorer " + printable(scorer));
    grading.scorer = eval::answers::to_scorer(run.request().scorer());
    grading.has_rules_first = true;
    // `scores` still has the stored grades when this is called.
    grading.judge = [&](const host::ResponseSet&, std::span<const host::Sample> samples,
                        const host::GradedSet* by_rules) {
      return host::grade_by_stored_verdicts(*stored, scores, samples, *by_rules);
    };
  }
  MUSTER_TRY(const GradedTask graded,
             grade_stored_task(std::move(answers), task, run, grading, result, scores));
  if (graded.applied.failure) return fail(*graded.applied.failure);
  if (!graded.applied.info || scores.items_size() != stored->items())
    return fail(Code::kUnsupported, "some items have no generated text");
  if (stored->has_grading()) *result.mutable_grading() = stored->grading();
  *stored = std::move(result);
  host::add_group_grades(*run.mutable_result());
  return scores;
}

}  // namespace

Result<host::Grading> parse_scorer(const std::string& text) {
  host::Grading grading{.scorer = eval::answers::to_scorer(text)};
  const size_t colon = text.rfind(':');
  if (colon != std::string::npos && text.substr(0, colon).ends_with(".py") &&
      colon + 1 < text.size()) {
    grading.function = expanded(text.substr(0, colon)).string() + text.substr(colon);
  } else if (!text.empty() && !grading.scorer) {
    return fail(
        Code::kInvalidArgument,
        std::string("--scorer must be ") + eval::answers::kScorerList +
            ", judge:MODEL, rules+judge:MODEL, or your own function as FILE.py:NAME, not '" +
            printable(text) + "'");
  }
  return grading;
}

Status check_targets_fit(const host::Grading& grading, const std::vector<eval::TaskData>& tasks) {
  for (const eval::TaskData& task : tasks) {
    if (!grading.scorer || task.scoring.output != eval::Output::kGenerate) continue;
    host::ResponseSet set;
    for (const eval::Item& item : task.items) {
      set.problems.push_back({.targets = host::problem_of(item).targets});
      set.numbers.push_back(item.doc_id);
    }
    if (const Status fit = host::check_targets(*grading.scorer, set); !fit)
      return fail(fit.error().in(task.task));
  }
  return {};
}

Result<std::vector<roles::Responses>> read_settled(wire::ItemCursor answers,
                                                   const eval::TaskData& task,
                                                   pb::ItemScores* scores) {
  std::vector<roles::Responses> settled;
  roles::TextStore texts;
  for (size_t number = 0; number < task.items.size(); ++number) {
    const size_t requests = task.items.read(number, eval::Detail::kScoring).requests.size();
    MUSTER_TRY(const pb::ItemResult* item, answers.at(number, requests));
    texts.store(settled.emplace_back(item->responses().begin(), item->responses().end()));
    MUSTER_TRY_STATUS(move_to_spool(texts.take_batch()));
    if (scores != nullptr) *scores->add_items() = stored_score(*item);
  }
  return settled;
}

Result<GradedTask> grade_stored_task(wire::ItemCursor answers, const eval::TaskData& task,
                                     const pb::JobRow& run, const host::Grading& grading,
                                     pb::TaskResult& result, pb::ItemScores& scores) {
  GradedTask graded;
  if (!may_have_texts(result)) return graded;
  scores.set_task(task.task);
  MUSTER_TRY(const auto settled,
             read_settled(std::move(answers), task, scores.items().empty() ? &scores : nullptr));
  const host::AnsweredPart part(task, settled);
  MUSTER_TRY(host::AnsweredTask answered, host::final_answers(part, settled, run));
  if (!answered.has_only_texts() || std::cmp_not_equal(scores.items_size(), settled.size()))
    return graded;
  const eval::TaskData& answered_task = *answered.data;
  if (answered.kind == pb::TARGET_KIND_UNSPECIFIED) answered.kind = result.target_kind();
  // A result does not store the kind "other".
  const std::optional<uint32_t> edition = wire::rules_edition_of(result);
  if (answered.kind == pb::TARGET_KIND_UNSPECIFIED && edition == wire::kRulesEdition)
    answered.kind = pb::TARGET_KIND_OTHER;
  const bool has_stored_kind = answered.kind != pb::TARGET_KIND_UNSPECIFIED;
  for (const size_t index : part.indices())
    answered.calls.push_back(scores.items(static_cast<int>(index)).calls());
  // A task that was never scored has no stored calls.
  if (grading.compares_calls())
    MUSTER_TRY_STATUS(host::add_own_calls(part, settled, grading.math, answered));
  host::ResponseSet set = host::response_set_of(std::move(answered));
  if (edition && has_stored_kind) set.kind = revised_kind(set.kind, *edition, set.problems);
  const auto has_ending = [](const roles::Responses& one) {
    return !one.empty() && one.front().ending() != pb::ENDING_UNSPECIFIED;
  };
  if (std::ranges::none_of(settled, has_ending))
    set.unrecorded_limit =
        task.items.read(0, eval::Detail::kScoring).requests.front().generation.max_tokens;
  if (grading.judge) set.sources = host::sources_of(answered_task);
  set.images = grading.images;
  std::vector<std::string> notes;
  if (part.has_failures()) {
    const auto all = std::exchange(*scores.mutable_items(), {});
    for (const size_t index : part.indices()) *scores.add_items() = all[static_cast<int>(index)];
    notes.push_back(std::to_string(all.size() - scores.items_size()) + " of " +
                    std::to_string(all.size()) +
                    " texts are left out, because their documents lack an answer");
  }
  if (result.has_grading()) {
    for (const pb::Note& note : result.notes()) {
      if (note.kind() == pb::Note::SCORER) graded.applied.notes.push_back(note.text());
    }
  } else {
    MUSTER_TRY(graded.applied, host::grade_task(task, set, grading, result, scores));
  }
  notes.insert(notes.end(), graded.applied.notes.begin(), graded.applied.notes.end());
  std::vector<size_t> first_texts;
  for (size_t i = 0; i < set.texts.size(); ++i) {
    if (set.sample(i) == 0) first_texts.push_back(i);
  }
  graded.responses = scored_responses(std::move(set), result, scores);
  graded.responses.items = answered_task.items.select(std::move(first_texts));
  graded.responses.notes.insert(graded.responses.notes.begin(), notes.begin(), notes.end());
  return graded;
}

Result<ScoredRun> grade_run(PoolClient& pool, const pb::JobRow& row, const RunGrading& asked) {
  host::Grading grading = asked.grading;
  if (grading.lacks_scorer()) grading.scorer = eval::answers::to_scorer(row.request().scorer());
  MUSTER_TRY(const EndedRun run, EndedRun::open(pool, row));
  if (asked.shows_images) {
    MUSTER_TRY(grading.images, read_run_images(pool, row));
  }
  const std::set<std::string> selected = names_within(asked.only, wire::scores_of(row));
  NewGrading collected(row, asked);
  for (const pb::TaskResult& stored : run.tasks()) {
    if (!may_have_texts(stored)) continue;
    if (!asked.only.empty() && !selected.contains(stored.task())) {
      collected.leave_out_texts();
      continue;
    }
    MUSTER_TRY(const eval::TaskData task, read_run_task(pool, row, stored));
    pb::TaskResult result = wire::with_item_metrics(stored);
    pb::ItemScores scores;
    MUSTER_TRY(const GradedTask graded,
               grade_stored_task(run.answers(task.task), task, row, grading, result, scores));
    if (asked.on_task) MUSTER_TRY_STATUS(asked.on_task(graded));
    if (!asked.grading.is_automatic())
      MUSTER_TRY_STATUS(collected.add(graded, std::move(result), std::move(scores)));
  }
  return collected.finish(pool);
}

Result<pb::ItemScores> regrade_by_current_rules(wire::ItemCursor answers,
                                                const eval::TaskData& task, pb::JobRow& run) {
  return regrade_stored_answers(std::move(answers), task, std::nullopt, run);
}

Result<pb::ItemScores> regrade_without_python(wire::ItemCursor answers, const eval::TaskData& task,
                                              pb::JobRow& run) {
  return regrade_stored_answers(std::move(answers), task, host::LmEvalSettings(), run);
}

bool lacks_requested_math(const pb::JobRow& row) {
  return eval::answers::to_scorer(row.request().scorer()) == eval::answers::Scorer::kMath &&
         std::ranges::none_of(row.result().tasks(), has_scorer_metric);
}

}  // namespace muster::client
