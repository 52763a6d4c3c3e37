#include "web/experiments/listed_runs.h"

#include "results/summary/baseline_order.h"
#include "wire/runs/experiment.h"

namespace muster::web {

Result<std::optional<pb::JobRow>> find_listed_run(io::Archive& archive,
                                                  const pb::ExperimentRun& listed,
                                                  const wire::JobViewer& viewer) {
  if (!wire::is_present(listed)) return std::optional<pb::JobRow>();
  const auto is_meant = [&](const std::optional<pb::JobRow>& row) {
    return listed.accepted_at_ms() == 0 ||
           (row && row->accepted_at_ms() == listed.accepted_at_ms());
  };
  MUSTER_TRY(auto numbered, archive.run(listed.job(), listed.run(), viewer));
  if (is_meant(numbered)) return numbered;
  MUSTER_TRY(auto latest, archive.run(listed.job(), std::nullopt, viewer));
  if (is_meant(latest)) return latest;
  return std::optional<pb::JobRow>();
}

bool keep_readable_entries(pb::Experiment& experiment, size_t max_runs) {
  results::restore_baseline_order(experiment);
  auto& entries = *experiment.mutable_entries();
  if (entries.empty()) return true;
  auto runs = static_cast<size_t>(entries[0].runs_size());
  int kept_from = entries.size();
  for (; kept_from > 1; --kept_from) {
    runs += static_cast<size_t>(entries[kept_from - 1].runs_size());
    if (runs > max_runs) break;
  }
  entries.DeleteSubrange(1, kept_from - 1);
  auto& first = *entries[0].mutable_runs();
  const int excess = first.size() - static_cast<int>(max_runs);
  if (excess > 0) first.DeleteSubrange(first.size() - excess, excess);
  return kept_from == 1 && excess <= 0;
}

}  // namespace muster::web
