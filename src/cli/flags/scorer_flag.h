#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "client/local_tasks.h"
#include "client/weights_sharing.h"

namespace muster::cli {

struct ScorerFlags {
  std::string name;  // The value of --scorer.
  std::optional<std::string> rubric, rubric_file;
  std::vector<std::string> judge_args;
  bool send_restricted_texts = false;
  client::HubPin pin;  // For the chat template of a local run's judge. May be null.
  // The members below come from add_regrading_flags().
  std::string kept;                                       // The value of --grading.
  std::optional<std::vector<std::string>> image_columns;  // As in eval::files::ImageUse.
  std::string device = "auto";
  bool share_weights = false;
  client::ShareOptions share;

  [[nodiscard]] bool has_rules_first() const;
  // The model of judge:MODEL or rules+judge:MODEL. Empty for any other scorer.
  [[nodiscard]] std::string judge() const;
  // Whether the judge is a model that a pool must run, rather than a served one.
  [[nodiscard]] bool needs_pool() const;
};

// Declares --scorer, the rubric and --judge_args. `flags` must outlive `command`.
void add_scorer_flags(CLI::App& command, ScorerFlags& flags, const std::string& group);

// The same for a command that reads existing answers, with --grading and the flags of a judge's
// job.
void add_regrading_flags(CLI::App& command, ScorerFlags& flags, client::HubDownload download);

}  // namespace muster::cli
