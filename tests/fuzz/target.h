#pragma once

#include <string>
#include <string_view>
#include <vector>

// The table of fuzz targets. Each target is a file NAME.cc with its code in the namespace
// muster::fuzz::NAME_target, and all are in one program. In the preset `fuzz`, libFuzzer searches
// for inputs by coverage. In the preset `sanitize`, a target runs its seeds and fixed mutations.
//
// A target must do no work before main(), because that would run for every other target too.
namespace muster::fuzz {

struct Target {
  // Takes one input. A crash is a finding, and so is a MUSTER_CHECK that fails.
  void (*run)(std::string_view input);

  // Inputs to begin with, which are valid or nearly so.
  std::vector<std::string> (*seeds)();

  // What valid inputs are made of. Mutations insert these.
  std::vector<std::string> (*words)();
};

// Adds a row to the table. Each target's file ends with one such constant.
struct Registration {
  Registration(std::string_view name, Target target);
};

// The row that an argument `--target=NAME` names. For any other argument, this prints the names
// and exits with 2. It is a flag because libFuzzer hands such flags on to its child processes.
const Target& select_target(std::string_view argument);

}  // namespace muster::fuzz
