#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/flags/server_address.h"
#include "cli/local/kept_runs.h"
#include "client/pool_client.h"
#include "results/comparison/run_comparison.h"
#include "results/summary/model_result.h"

// Finds the two runs of `muster compare`. Each may lie in a pool, among the kept runs, or in files.
namespace muster::cli {

// The jobs that one argument stands for, with their readers. There is at least one.
using ComparedRun = std::vector<results::RunItems>;

using ComparedModels = std::vector<results::ModelResult>;

// It connects only to the places that the arguments need, and must outlive the runs that it finds.
class ComparedRunFinder {
 public:
  struct Request {
    // Without `b`, `a` names an experiment. Without either, that is the latest.
    std::string a, b;
    std::string task;  // Of a model's runs, those that share this task are chosen. May be empty.
    // The name for client::show_grading(). Absent: each job's own verdicts.
    std::optional<std::string> grading;
    // It is then an error if a name lacks one of its jobs, or if the folder `a`
    // has an earlier run with questions that its latest lacks.
    bool is_gate = false;
  };

  struct Side;

  explicit ComparedRunFinder(ServerAddress server) : server_(std::move(server)) {}

  // An argument is a name, ids separated by commas, a model, or else a path with samples. A name
  // that the pool lacks is looked up among the kept runs, and so is one that begins with "local:".
  //
  // The result has at least two models, and more only for an experiment.
  Result<ComparedModels> find(const Request& request);

 private:
  struct Place {
    RunSource source;
    std::unique_ptr<client::PoolClient> pool;
  };

  Result<client::PoolClient*> open_place(bool is_local);
  Result<Side> find_in_place(const std::string& text, bool is_local);
  static Result<Side> find_in_files(const std::string& path, const Request& request);
  Result<Side> find_side(const std::string& text, const Request& request);
  Result<std::vector<Side>> find_both_sides(const Request& request);
  Result<std::vector<Side>> find_experiment(const std::string& name);

  ServerAddress server_;
  std::optional<Place> remote_, local_;
};

// "JOB.RUN" of the first job, or the path of its files.
std::string compared_run_label(const ComparedRun& run);

}  // namespace muster::cli
