#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/jobs/sweep.h"
#include "client/pool_client.h"
#include "results/answer_row.h"
#include "results/ranking/paper_table.h"
#include "results/ranking/ranking.h"
#include "results/summary/experiment_summary.h"

namespace muster::cli {

// Reads the finished jobs of a sweep, by the gradings that they show. The arguments of its methods
// are indices into runs(), which has the baseline's jobs first, and then the others in their order.
class SweepReader {
 public:
  // `pool` and `jobs` must outlive the reader, which must outlive the sources that it opens.
  SweepReader(client::PoolClient& pool, std::span<const SweepJob> jobs, const JobOutput& output);

  [[nodiscard]] std::span<const SweepJob> jobs() const { return jobs_; }
  [[nodiscard]] std::span<const results::ModelResult> models() const { return models_; }
  [[nodiscard]] wire::Lead lead() const { return lead_; }
  [[nodiscard]] size_t job_of_run(size_t run) const { return order_[run]; }
  [[nodiscard]] size_t model_of(size_t run) const { return places_[order_[run]].model; }
  // Whether the jobs measure a KL divergence, or have a quantized model after the first.
  [[nodiscard]] bool compares_files() const;
  // Whether they do that, or are variants.
  [[nodiscard]] bool is_ranked() const;

  // These read the jobs' items, and score them by one edition of the rules.
  std::vector<results::RankedRun> runs();
  results::ExperimentSummary summary();
  Result<std::vector<results::TaskComparison>> compare(size_t a, size_t b);
  Result<results::AnswerSource> answers(size_t run, const std::string& task);

 private:
  struct Place {
    size_t model = 0, part = 0;
    Status read{};
  };

  void read_items();
  [[nodiscard]] std::vector<results::RankedRun> runs_so_far() const;
  Result<std::span<const results::RunItems>> items_of(size_t run);  // It has one element.

  client::PoolClient& pool_;
  std::span<const SweepJob> jobs_;
  wire::Lead lead_;
  std::vector<ModelJobs> layout_;
  std::vector<results::ModelResult> models_;
  std::vector<Place> places_;  // By job.
  std::vector<size_t> order_;  // The job of each run.
  bool has_items_ = false;
};

// Compares each finished job with the first that has its tasks. A job whose answers cannot be read
// gets a warning, because its scores are still valid. None unless the jobs are variants or a later
// model is quantized. It has no tasks if the first model did not finish.
std::optional<results::Ranking> read_sweep_ranking(SweepReader& reader);

// Prints the finished jobs as results::paper_table(), and their warnings to stderr. kFailed: none
// has a score.
Status print_paper_table(SweepReader& reader, results::TableFormat format);

}  // namespace muster::cli
