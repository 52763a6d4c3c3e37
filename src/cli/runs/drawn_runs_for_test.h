#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/runs/run_store.h"
#include "eval/metric.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"
#include "wire/runs/experiment.h"
#include "wire/runs/run_name.h"

// Finished runs with given replies, and a store that holds them in memory.
namespace muster::cli {

struct DrawnAnswer {
  int question = 0;
  std::string topic, target, reply;

  [[nodiscard]] bool is_exact() const { return reply == target; }
  [[nodiscard]] bool is_right() const { return reply.find(target) != std::string::npos; }
};

using DrawnTasks = std::map<std::string, std::vector<DrawnAnswer>>;

inline pb::TaskResult drawn_result(const std::string& name, const std::vector<DrawnAnswer>& answers,
                                   int shots) {
  pb::TaskResult task;
  task.set_task(name);
  task.set_output_type("generate_until");
  task.set_items(std::ssize(answers));
  task.set_documents(std::ssize(answers));
  task.set_num_fewshot(shots);
  task.set_uploaded(true);
  for (const DrawnAnswer& answer : answers)
    task.mutable_documents_digest()->append(name + std::to_string(answer.question));
  task.set_task_digest(task.documents_digest() + std::to_string(shots));
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("exact_match");
  metric.set_value(static_cast<double>(std::ranges::count_if(answers, &DrawnAnswer::is_exact)) /
                   static_cast<double>(answers.size()));
  metric.mutable_traits()->set_is_main(true);
  metric.mutable_traits()->set_is_mean(true);
  metric.mutable_traits()->set_is_proportion(true);
  metric.mutable_traits()->set_value_index(0);
  if (name == "sentences") return task;  // As in a run that no scorer has graded.
  pb::Metric& own = *task.add_metrics() = task.metrics(0);
  own.set_name("muster_acc,contains");
  own.set_value(static_cast<double>(std::ranges::count_if(answers, &DrawnAnswer::is_right)) /
                static_cast<double>(answers.size()));
  own.mutable_traits()->set_is_main(false);
  own.mutable_traits()->set_is_of_scorer(true);
  own.mutable_traits()->set_rules_edition(wire::kRulesEdition);
  own.mutable_traits()->set_value_index(1);
  return task;
}

inline eval::TaskData drawn_items(const std::string& name,
                                  const std::vector<DrawnAnswer>& answers) {
  std::vector<eval::Item> items;
  for (const DrawnAnswer& answer : answers) {
    eval::Item& item = items.emplace_back();
    item.doc_id = answer.question;
    const std::string prompt = fmt::format("Question {} of {}", answer.question, name);
    item.requests.push_back({.context = prompt, .continuation = "", .kind = eval::Kind::kGenerate});
    item.doc = {{"context", prompt}, {"target", answer.target}};
    item.target = answer.target;
    item.columns = {{"topic", answer.topic}};
  }
  eval::TaskData data{.task = name, .items = std::move(items)};
  data.scoring.external = eval::Output::kGenerate;
  return data;
}

inline pb::ItemChunk drawn_chunk(const std::string& name, const std::vector<DrawnAnswer>& answers) {
  pb::ItemChunk chunk;
  chunk.set_task(name);
  for (const DrawnAnswer& answer : answers) {
    pb::ItemResult& item = *chunk.add_results();
    item.set_marks(wire::item_mark::kSettled | (answer.is_exact() ? wire::item_mark::kRight : 0));
    item.add_responses()->set_text(answer.reply);
    item.add_values(answer.is_exact() ? 1 : 0);
    if (name == "sentences") continue;
    item.add_values(answer.is_right() ? 1 : 0);
    item.mutable_grade()->set_miss(answer.is_right() ? pb::MISS_NONE : pb::MISS_WRONG_ANSWER);
  }
  return chunk;
}

// `model` is a Hub name with an optional @REVISION, or a folder that begins with "./".
inline results::RunItems drawn_run(const std::string& job, const std::string& model, int version,
                                   DrawnTasks tasks, int shots = 0) {
  results::RunItems run;
  run.row.set_job(job);
  run.row.set_run(1);
  run.row.set_state(pb::JOB_STATE_DONE);
  run.row.mutable_request()->set_manifest("of " + job);
  pb::ModelPin& pin = *run.row.mutable_model();
  const size_t at = model.find('@');
  pin.set_name(model.starts_with("./") ? model.substr(model.rfind('/') + 1) : model.substr(0, at));
  if (model.starts_with("./")) pin.set_path("/no/such/folder" + model.substr(1));
  if (pin.path().empty()) pin.set_revision(at == std::string::npos ? "main" : model.substr(at + 1));
  pin.set_commit(fmt::format("{} {}", model, version));
  for (const auto& [name, answers] : tasks) {
    run.row.mutable_request()->add_tasks(name);
    const pb::TaskResult& result = *run.row.mutable_result()->add_tasks() =
        drawn_result(name, answers, shots);
    pb::TaskMarks& marks = run.tasks.emplace_back();
    marks.set_task(name);
    marks.set_task_digest(result.task_digest());
    const pb::ItemChunk chunk = drawn_chunk(name, answers);
    for (const pb::ItemResult& item : chunk.results())
      marks.mutable_marks()->push_back(wire::to_mark(item.marks()));
  }
  const auto held = std::make_shared<const DrawnTasks>(std::move(tasks));
  run.read_task = [held](const pb::JobRow&, const pb::TaskResult& task) {
    return Result<eval::TaskData>(drawn_items(task.task(), held->at(task.task())));
  };
  run.read_chunk = [held](const pb::JobRow&, const pb::TaskResult& task, uint32_t) {
    return Result<pb::ItemChunk>(drawn_chunk(task.task(), held->at(task.task())));
  };
  return run;
}

class MemoryRunStore final : public RunStore {
 public:
  std::vector<results::RunItems> runs;  // The earliest first, like `recorded`.
  std::vector<pb::Experiment> recorded;

