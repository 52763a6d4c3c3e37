#include "results/summary/baseline_order.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "results/checkpoint_step.h"

namespace muster::results {
namespace {

// The step in the last part of a path, or in a revision, that has one. The pattern is of the whole.
std::optional<CheckpointStep> step_in_model(std::string model) {
  model.erase(model.find_last_not_of('/') + 1);
  for (size_t end = model.size(); end > 0;) {
    const size_t begin = model.find_last_of("/@", end - 1) + 1;
    if (auto step = find_step(model.substr(begin, end - begin))) {
      step->pattern = model.substr(0, begin) + step->pattern + model.substr(end);
      return step;
    }
    end = begin == 0 ? 0 : begin - 1;
  }
  return std::nullopt;
}

// Shells sort by bytes, or in most locales without regard to punctuation.
bool are_alphabetical(std::vector<std::string> names) {
  const auto ascends = [&] {
    return std::ranges::adjacent_find(names, std::greater_equal<>()) == names.end();
  };
  if (ascends()) return true;
  for (std::string& name : names)
    std::erase_if(name, [](unsigned char byte) { return std::ispunct(byte) != 0; });
  return ascends();
}

// Where the model stands as a whole word, in quotes or between commas. npos if it does not.
size_t place_in_command(const std::string& command, const std::string& model) {
  const auto is_boundary = [&](size_t at) {
    return at >= command.size() || command[at] == ' ' || command[at] == ',' || command[at] == '\'';
  };
  size_t at = command.find(model, command.find("--llm_name"));
  while (at != std::string::npos && !(is_boundary(at - 1) && is_boundary(at + model.size())))
    at = command.find(model, at + 1);
  return at;
}

}  // namespace

std::vector<std::string> in_baseline_order(const std::vector<std::string>& typed) {
  std::map<std::string, std::vector<size_t>> trainings;  // The places of their checkpoints.
  for (size_t i = 0; i < typed.size(); ++i) {
    if (const auto step = step_in_model(typed[i])) trainings[step->pattern].push_back(i);
  }
  std::vector<std::string> models = typed;
  for (const auto& [pattern, places] : trainings) {
    std::vector<std::string> checkpoints;
    for (const size_t place : places) checkpoints.push_back(typed[place]);
    if (!are_alphabetical(checkpoints)) continue;
    std::ranges::stable_sort(checkpoints, {},
                             [](const std::string& name) { return step_in_model(name)->number; });
    for (size_t i = 0; i < places.size(); ++i) models[places[i]] = checkpoints[i];
  }
  std::set<std::string> seen;
  std::vector<std::string> distinct;
  for (const std::string& model : models) {
    if (seen.insert(model).second) distinct.push_back(model);
  }
  return distinct;
}

void restore_baseline_order(pb::Experiment& experiment) {
  auto& entries = *experiment.mutable_entries();
  std::map<size_t, std::string> by_place;
  for (const pb::ExperimentEntry& entry : entries) {
    const size_t place = place_in_command(experiment.command(), entry.model());
    if (place == std::string::npos) return;
    by_place[place] = entry.model();
  }
  if (by_place.empty() || by_place.begin()->second == entries[0].model()) return;
  std::vector<std::string> typed;
  for (const auto& [place, model] : by_place) typed.push_back(model);
  const std::vector<std::string> order = in_baseline_order(typed);
  std::stable_sort(entries.begin(), entries.end(), [&](const auto& a, const auto& b) {
    return std::ranges::find(order, a.model()) < std::ranges::find(order, b.model());
  });
}

}  // namespace muster::results
