#include "cli/runs/printed_names.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "results/comparison/comparison_words.h"
#include "results/ranking/ranking.h"
#include "results/summary/model_entries.h"
#include "results/summary/model_result.h"
#include "wire/runs/run_name.h"

namespace muster::cli {
namespace {

constexpr std::string_view kPrintedEllipsis = "…";

// A shell removes the quotes of a pasted name.
bool is_printed_as(std::string name, std::string text) {
  std::erase(name, '"');
  std::erase(text, '"');
  const size_t gap = text.find(kPrintedEllipsis);
  if (name == text || gap == std::string::npos) return !name.empty() && name == text;
  const std::string head = text.substr(0, gap), tail = text.substr(gap + kPrintedEllipsis.size());
  return name.size() > head.size() + tail.size() && name.starts_with(head) && name.ends_with(tail);
}

Error fits_several(const std::string& text, const std::vector<std::string>& names) {
  return {Code::kInvalidArgument,
          "'" + text + "' fits " + results::names_in_words(names) + "; give one of those"};
}

}  // namespace

Result<std::optional<pb::Experiment>> experiment_printed_as(
    std::span<const pb::Experiment> experiments, const std::string& text) {
  std::optional<pb::Experiment> latest;
  std::vector<std::string> names;
  for (const pb::Experiment& experiment : experiments) {
    const bool by_id = wire::looks_like_job_id(text) && experiment.id().starts_with(text);
    if (!by_id && (text == experiment.name() || !is_printed_as(experiment.name(), text))) continue;
    const std::string& name = by_id ? experiment.id() : experiment.name();
    if (std::ranges::count(names, name) == 0) names.push_back(name);
    if (!latest) latest = experiment;
  }
  if (names.size() > 1) return fail(fits_several(text, names));
  return latest;
}

Result<std::optional<pb::ExperimentEntry>> entry_printed_as(
    std::span<const pb::Experiment> experiments, const std::string& text) {
  std::optional<pb::ExperimentEntry> latest;
  std::vector<std::string> names;
  for (const pb::Experiment& experiment : experiments) {
    std::vector<results::ModelResult> models;
    for (const pb::ExperimentEntry& entry : experiment.entries())
      models.push_back({entry.model(), {}, results::entry_variant(entry)});
    const std::vector<std::string> printed = results::short_names(models);
    for (size_t i = 0; i < models.size(); ++i) {
      const pb::ExperimentEntry& entry = experiment.entries(static_cast<int>(i));
      const std::string label = results::label_with_variant(entry.model(), models[i].variant);
      const bool by_label =
          is_printed_as(printed[i], text) || is_printed_as(label, text) ||
          (!experiment.name().empty() && text == experiment.name() + "/" + printed[i]);
      if (!by_label && !entry.name().ends_with("/" + text)) continue;
      const std::string& name = by_label ? label : entry.name();
      if (std::ranges::count(names, name) == 0) names.push_back(name);
      if (!latest) latest = entry;
    }
  }
  if (names.size() > 1) return fail(fits_several(text, names));
  return latest;
}

}  // namespace muster::cli
