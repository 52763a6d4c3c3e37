#include "cli/jobs/sweep_ranking.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <numeric>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "cli/runs/pool_comparison.h"
#include "client/outage.h"
#include "results/ranking/ranking_pairs.h"
#include "wire/job_state.h"

namespace muster::cli {

SweepReader::SweepReader(client::PoolClient& pool, std::span<const SweepJob> jobs,
                         const JobOutput& output)
    : pool_(pool), jobs_(jobs), lead_(output.lead), layout_(output.models), places_(jobs.size()) {
  for (const size_t i : output.models.empty() ? typed_order(jobs) : std::vector<size_t>()) {
    if (jobs[i].part == 0) layout_.push_back({jobs[i].model, jobs[i].variant});
    layout_.back().jobs.push_back(i);
  }
  for (const auto& [name, variant, indices] : layout_) {
    results::ModelResult model{name.empty() ? jobs[indices.front()].label() : name, {}, variant};
    for (const size_t index : indices) {
      const SweepJob& job = jobs[index];
      places_[index] = {models_.size(), model.parts.size()};
      // The job's row, unlike the stored one, has the grading that the sweep shows. If this command
      // has computed it, only the job has its verdicts.
      pb::JobRow& row =
          model.parts.emplace_back(readable_in_pool(pool, {job.row, {}, job.item_scores})).row;
      if (job.error && row.state() == pb::JOB_STATE_UNSPECIFIED)  // It was never accepted.
        row.set_state(pb::JOB_STATE_FAILED);
      // This user has typed the settings, even if a reused run does not record or show them.
      if (!job.variant.is_null()) row.set_shows_private_options(true);
      if (!job.prompt.empty()) row.mutable_request()->set_prompt_template(job.prompt);
    }
    models_.push_back(std::move(model));
  }
  order_.resize(jobs.size());
  std::iota(order_.begin(), order_.end(), 0);
  if (models_[places_.front().model].name == models_.front().name) return;
  std::stable_partition(order_.begin(), order_.end(), [&](size_t job) {
    return models_[places_[job].model].name == models_.front().name;
  });
}

std::vector<results::RankedRun> SweepReader::runs_so_far() const {
  std::vector<results::RankedRun> runs;
  for (const size_t index : order_) {
    const SweepJob& job = jobs_[index];
    const Place& place = places_[index];
    runs.push_back({job.model, models_[place.model].parts[place.part].row, runs.size() - job.part});
  }
  return runs;
}

bool SweepReader::compares_files() const {
  const std::vector<results::RankedRun> all = runs_so_far();
  return results::has_quantized_model(all) || results::has_divergence(all);
}

bool SweepReader::is_ranked() const {
  return !jobs_.front().variant.is_null() || compares_files() ||
         results::has_variants(runs_so_far());
}

// Without its items, a job keeps its scores, and the views say that they were not paired.
void SweepReader::read_items() {
  if (std::exchange(has_items_, true)) return;
  Status reachable;
  for (size_t model = 0; model < models_.size(); ++model) {
    for (size_t part = 0; part < models_[model].parts.size(); ++part) {
      results::RunItems& run = models_[model].parts[part];
      if (!wire::is_over(run.row.state())) continue;
      const auto fetch = [&] { return pool_.items(run.row.job(), run.row.run()); };
      const Status read = reachable.and_then([&] { return client::through_outage(pool_, fetch); })
                              .map([&](const pb::ItemsReply& reply) {
                                run.tasks.assign(reply.tasks().begin(), reply.tasks().end());
                              });
      places_[layout_[model].jobs[part]].read = read;
      if (!read && read.error().code == Code::kUnavailable) reachable = read;
    }
  }
  if (const Status aligned = align_readable(models_); !aligned) {
    for (Place& place : places_) place.read = aligned;
  }
}

std::vector<results::RankedRun> SweepReader::runs() {
  read_items();
  return runs_so_far();
}

results::ExperimentSummary SweepReader::summary() {
  if (models_.size() > 1) read_items();
  results::TaskColumns columns;
  for (const size_t job : layout_.front().jobs)
    columns.insert(columns.end(), jobs_[job].columns.begin(), jobs_[job].columns.end());
  return summarize_readable(models_, lead_, columns);
}

Result<std::span<const results::RunItems>> SweepReader::items_of(size_t run) {
  read_items();
  const Place& place = places_[order_[run]];
  MUSTER_TRY_STATUS(place.read);
  return std::span<const results::RunItems>(&models_[place.model].parts[place.part], 1);
}

Result<std::vector<results::TaskComparison>> SweepReader::compare(size_t a, size_t b) {
  MUSTER_TRY(const auto of_a, items_of(a));
  MUSTER_TRY(const auto of_b, items_of(b));
  return compare_readable(of_a, of_b, "", lead_);
}

Result<results::AnswerSource> SweepReader::answers(size_t run, const std::string& task) {
  MUSTER_TRY(const auto items, items_of(run));
  return open_answers(items, task);
}

std::optional<results::Ranking> read_sweep_ranking(SweepReader& reader) {
  const std::span<const SweepJob> jobs = reader.jobs();
  const wire::Lead lead = reader.lead();
  if (!reader.is_ranked()) return std::nullopt;
  const std::vector<results::RankedRun> runs = reader.runs();
  const bool is_quantized = results::has_quantized_model(runs);
  const auto is_done = [](const SweepJob& job) { return job.row.state() == pb::JOB_STATE_DONE; };
  if (std::ranges::all_of(jobs.subspan(reader.job_of_run(0), jobs.back().part + 1), is_done)) {
    const auto pair = [&](size_t a, size_t b) { return reader.compare(a, b); };
    const auto answers = [&](size_t job, const std::string& task) {
      return reader.answers(job, task);
    };
    return results::rank_runs(runs, results::with_answer_figures(runs, pair, answers, lead), lead);
  }
  return results::Ranking{
      .tasks = {},
      .is_quantized = is_quantized,
      .warnings = {"the models were not compared, because the first one did not finish"}};
}

Status print_paper_table(SweepReader& reader, results::TableFormat format) {
  std::vector<results::RankedRun> runs = reader.runs();
  std::map<size_t, size_t> first_jobs;  // By model.
  for (size_t i = 0; i < runs.size(); ++i)
    runs[i].first_part = first_jobs.try_emplace(reader.model_of(i), i).first->second;
  const auto pair = [&](size_t a, size_t b) { return reader.compare(a, b); };
  const results::Ranking ranking = results::pair_with_baseline(runs, pair, reader.lead());
  if (ranking.tasks.empty()) return fail(Code::kFailed, "no finished run has a score for a table");
  std::printf("%s", results::paper_table(runs, ranking, format).c_str());
  std::fflush(stdout);
  for (const auto* lines : {&ranking.warnings, &ranking.run_notes}) {
    for (const std::string& line : *lines)
      std::fprintf(stderr, "muster: warning: %s\n", printable(line, 4000).c_str());
  }
  return {};
}

}  // namespace muster::cli
