#include "results/summary/model_pairs.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/printable.h"
#include "results/summary/value_rows.h"

namespace muster::results {

Result<std::vector<std::string>> align_rules_editions(std::span<ModelResult> models,
                                                      const AnswerReader& reader) {
  std::vector<std::string> notes;
  const auto differs = [&](const ModelResult& model) {
    return differ_in_rules_edition(models.front().parts, model.parts) ||
           lacks_floors_of_files(model.parts);
  };
  if (std::ranges::none_of(models.subspan(1), differs)) return notes;
  const std::vector<std::string> names = short_names(models);
  for (size_t i = 0; i < models.size(); ++i) {
    bool has_changed = false;
    for (RunItems& part : models[i].parts) {
      MUSTER_TRY(const Regrading done, reader.regrade(part));
      has_changed |= done.has_changed;
      for (const auto& [task, error] : done.failures)
        notes.push_back(fmt::format("The current rules cannot score {} of {}: {}", printable(task),
                                    names[i], printable(error.message, 1000)));
    }
    if (has_changed)
      notes.push_back(
          fmt::format("Another edition of the rules scored {}, so its answers were scored again "
                      "for this comparison. The stored run is unchanged.",
                      names[i]));
  }
  return notes;
}

ExperimentSummary pair_and_summarize(std::span<ModelResult> models, const AnswerReader& reader,
                                     wire::Lead lead, TaskColumns columns) {
  const auto aligned = align_rules_editions(models, reader);
  std::vector<PairedTasks> pairs;
  const std::vector<std::string> names = short_names(models);
  for (size_t i = 1; i < models.size(); ++i) {
    pairs.push_back(aligned.and_then([&](const auto&) {
      return reader.compare(models.front(), models[i], {names.front(), names[i]});
    }));
  }
  ExperimentSummary summary = summarize(models, pairs, lead);
  const auto parts_of = [&](const ModelResult& model) {
    auto parts = reader.read_parts ? reader.read_parts(model) : TaskColumns();
    if (!parts)
      summary.missing_parts.push_back("some rows: " + printable(parts.error().message, 300));
    return parts.value_or(TaskColumns());
  };
  const auto is_part = [](const TaskColumn& column) { return column.part != Part::kNone; };
  // An earlier edition knew no parts.
  if (aligned && !aligned->empty() && std::ranges::none_of(columns, is_part))
    join_parts(parts_of(models.front()), columns);
  std::vector<TaskColumns> later;
  if (std::ranges::any_of(columns, is_part))
    std::ranges::transform(models.subspan(1), std::back_inserter(later), parts_of);
  add_value_rows(columns, pairs, later, summary);
  if (aligned) summary.warnings.insert(summary.warnings.end(), aligned->begin(), aligned->end());
  return summary;
}

}  // namespace muster::results
