#include "results/summary/model_entries.h"

#include <algorithm>
#include <tuple>

#include "base/json.h"
#include "wire/runs/experiment.h"

namespace muster::results {

std::vector<ModelEntry> entries_with_run(const std::vector<pb::Experiment>& experiments,
                                         const pb::JobRow& run) {
  const auto is_it = [&](const pb::ExperimentRun& one) {
    return one.job() == run.job() && one.run() == run.run();
  };
  std::vector<ModelEntry> entries;
  for (const pb::Experiment& experiment : experiments) {
    for (const pb::ExperimentEntry& entry : experiment.entries()) {
      if (std::ranges::any_of(entry.runs(), is_it)) entries.push_back({experiment.id(), entry});
    }
  }
  return entries;
}

std::pair<ModelEntry, ModelEntry> matching_entries(std::vector<ModelEntry> of_a,
                                                   std::vector<ModelEntry> of_b) {
  if (of_a.empty()) of_a.emplace_back();
  if (of_b.empty()) of_b.emplace_back();
  const auto fit = [](const ModelEntry& a, const ModelEntry& b) {
    const int in_a = a.entry.runs_size(), in_b = b.entry.runs_size();
    return std::tuple(std::min(in_a, in_b), a.experiment == b.experiment,
                      a.entry.variant() == b.entry.variant(), in_a + in_b);
  };
  std::pair best(of_a.front(), of_b.front());
  for (const ModelEntry& a : of_a) {
    for (const ModelEntry& b : of_b) {
      if (fit(a, b) > fit(best.first, best.second)) best = {a, b};
    }
  }
  return best;
}

Json entry_variant(const pb::ExperimentEntry& entry) {
  Json variant = parse_json(entry.variant(), wire::kMaxEntryVariantBytes).value_or(Json());
  return variant.is_object() ? variant : Json();
}

}  // namespace muster::results
