#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/flags/benchmark_flags.h"
#include "cli/flags/lm_eval_flags.h"
#include "cli/flags/server_address.h"
#include "cli/jobs/chosen_scorer.h"
#include "cli/output/run_note.h"
#include "client/imports/imported_files.h"
#include "client/job_request.h"
#include "client/pool_client.h"
#include "client/weights_sharing.h"
#include "eval/task_data.h"
#include "results/results_file.h"
#include "served/chat/endpoint.h"

// The steps from the flags of `muster run` to requests: plan_run() once, and then pin_job() and
// submit_job() for each model.
namespace muster::cli {

struct RunFlags {
  client::RunOptions run;
  LmEvalFlags lm_eval;
  BenchmarkFlags benchmark;
  ServerAddress server;
  client::ShareOptions share;
  std::vector<std::string> revisions, group_by;
  std::vector<std::string> vary;  // Each is KEY=VALUE. See variants.h.
  bool needs_lm_eval = false;     // Even for the names of built-in tasks.
  ScorerFlags scorer;
  bool share_weights = false;
  bool only_prints = false;  // The requests go to no model.
  bool fill_cache = false;   // The workers are offline, and read this user's Hub cache.
  client::KeepImportedRun keep;
};

// One job for each model of a command.
struct RunPlan {
  client::RunOptions run;                 // pin_job() replaces its model.
  std::vector<std::string> models;        // At least one, as in client::RunOptions::model.
  std::vector<std::string> typed_models;  // The same, as in ModelList::typed.
  std::vector<eval::TaskData> files;      // The user's own benchmarks. Empty: named tasks.
  std::vector<std::string> model_args;    // As typed.
  std::optional<client::ShareOptions> share;
  std::optional<client::ShareOptions> cache;  // Set if submit_job() only downloads the model.
  bool names_vllm = false;                    // The command has --model vllm.
  ChatFlags chat;
  ChosenScorer scorer;
  std::string prompt;  // The template that all of `files` share, or empty.
  Json variant;        // The values of --vary by key, or null.
  size_t part = 0;     // Its position among the plans of its variant.
  // Set if the models are behind a server. served_job.h then takes the place of the other steps.
  std::optional<served::Endpoint> served;
  client::KeepImportedRun keep;
  // If muster chooses the forms, two plans may share a `part`, each for some of `models`.
  std::set<std::string> other_models{};
  std::map<std::string, Error> unknown_models{};  // Their form is not known, so pin_job() fails.

  [[nodiscard]] bool is_for(const std::string& model) const {
    return !other_models.contains(model);
  }
  [[nodiscard]] bool has_images() const {
    return std::ranges::any_of(files, &eval::TaskData::has_images);
  }
  // For the steps that read the model's files on behalf of `files`.
  [[nodiscard]] client::LocalLmEval local_lm_eval() const;
};

// Checks everything that does not depend on the model, and prints the notes on the flags.
//
// Built-in tasks, lm-eval's tasks, files and KL divergences get a plan each, in that order, because
// a job is ranked only if the pool built all its tasks. Their jobs are those of separate commands.
Result<std::vector<RunPlan>> plan_run(RunFlags flags);

struct PinnedJob {
  pb::JobRequest request;
  results::TypedNames names;
};
// Checks one model and, if it is a directory, hashes its files. It does not contact the pool.
Result<PinnedJob> pin_job(const RunPlan& plan, const std::string& model);

}  // namespace muster::cli
