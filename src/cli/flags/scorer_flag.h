#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace muster::cli {

// Declares --scorer, whose value client::parse_scorer() reads. `value` must outlive `command`.
inline CLI::Option* add_scorer_flag(CLI::App& command, std::string& value) {
  return command
      .add_option("--scorer", value,
                  "How muster_acc reads generated answers: number, letter, math, contains, or your "
                  "function as FILE.py:NAME (default: what fits the targets)")
      ->type_name("SCORER");
}

}  // namespace muster::cli
