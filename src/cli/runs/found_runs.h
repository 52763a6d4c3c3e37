#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/runs/model_jobs.h"
#include "cli/runs/named_runs.h"
#include "cli/runs/run_store.h"

// The one lookup of the commands that read runs (docs/reference/runs.md#read-kept-runs). Commands
// that change runs use named_runs.h alone, so a short name never removes anything.
namespace muster::cli {

struct FoundRuns {
  enum class Kind : uint8_t { kNothing, kNamed, kIds, kModel };

  Kind kind = Kind::kNothing;
  NamedRuns named{};                   // Of an experiment, or of some of its entries.
  std::vector<RunName> ids{};          // As they were typed.
  std::vector<pb::JobRow> of_model{};  // As from find_model_runs().
  // It was found by a short name, so a file or a run in another place takes precedence.
  bool is_short = false;
  Error absence{Code::kNotFound, ""};  // What to say if nothing was found.
};

struct LookupRules {
  bool as_training = false;  // As for find_named_runs().
  // Whether a model also stands for imported runs, which only repeat what their files say about it.
  bool with_imported = true;
};

// The first of these that fits counts: a run's name, job ids between commas, a model, an
// experiment's id, a model's short name, and the printed name of a variant. An empty text is the
// latest experiment. kInvalidArgument: the text is ambiguous. kFailed: a model has no finished run.
// For a short name, these two are in `absence`.
Result<FoundRuns> look_up(RunStore& store, const std::string& text, const LookupRules& rules = {});

struct ResolvedJob {
  std::string job;   // JOB.RUN, or else an id or an unknown text as it was typed.
  std::string name;  // Empty if the text was no name.
  bool is_unknown = false;
};

struct ResolvedJobs {
  std::vector<ResolvedJob> jobs;
  std::vector<ModelJobs> models;
};

// Replaces each name by its runs, and each model by those of its latest command. No text at all
// stands for the latest experiment.
Result<ResolvedJobs> resolve_jobs(RunStore& store, const std::vector<std::string>& texts,
                                  const LookupRules& rules = {});

// The same where only one job makes sense. kInvalidArgument lists the jobs of a group.
Result<std::string> resolve_job(RunStore& store, const std::string& text);

}  // namespace muster::cli
