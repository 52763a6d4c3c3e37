#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/jobs/sweep.h"
#include "client/pool_client.h"
#include "results/answer_row.h"
#include "results/ranking/paper_table.h"
#include "results/ranking/ranking.h"

namespace muster::cli {

// Reads the finished jobs of a sweep, by the gradings that they show. Arguments are indices of
// jobs.
class SweepReader {
 public:
  // Both must outlive the reader, which must outlive the sources that it opens.
  SweepReader(client::PoolClient& pool, std::span<const SweepJob> jobs)
      : pool_(pool), jobs_(jobs) {}

  [[nodiscard]] std::vector<results::RankedRun> runs() const;
  Result<std::vector<results::TaskComparison>> compare(size_t a, size_t b, wire::Lead lead);
  Result<results::AnswerSource> answers(size_t job, const std::string& task);
  Result<std::span<const results::RunItems>> items_of(size_t job);  // It has one element.
  // Whether the jobs are variants, measure a KL divergence, or have a quantized model after the
  // first.
  [[nodiscard]] bool is_ranked() const;

 private:
  client::PoolClient& pool_;
  std::span<const SweepJob> jobs_;
  std::map<size_t, results::RunItems> items_;
};

// Compares each finished job with the first that has its tasks. A job whose answers cannot be read
// gets a warning, because its scores are still valid. None unless the jobs are variants or a later
// model is quantized. It has no tasks if the first model did not finish.
std::optional<results::Ranking> read_sweep_ranking(client::PoolClient& pool,
                                                   std::span<const SweepJob> jobs, wire::Lead lead);

// Prints the finished jobs as results::paper_table(), and their warnings to stderr. kFailed: none
// has a score.
Status print_paper_table(client::PoolClient& pool, std::span<const SweepJob> jobs,
                         results::TableFormat format, wire::Lead lead);

}  // namespace muster::cli
