// A pool's database with so many finished runs of so many models, for bench/website.py: each of the
// eight tasks of lm-eval's old leaderboard by size, with one metric. Of the two latest it has what
// became of each item of the largest, too: 56,168 requests. Every two runs are an experiment.
//
//   bench_board DATABASE MODELS    DATABASE as for muster server; empty, please
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <iostream>
#include <string>

#include "io/database/connection/address.h"
#include "io/database/connection/connection.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/schema/experiment_tables.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"
#include "wire/pb.h"
#include "wire/results/item_marks.h"

namespace muster::bench {
namespace {

constexpr int64_t kFirstMs = 1'700'000'000'000;
constexpr struct {
  const char* name;
  int64_t items;
} kTasks[] = {{"mmlu", 14042},      {"hellaswag", 10042},  {"arc_challenge", 1172},
              {"winogrande", 1267}, {"truthfulqa", 817},   {"gsm8k", 1319},
              {"tinyMMLU", 100},    {"tinyHellaswag", 100}};

void add_task(pb::JobRow& row, const char* name, int64_t items, double value) {
  pb::TaskResult& task = *row.mutable_result()->add_tasks();
  task.set_task(name);
  task.set_version("1");
  task.set_items(items);
  task.set_documents(items);
  task.set_least_votes(2);
  task.set_wanted_votes(2);
  pb::Metric& metric = *task.add_metrics();
  metric.set_name("acc");
  metric.set_value(std::round(value * static_cast<double>(items)) / static_cast<double>(items));
  metric.set_stderr(std::sqrt(value * (1 - value) / static_cast<double>(items)));
  row.mutable_request()->add_tasks(name);
}

pb::JobRow row_of(size_t model) {
  pb::JobRow row;
  char job[17];
  std::snprintf(job, sizeof job, "%016zx", model);
  row.set_job(job);
  row.set_run(1);
  row.set_state(pb::JOB_STATE_DONE);
  row.set_accepted_at_ms(kFirstMs + static_cast<int64_t>(model) * 60'000);
  row.set_ended_at_ms(row.accepted_at_ms() + 50'000);
  pb::ModelPin& pin = *row.mutable_model();
  pin.set_name("organisation-" + std::to_string(model % 97) + "/model-" + std::to_string(model));
  pin.set_commit(std::string(24, 'c') + job);
  pin.set_dtype("float32");
  pin.set_parameters(1'000'000 * (model % 1000 + 1));
  row.mutable_request()->set_model(pin.name());
  row.mutable_request()->set_redundancy(2);
  for (size_t task = 0; task < std::size(kTasks); ++task) {
    const size_t scattered = (model * 2654435761u + task * 40503u) % 10007;
    add_task(row, kTasks[task].name, kTasks[task].items,
             0.2 + 0.6 * static_cast<double>(scattered) / 10007);
    row.set_settled_items(row.settled_items() + kTasks[task].items);
  }
  row.set_total_items(row.settled_items());
  return row;
}

pb::Experiment experiment_of(const pb::JobRow& first, const pb::JobRow& second) {
  pb::Experiment experiment;
  experiment.set_id(first.job());
  experiment.set_started_at_ms(first.accepted_at_ms());
  experiment.set_command("muster run --llm_name " + first.model().name() + " " +
                         second.model().name());
  for (const pb::JobRow* row : {&first, &second}) {
    pb::ExperimentEntry& entry = *experiment.add_entries();
    entry.set_model(row->model().name());
    pb::ExperimentRun& run = *entry.add_runs();
    run.set_job(row->job());
    run.set_run(row->run());
  }
  return experiment;
}

// ---- Items of four choices, a tenth of them disputed.

constexpr uint32_t kChoices = 4, kItemsOfAChunk = 256;

void add_vote(pb::ItemResult& result, const char* machine, bool agrees) {
  pb::ItemVote& vote = *result.add_votes();
  vote.set_machine(machine);
  vote.set_numeric_class("cpu/avx512/torch-2.11");
  vote.set_gave_value(result.votes_size() == 1);
  vote.set_agrees(agrees);
  vote.set_same_bits(agrees);
  for (uint32_t i = 0; !agrees && i < kChoices; ++i) vote.add_loglikelihoods(-1.0 - i);
}

pb::ItemResult item_result(size_t model, uint32_t item) {
  const bool is_right = (item * 2654435761u + model) % 3 == 0, is_disputed = item % 10 == 0;
  pb::ItemResult result;
  result.set_marks(wire::item_mark::kSettled | (is_right ? wire::item_mark::kRight : 0) |
                   (is_disputed ? wire::item_mark::kDisagreed : 0));
  for (uint32_t i = 0; i < kChoices; ++i) {
    pb::Response& response = *result.add_responses();
    response.set_loglikelihood(-1.0 - 1.0 / (1 + (item + i) % 97));
    response.set_margin(0.5);
    response.set_tokens(300);
  }
  add_vote(result, "00000000000000a1", true);
  add_vote(result, "00000000000000b2", true);
  if (is_disputed) add_vote(result, "00000000000000c3", false);
  return result;
}

void write_items_of(soci::session& sql, size_t model) {
  const pb::JobRow row = row_of(model);
  const auto items = static_cast<uint32_t>(kTasks[0].items);
  for (uint32_t first = 0; first < items; first += kItemsOfAChunk) {
    roles::SaveItems save{.job = row.job(), .run = row.run(), .at_ms = row.ended_at_ms()};
    save.chunk.set_task(kTasks[0].name);
    save.chunk.set_chunk(first / kItemsOfAChunk);
    save.chunk.set_first(first);
    save.chunk.set_items(items);
    save.chunk.set_task_digest(std::string(32, 'd'));
    for (uint32_t item = first; item < std::min(items, first + kItemsOfAChunk); ++item) {
      *save.chunk.add_results() = item_result(model, item);
    }
    io::write_items(sql, save);
  }
}

int run(const std::string& database, size_t models) {
  const auto address = io::DatabaseAddress::parse(database);
  if (!address) return std::cerr << address.error().message << "\n", 2;
  const auto connection = io::Connection::to(*address);
  for (const Status& done : {connection->open(), io::bring_up_to_date(*connection)}) {
    if (!done) return std::cerr << done.error().message << "\n", 1;
  }
  io::Transaction transaction(*connection);
  for (size_t model = 1; model <= models; ++model) {
    io::write_row(connection->session(), row_of(model));
  }
  for (size_t model = models; model > 1; model -= 2) {
    io::write_experiment(connection->session(), experiment_of(row_of(model - 1), row_of(model)));
  }
  for (size_t model = models; model > 0 && model + 2 > models; --model) {
    write_items_of(connection->session(), model);
  }
  transaction.commit();
  return 0;
}

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  if (argc != 3) return std::cerr << "bench_board DATABASE MODELS\n", 2;
  return muster::bench::run(argv[1], std::stoul(argv[2]));
}
