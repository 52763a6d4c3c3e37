#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "results/comparison/run_comparison.h"

namespace muster::results {

// A model, or one variant of it, with all its tasks.
struct ModelResult {
  std::string name;             // As its user typed it. Not yet printable().
  std::vector<RunItems> parts;  // Its jobs, which have no task in common. There is at least one.
  Json variant{};               // The values of --vary by key, or null.

  // Why its scores are not final, such as "failed" or "provisional". Empty if they are.
  [[nodiscard]] std::string unfinished_state() const;
};

// Whether there are several, which differ only in their variant.
bool are_variants_of_one_model(std::span<const ModelResult> models);

// Printable names that differ from each other. They leave out the leading folders, or the Hub's
// organization, as far as that keeps them apart. Variants of one model have only their settings.
std::vector<std::string> short_names(std::span<const ModelResult> models);

}  // namespace muster::results
