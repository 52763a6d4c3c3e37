// Which of two runs is better, by the items that both answered.
#include <algorithm>
#include <cstdio>
#include <functional>
#include <optional>
#include <set>

#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/server_address.h"
#include "cli/flags/verdict_flags.h"
#include "cli/jobs/named_runs.h"
#include "cli/jobs/pool_comparison.h"
#include "cli/jobs/run_lookup.h"
#include "cli/local/kept_runs.h"
#include "cli/output/answer_pair_text.h"
#include "client/ended_run.h"
#include "client/gradings.h"
#include "client/job_pages.h"
#include "client/pool_client.h"
#include "results/answer_pairs.h"
#include "results/finished_tasks.h"
#include "results/results_file.h"
#include "results/run_comparison.h"
#include "wire/job_state.h"
#include "wire/model/model_label.h"
#include "wire/results/grades.h"
#include "wire/runs/unfinished_run.h"

namespace muster::cli {
namespace {

using results::RunItems;
using results::TaskComparison;

struct CompareOptions {
  ServerAddress server;
  std::string a, b, task, metric, grading, show;
  std::optional<wire::Lead> verdict;
  bool json = false;

  // Programs that read plain --json expect lm-eval's metric and the job's own muster_acc.
  [[nodiscard]] bool is_plain_json() const {
    return json && !verdict && grading.empty() && show.empty();
  }
  [[nodiscard]] wire::Lead lead() const {
    return verdict.value_or(is_plain_json() ? wire::Lead::kLmEval : wire::Lead::kScorer);
  }
};

std::string name_of(const RunItems& run) {
  return run.row.job() + "." + std::to_string(run.row.run());
}

std::string listed_tasks(const RunItems& run) {
  std::string names;
  for (const pb::TaskResult& task : run.row.result().tasks())
    names.append(names.empty() ? "" : ",").append(task.task());
  return names.empty() ? "none" : printable(names, 200);
}

bool is_incomplete(const RunItems& run) { return run.row.state() != pb::JOB_STATE_DONE; }

Result<RunItems> stored_run(pb::ItemsReply reply) {
  RunItems run{.row = std::move(*reply.mutable_row()), .tasks = {}};
  run.tasks = {reply.tasks().begin(), reply.tasks().end()};
  results::keep_finished_tasks(run);
  if (!run.tasks.empty() || is_incomplete(run)) return run;
  return fail(Code::kNotFound, "run " + name_of(run) +
                                   " has no per-item results, because an earlier release of muster "
                                   "ran it; repeat it with 'muster run --force'");
}

// Programs take the exit code 0 for a comparison of two whole runs.
Status check_is_complete(const RunItems& run) {
  if (!is_incomplete(run)) return {};
  const std::string& reason = run.row.reason();
  return fail(Code::kFailed, "run " + name_of(run) +
                                 (run.row.result().tasks().empty()
                                      ? " has no finished task to compare"
                                      : " can be compared only on its finished tasks") +
                                 "; its state is " + std::string(wire::state_word(run.row)) +
                                 (reason.empty() ? "" : ": " + reason));
}

// What one argument stands for: a run, or the finished runs of a model.
struct ComparedSide {
  std::string text;
  std::optional<RunItems> run;
  std::vector<pb::JobRow> candidates;  // At least one.
};

// A job's id or name takes precedence over a model of the same name.
Result<ComparedSide> find_side(client::PoolClient& pool, const std::string& text) {
  std::optional<Error> as_job;
  MUSTER_TRY(const std::string job, resolve_job(pool, text));
  if (may_be_job_id(job)) {
    auto reply = parse_run_name(job).and_then(
        [&](const RunName& name) { return pool.items(name.job, name.run); });
    if (reply) {
      MUSTER_TRY(const RunItems run, stored_run(std::move(*reply)));
      return ComparedSide{text, run, {run.row}};
    }
    as_job = reply.error();
    const bool is_no_job = as_job->code == Code::kNotFound || !parse_run_name(job);
    if (!is_no_job) return fail(*as_job);
  }
  MUSTER_TRY(const auto jobs, pool.list());
  auto rows = find_model_runs(jobs, text);
  if (!rows) return fail(as_job && rows.error().code == Code::kNotFound ? *as_job : rows.error());
  for (pb::JobRow& row : *rows) {
    if (!row.has_abridged()) continue;
    MUSTER_TRY(const auto whole, pool.items(row.job(), row.run()));
    row = whole.row();
  }
  return ComparedSide{text, std::nullopt, std::move(*rows)};
}

Result<RunItems> fetch(client::PoolClient& pool, const ComparedSide& side, const pb::JobRow& row) {
  if (side.run) return *side.run;
  const std::string why = side.candidates.size() == 1
                              ? "its latest finished job"
                              : "which of its " + std::to_string(side.candidates.size()) +
                                    " finished jobs has most in common with the other run";
  std::fprintf(stderr, "muster: for '%s', using job %s, %s\n",
               printable(side.text, kMostModelBytes).c_str(), printable(row.job()).c_str(),
               why.c_str());
  return pool.items(row.job(), row.run()).and_then(stored_run);
}

bool has_metric(const RunItems& run, const std::string& metric) {
  return std::ranges::any_of(run.row.result().tasks(), [&](const pb::TaskResult& task) {
    return results::named_metric(task.metrics(), metric) != nullptr;
  });
}

Status check_metric(const RunItems& run, const std::string& metric) {
  if (metric.empty() || has_metric(run, metric)) return {};
  std::set<std::string> names;
  for (const pb::TaskResult& task : run.row.result().tasks()) {
    for (const pb::Metric& one : task.metrics()) names.insert(one.name());
  }
  std::string known;
  for (const std::string& name : names) known.append(" ").append(name);
  return fail(Code::kUnsupported, "run " + name_of(run) + " has no metric '" + metric +
                                      "'; its metrics are:" + (known.empty() ? " none" : known));
}

Json side_json(const RunItems& run) {
  Json json{
      {"job", run.row.job()},
      {"run", run.row.run()},
      {"model", run.row.model().name()},
      {"typed_name", wire::public_model_name(run.row.model())},
      {"revision", run.row.model().path().empty() ? results::typed_names(run.row).revision : ""},
      {"commit", run.row.model().commit()}};
  if (is_incomplete(run)) json["incomplete"] = true;
  return json;
}

Json result_json(const TaskComparison& one) {
  Json json{{"task", one.task},       {"same_items", one.same_items},
            {"items_a", one.items_a}, {"items_b", one.items_b},
            {"common", one.common},   {"sentence", results::sentence_of(one)}};
  json["metric"] = one.metric;
  json["is_group"] = one.is_group;
  json["prompts_differ"] = one.prompts_differ;
  json["settings_difference"] = one.settings_difference;
  json["reported"] = one.reported;
  if (one.changed_texts) json["changed_texts"] = *one.changed_texts;
  if (!one.result) return json;
  json["by_loglikelihood"] = one.by_loglikelihood;
  const eval::Comparison& result = *one.result;
  json["difference"] = result.difference;
  json["low"] = result.interval ? Json(result.interval->low) : Json(nullptr);
  json["high"] = result.interval ? Json(result.interval->high) : Json(nullptr);
  json["p"] = result.p_value;
  json["p_adjusted"] = one.p_adjusted;
  json["test"] = result.test == eval::PairedTest::kMcNemar ? "mcnemar" : "bootstrap";
  if (result.counts) {
    json["counts"] = {{"both_right", result.counts->both_right},
                      {"only_a", result.counts->only_a},
                      {"only_b", result.counts->only_b},
                      {"both_wrong", result.counts->both_wrong}};
  }
  return json;
}

void print_side(const char* letter, const RunItems& run) {
  std::printf("%s: %s, job %s run %u", letter,
              printable(wire::model_label(run.row.model()), kMostModelBytes).c_str(),
              printable(run.row.job()).c_str(), run.row.run());
  if (is_incomplete(run)) {
    std::printf(" (incomplete: %d of %d tasks finished)", run.row.result().tasks_size(),
                run.row.request().tasks_size());
  }
  std::printf("\n");
}

void print_result(const TaskComparison& one, bool are_many, const char* label = "") {
  std::printf("\n%s%s: %s\n", printable(one.task).c_str(), label,
              printable(results::sentence_of(one)).c_str());
  if (!one.settings_difference.empty()) std::printf("  %s\n", one.settings_difference.c_str());
  if (one.reported) std::printf("  This uses reported scores, which the pool has not checked.\n");
  if (!one.result) return;
  const eval::Comparison& result = *one.result;
  std::printf("  B - A %+.4f", result.difference);
  if (one.by_loglikelihood) std::printf(" nats of log-likelihood per item");
  if (result.interval) {
    std::printf(", 95%% confidence interval %+.4f to %+.4f", result.interval->low,
                result.interval->high);
  }
  if (result.counts) {
    std::printf("; both right %lld, only A %lld, only B %lld, both wrong %lld",
                static_cast<long long>(result.counts->both_right),
                static_cast<long long>(result.counts->only_a),
                static_cast<long long>(result.counts->only_b),
                static_cast<long long>(result.counts->both_wrong));
  }
  if (are_many) std::printf("; unadjusted p = %.4g", result.p_value);
  std::printf("\n");
  if (one.metric.empty()) return;
  std::printf("  metric: %s%s\n", printable(one.metric).c_str(),
              one.prompts_differ
                  ? "; the runs have the same documents but different prompts or settings"
                  : "");
}

bool is_listed(const std::string& show, const TaskComparison& task,
               const results::AnswerPair& pair) {
  if (show == "all" || show == "changed") return show == "all" || pair.has_changed();
  const bool is_reversed = task.lower_is_better && !task.by_loglikelihood;
  return (show == "better") != is_reversed ? pair.b.score > pair.a.score
                                           : pair.b.score < pair.a.score;
}

// The comparisons by one metric, which are a family of tests of their own.
struct TestFamily {
  std::vector<TaskComparison> tasks;
  bool are_many = false;  // Before --task has selected one.
};

bool is_compared(const TaskComparison& one) { return one.result || one.changed_texts; }

// Compares two runs and prints the outcome.
class ComparisonReport {
 public:
  ComparisonReport(client::PoolClient& pool, const CompareOptions& options, const RunItems& a,
                   const RunItems& b)
      : pool_(pool), options_(options), a_(a), b_(b) {}

