#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "results/answer_row.h"
#include "results/comparison/run_comparison.h"
#include "results/summary/experiment_summary.h"
#include "results/task_columns.h"

// Compares runs whose items a client can read.
namespace muster::cli {

// Sets the run's readers. `pool` must outlive the result.
results::RunItems readable_in_pool(client::PoolClient& pool, results::RunItems run);

// The questions that comparisons of the same runs have read, by the runs' own tasks.
using KnownQuestions = std::map<const pb::TaskResult*, results::TaskQuestions>;

// results::compare_runs() with the groups, on runs that have their readers. An empty `metric` lets
// `lead` choose. `known` may be null. Errors are those of the readers.
Result<std::vector<results::TaskComparison>> compare_readable(
    std::span<const results::RunItems> a, std::span<const results::RunItems> b,
    const std::string& metric, wire::Lead lead, results::Insight insight = results::Insight::kBits,
    KnownQuestions* known = nullptr, const results::SideNames& names = {});

// results::align_rules_editions(), with its notes on stderr. The only error is an interruption.
Status align_readable(std::span<results::ModelResult> models);

// results::pair_and_summarize().
results::ExperimentSummary summarize_readable(std::span<results::ModelResult> models,
                                              wire::Lead lead,
                                              std::span<const results::TaskColumn> columns = {});

// results::read_model_columns().
Result<results::TaskColumns> read_readable_columns(const results::ModelResult& model,
                                                   const std::vector<std::string>& names,
                                                   wire::Lead lead);

// A finished task of one of these runs, which have their readers and must outlive the result.
// kNotFound: none has it.
Result<results::AnswerSource> open_answers(std::span<const results::RunItems> parts,
                                           const std::string& task);

}  // namespace muster::cli
