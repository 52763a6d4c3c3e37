#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "wire/results/leading_metric.h"

// The flags that choose how a command presents its verdicts.
namespace muster::cli {

// As the value of --grading it means --verdict lm_eval, unless a kept grading's name begins with
// it.
inline constexpr char kLmEvalGrading[] = "lm_eval";

// `lead` must outlive `command`.
inline CLI::Option* add_verdict_flag(CLI::App& command, wire::Lead& lead) {
  const auto store = [&lead](const std::string& name) {
    lead = name == "muster" ? wire::Lead::kScorer : wire::Lead::kLmEval;
  };
  return command
      .add_option_function<std::string>("--verdict", store,
                                        "The metric to use where only one is shown: muster "
                                        "(muster_acc, if the task has it) or lm_eval, which is "
                                        "also written --grading lm_eval")
      ->type_name("NAME")
      ->check(CLI::IsMember({"muster", "lm_eval"}));
}

// See Invocation::is_brief.
inline CLI::Option* add_verbose_flag(CLI::App& command) {
  return command.add_flag("--verbose")
      ->description("Print every note on the scores, and how they were computed");
}

inline CLI::Option* add_group_by_flag(CLI::App& command, std::vector<std::string>& columns) {
  return command
      .add_option("--group_by", columns,
                  "Add a row with a score and its interval for each value of this column of a "
                  "benchmark file; "
                  "COLUMN[] counts a row under each of its tags")
      ->type_name("COLUMN")
      ->delimiter(',')
      ->allow_extra_args(false);
}

}  // namespace muster::cli