  Status print() {
    MUSTER_TRY(leading_, compare_by(options_.metric, options_.lead()));
    // A group has no muster_acc if one of its tasks has none.
    if (leading_.tasks.empty()) {
      MUSTER_TRY(leading_, compare_by(options_.metric, wire::Lead::kLmEval));
    }
    if (leading_.tasks.empty()) return fail(no_common_task());
    for (TaskComparison& one : leading_.tasks) MUSTER_TRY_STATUS(count_changed_texts(one));
    if (options_.metric.empty() && has_metric(a_, wire::kScorerMetric) &&
        has_metric(b_, wire::kScorerMetric)) {
      MUSTER_TRY(other_, compare_by(options_.json ? wire::kScorerMetric : "", wire::Lead::kLmEval));
    }
    MUSTER_TRY_STATUS(options_.json ? print_json() : print_text());
    if (std::ranges::any_of(leading_.tasks, is_compared) ||
        std::ranges::any_of(other_.tasks, is_compared))
      return {};
    std::fflush(stdout);
    return fail(Code::kFailed, "nothing was compared; run both models on the same items");
  }

 private:
  using TakePair = std::function<void(const results::AnswerPair&)>;

  Result<TestFamily> compare_by(const std::string& metric, wire::Lead lead) {
    TestFamily family;
    MUSTER_TRY(family.tasks, compare_in_pool(pool_, a_, b_, metric, lead));
    family.are_many = family.tasks.size() > 1;
    std::erase_if(family.tasks, [&](const TaskComparison& one) {
      return !options_.task.empty() && one.task != options_.task;
    });
    return family;
  }