  // No run carries a name, so only the experiments have them.
  Result<pb::JobList> list(const std::string& name) override {
    pb::JobList jobs;
    for (auto run = runs.rbegin(); name.empty() && run != runs.rend(); ++run)
      *jobs.add_rows() = run->row;
    return jobs;
  }

  Result<results::RunItems> open(const RunName& name) override {
    for (const results::RunItems& run : runs) {
      if (run.row.job().starts_with(name.job)) return run;
    }
    return fail(Code::kNotFound, "no such job");
  }

  Result<std::vector<pb::Experiment>> experiments(const pb::GetExperiments& asked) override {
    const auto has_run = [&](const pb::ExperimentEntry& entry) {
      return std::ranges::any_of(entry.runs(), [&](const pb::ExperimentRun& run) {
        return (asked.job().empty() || run.job() == asked.job()) &&
               (asked.name().empty() || wire::is_selected_by(run.name(), asked.name()));
      });
    };
    std::vector<pb::Experiment> found;
    for (auto one = recorded.rbegin(); one != recorded.rend(); ++one) {
      if (std::ranges::any_of(one->entries(), has_run)) found.push_back(*one);
    }
    return found;
  }

  Result<pb::Experiment> latest_experiment() override { return recorded.back(); }
  Status show_grading(const std::string&, pb::JobRow&) override { return {}; }
  void say(const std::string&) override {}

  // Its entries are added by the caller.
  pb::Experiment& record(const std::string& name) {
    pb::Experiment& experiment = recorded.emplace_back();
    experiment.set_id(fmt::format("e{:07x}00000000", recorded.size()));
    experiment.set_name(name);
    experiment.set_command("muster run");
    experiment.set_started_at_ms(std::ssize(recorded));
    experiment.set_named_at_ms(std::ssize(recorded));
    return experiment;
  }

  // Stores the run, and lists it in the entry.
  void add(results::RunItems run, const std::string& name, pb::ExperimentEntry& entry) {
    pb::ExperimentRun& listed = *entry.add_runs();
    listed.set_job(run.row.job());
    listed.set_run(1);
    listed.set_name(name);
    runs.push_back(std::move(run));
  }

  [[nodiscard]] std::string next_job() const {
    return fmt::format("{:08x}00000000", runs.size() + 1);
  }
};

}  // namespace muster::cli
