#include "cli/jobs/miss_advice.h"

#include <algorithm>

#include "base/printable.h"
#include "cli/local/local_run.h"
#include "cli/output/invocation.h"
#include "cli/output/marked_text.h"
#include "cli/output/shell_word.h"
#include "client/ended_run.h"
#include "client/gradings.h"
#include "eval/tasks/evaluate.h"
#include "wire/pages/item_requests.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/leading_metric.h"

namespace muster::cli {
namespace {

// A note needs one disagreement in 20 texts, so the first ones nearly always have an example.
constexpr int64_t kMaxSearchedTexts = 1000;
constexpr int kMaxSearchedTasks = 3;
constexpr size_t kQuotedBytes = 100;

std::string first_disagreement(wire::ItemCursor answers, const pb::TaskResult& task) {
  for (int64_t i = 0; i < std::min(task.items(), kMaxSearchedTexts); ++i) {
    const auto found = answers.at(static_cast<size_t>(i), 1);
    if (!found) return "";
    const pb::ItemResult& item = **found;
    const bool is_right = wire::is_right(item.grade());
    if (!item.has_grade() || item.grade().miss() == pb::MISS_NOT_GRADED ||
        item.responses().empty() || item.responses(0).text().empty() ||
        is_right == wire::is_right(item, wire::Lead::kLmEval))
      continue;
    const eval::Response response = wire::to_responses(item.responses()).front();
    const std::string text = eval::split_thinking(response).answer;
    return printable(task.task()) + ": for example, only " + wire::kScorerMetric +
           " counts this as " + (is_right ? "right" : "wrong") + ": " +
           marked_excerpt(text, item.grade(), kQuotedBytes);
  }
  return "";
}

std::string how_to_list_misses(const pb::JobRow& run, const JobOutput& output,
                               const std::string& flag) {
  // The job may have later runs, unless this command has just computed it.
  const std::string job = printable(run.job()) +
                          (runs_locally() ? "" : "." + std::to_string(run.run())) +
                          (output.is_local ? " --local" : invocation().pool_flags) + flag;
  const std::string viewer = output.is_local ? ", run 'muster view' or" : "";
  if (std::ranges::any_of(run.result().tasks(), wire::is_ungraded) && !output.log_samples) {
    const std::string start = "questions without targets get no score; to read the answers";
    if (!runs_are_kept()) return start + ", add -o DIR --log_samples";
    return start + viewer + ": muster results " + job + " -o answers --log_samples";
  }
  pb::TaskResult all;
  for (const pb::TaskResult& task : run.result().tasks()) wire::add_misses(task, all);
  const auto occurs = [&](pb::Miss miss) { return wire::count_of(miss, all) > 0; };
  if (std::ranges::none_of(wire::kMisses, occurs)) return "";
  const bool is_kept = runs_are_kept();
  return "to read the misses" + (is_kept ? viewer : "") +
         (is_kept || output.log_samples ? "" : ", add -o DIR --log_samples, and then run") +
         ": muster score " + (is_kept ? job : "SAMPLES_FILE") + " --show misses";
}

bool may_have_gradings(const pb::JobRow& run) {
  return std::ranges::any_of(run.result().tasks(), [](const pb::TaskResult& task) {
    return !task.misses().empty() || task.metrics().empty();
  });
}

}  // namespace

std::string settle_leading_grading(client::PoolClient& pool, const pb::JobRow& run, bool is_named) {
  if (!runs_are_kept() || !may_have_gradings(run)) return "";
  const auto lists = client::list_gradings(pool, {&run, 1});
  if (!lists) return "";
  const auto leading = std::ranges::find_if(lists->front(), &pb::Grading::leads);
  if (leading == lists->front().end()) return "";
  const std::string scorer = printable(leading->info().scorer());
  if (is_named && client::end_grading_lead(pool, run)) {
    return "the earlier grading " + scorer + " no longer leads job " + printable(run.job()) +
           "; --grading " + shell_word(scorer) + " still shows it";
  }
  return "the earlier grading " + scorer + " still leads job " + printable(run.job()) +
         ", so 'muster results', 'jobs' and 'compare' show its score; add " + "--grading " +
         wire::kDefaultGrading + " to them for this one";
}

std::string quoted_disagreement(client::PoolClient& pool, const pb::JobRow& run,
                                const std::vector<pb::ItemScores>& scores) {
  int searched = 0;
  for (const pb::TaskResult& task : run.result().tasks()) {
    if (wire::scorer_metric(task.metrics()) == nullptr ||
        std::ranges::count(task.notes(), pb::Note::SCORER, &pb::Note::kind) == 0)
      continue;
    if (wire::items_per_document(task) != std::max<int64_t>(task.repeats(), 1)) continue;
    const auto ended = client::EndedRun::open(pool, run);
    if (!ended || searched++ == kMaxSearchedTasks) break;
    const auto own = std::ranges::find(scores, task.task(), &pb::ItemScores::task);
    std::string line = first_disagreement(
        ended->answers(task.task(), own == scores.end() ? nullptr : &*own), task);
    if (!line.empty()) return line;
  }
  return "";
}

std::vector<std::string> grading_advice(client::PoolClient& pool, const pb::JobRow& run,
                                        const JobOutput& output) {
  const auto& tasks = run.result().tasks();
  if (!may_have_gradings(run)) return {};
  const auto lists = client::list_gradings(pool, {&run, 1});
  const auto graded = std::ranges::find_if(tasks, &pb::TaskResult::has_grading);
  const bool is_default = graded == tasks.end();
  // The flag with which `muster score` has the verdicts of this table.
  std::string flag = is_default ? "" : " --scorer SCORER", others;
  bool is_found = is_default;
  for (const pb::Grading& kept : lists&& runs_are_kept() ? lists->front() : wire::Gradings()) {
    const pb::GradingInfo &info = kept.info(), &shown = is_default
                                                            ? pb::GradingInfo::default_instance()
                                                            : graded->grading();
    const bool is_named_alike = info.scorer() == shown.scorer();
    if (!is_found && is_named_alike && (shown.id().empty() || shown.id() == info.id())) {
      is_found = true;
      flag = kept.leads() ? "" : " --grading " + shell_word(info.scorer());
      continue;
    }
    if (is_default && kept.leads()) flag = std::string(" --grading ") + wire::kDefaultGrading;
    others += (others.empty() ? "" : ", ") + (is_named_alike ? info.id() : info.scorer());
  }
  std::vector<std::string> lines{how_to_list_misses(run, output, flag)};
  if (lines.front().empty()) lines.clear();
  invocation().has_named_next_step |= !lines.empty();
  if (!others.empty())
    lines.push_back("other gradings, for 'muster results --grading': " + printable(others));
  return lines;
}

}  // namespace muster::cli