  [[nodiscard]] Error no_common_task() const {
    const std::string what =
        options_.task.empty() ? "have no task in common" : "did not both run " + options_.task;
    return {Code::kFailed,
            "runs " + name_of(a_) + " and " + name_of(b_) + " " + what +
                (options_.metric.empty() ? "" : " with the metric " + options_.metric) +
                "; the first has " + listed_tasks(a_) + ", and the second " + listed_tasks(b_)};
  }

  Result<results::AnswerSource> answers_of(const RunItems& run, const std::string& name) {
    MUSTER_TRY(const auto ended, client::EndedRun::open(pool_, run.row));
    const auto result = std::ranges::find(ended.tasks(), name, &pb::TaskResult::task);
    MUSTER_TRY(eval::TaskData task, client::read_run_task(pool_, run.row, *result));
    return results::AnswerSource{std::move(task), ended.answers(name)};
  }

  Status read_pairs(const TaskComparison& one, const std::string& show, const TakePair& take) {
    if (show.empty() || one.common == 0) return {};
    if (one.is_group) {
      return options_.task.empty()
                 ? Status()
                 : fail(Code::kInvalidArgument,
                        "--show lists no group; name one of its tasks with --task");
    }
    MUSTER_TRY(auto of_a, answers_of(a_, one.task));
    MUSTER_TRY(auto of_b, answers_of(b_, one.task));
    return results::read_answer_pairs(one, std::move(of_a), std::move(of_b),
                                      [&](const results::AnswerPair& pair) {
                                        if (is_listed(show, one, pair)) take(pair);
                                      });
  }

  Status count_changed_texts(TaskComparison& one) {
    if (one.result || !one.lacks_targets) return {};
    one.changed_texts = 0;
    return read_pairs(one, "changed", [&](const results::AnswerPair&) { ++*one.changed_texts; });
  }

