#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>

#include "client/weights_sharing.h"

namespace muster::cli {

struct ScorerFlags {
  std::string name;  // The value of --scorer.
  std::optional<std::string> rubric, rubric_file;
  // The members below come from add_regrading_flags().
  std::string kept;  // The value of --grading.
  std::string device = "auto";
  bool share_weights = false;
  client::ShareOptions share;

  // The model of judge:MODEL. Empty for any other scorer.
  [[nodiscard]] std::string judge() const {
    return name.starts_with("judge:") ? name.substr(name.find(':') + 1) : "";
  }
};

// Declares --scorer and the rubric. `flags` must outlive `command`.
void add_scorer_flags(CLI::App& command, ScorerFlags& flags, const std::string& group);

// The same for a command that reads existing answers, with --grading and the flags of a judge's
// job.
void add_regrading_flags(CLI::App& command, ScorerFlags& flags, client::HubDownload download);

}  // namespace muster::cli