  Status print_json() {
    Json out{{"a", side_json(a_)}, {"b", side_json(b_)}};
    for (const TaskComparison& one : leading_.tasks) {
      Json task = result_json(one);
      if (!options_.show.empty()) task["answers"] = Json::array();
      MUSTER_TRY_STATUS(read_pairs(one, options_.show, [&](const results::AnswerPair& pair) {
        task["answers"].push_back(results::answer_pair_json(pair));
      }));
      out["tasks"].push_back(std::move(task));
    }
    for (const TaskComparison& one : other_.tasks)
      out[wire::kScorerMetric].push_back(result_json(one));
    std::printf("%s\n", out.dump(-1, ' ', true, Json::error_handler_t::replace).c_str());
    return {};
  }

  Status print_text() {
    print_side("A", a_);
    print_side("B", b_);
    std::set<std::string> tested;
    for (const TaskComparison& one : leading_.tasks) {
      print_result(one, leading_.are_many);
      if (one.result) tested.insert(one.task);
      if (one.changed_texts > 0 && options_.show.empty())
        std::printf("  Add --show changed to read them side by side.\n");
      MUSTER_TRY_STATUS(read_pairs(one, options_.show, [&](const results::AnswerPair& pair) {
        std::printf("\n%s", answer_pair_paragraph(one, pair).c_str());
      }));
    }
    for (const TaskComparison& one : other_.tasks) {
      if (one.result && !tested.contains(one.task))
        print_result(one, other_.are_many, " by lm-eval's metric");
    }
    return {};
  }

  client::PoolClient& pool_;
  const CompareOptions& options_;
  const RunItems &a_, &b_;
  // `other_` is by muster_acc for JSON. For text it is by lm-eval's metric, and fills gaps.
  TestFamily leading_, other_;
};

Status compare(const CompareOptions& options) {
  MUSTER_TRY(const auto source, RunSource::open(options.server));
  client::PoolClient pool(source.access());
  MUSTER_TRY(const ComparedSide side_a, find_side(pool, options.a));
  MUSTER_TRY(const ComparedSide side_b, find_side(pool, options.b));
  const RunPair pair = best_pair(side_a.candidates, side_b.candidates, options.task);
  MUSTER_TRY(RunItems a, fetch(pool, side_a, *pair.a));
  MUSTER_TRY(RunItems b, fetch(pool, side_b, *pair.b));
  if (!options.is_plain_json()) {
    MUSTER_TRY_STATUS(client::show_grading(pool, a.row, options.grading));
    MUSTER_TRY_STATUS(client::show_grading(pool, b.row, options.grading));
  }
  Status compared = check_metric(a, options.metric);
  if (compared) compared = ComparisonReport(pool, options, a, b).print();
  std::fflush(stdout);
  const RunItems& run = is_incomplete(a) ? a : b;
  Status complete = check_is_complete(run);
  if (complete) return compared;
  if (!compared && !run.row.result().tasks().empty()) pool.on_news(compared.error().message);
  return complete;
}

}  // namespace

void add_compare_command(CLI::App& app, Commands& commands) {
  auto options = std::make_shared<CompareOptions>();
  auto* command =
      app.add_subcommand("compare", "Compare two runs item by item, with a significance test");
  command
      ->add_option("job", options->a,
                   "Run A: a name, a job id or its prefix, JOB.RUN for an earlier run, or a model "
                   "as in --llm_name")
      ->required()
      ->check(line_of_text(kMostModelBytes));
  command->add_option("other_job", options->b, "Run B, in the same form")
      ->required()
      ->check(line_of_text(kMostModelBytes));
  command->add_option("--task", options->task, "Compare only this task or group")
      ->check(line_of_text(kMostNameBytes));
  command
      ->add_option("--metric", options->metric,
                   "Compare by this metric instead of each task's leading one, such as acc, "
                   "muster_acc or exact_match,flexible-extract")
      ->check(line_of_text(2 * kMostNameBytes));
  add_verdict_flag(*command, options->verdict)->excludes("--metric");
  command
      ->add_option("--grading", options->grading,
                   "Compare by this kept grading of both runs: a scorer's name, or default")
      ->type_name("NAME");
  command
      ->add_option("--show", options->show,
                   "List these answers side by side: changed, better or worse in run B, or all")
      ->type_name("WHICH")
      ->check(CLI::IsMember({"changed", "better", "worse", "all"}));
  command->add_flag("--json", options->json, "Print JSON instead of text");
  add_run_source_flags(*command, options->server);
  command->footer(
      "Examples:\n  muster compare --local first second --show changed\n  muster compare 3fa9c2d1 "
      "8ca2d714.2 --task tinyMMLU");
  commands["compare"] = [options] { return compare(*options); };
}

}  // namespace muster::cli
