#include "results/summary/model_result.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"
#include "results/ranking/ranking.h"
#include "wire/results/thinking_notes.h"
#include "wire/runs/unfinished_run.h"

namespace muster::results {
namespace {

// "./lora" stays whole, and so do the options that follow a space.
std::string last_components(std::string name, size_t count) {
  while (name.size() > 1 && name.ends_with('/')) name.pop_back();
  size_t start = name.find_first_of(" @");
  for (; count > 0; --count) {
    start = name.rfind('/', start - 1);
    if (start == std::string::npos || start <= 1) return name;
  }
  return name.substr(start + 1);
}

}  // namespace

std::string ModelResult::unfinished_state() const {
  for (const RunItems& part : parts) {
    const auto& tasks = part.row.result().tasks();
    if (part.row.state() == pb::JOB_STATE_UNSPECIFIED) return "missing";
    if (part.row.state() != pb::JOB_STATE_DONE) return std::string(wire::state_word(part.row));
    if (std::ranges::any_of(tasks, &pb::TaskResult::has_incomplete)) return "incomplete";
    if (std::ranges::any_of(tasks, &pb::TaskResult::provisional)) return "provisional";
    if (wire::lacked_room_to_think(part.row)) return "no room to think";
  }
  return "";
}

bool are_variants_of_one_model(std::span<const ModelResult> models) {
  return models.size() > 1 && std::ranges::all_of(models, [&](const ModelResult& model) {
           return model.name == models.front().name && !model.variant.empty();
         });
}

std::vector<std::string> short_names(std::span<const ModelResult> models) {
  constexpr size_t kMaxComponents = 8;
  const auto name_of = [are_variants = are_variants_of_one_model(models)](const ModelResult& model,
                                                                          size_t count) {
    if (are_variants) return describe_variant(model.variant);
    return label_with_variant(printable(last_components(model.name, count)), model.variant);
  };
  std::vector<std::string> names(models.size());
  for (size_t count = 1; count <= kMaxComponents; ++count) {
    std::vector<std::string> endings;
    for (const ModelResult& model : models) endings.push_back(name_of(model, count));
    for (size_t i = 0; i < names.size(); ++i) {
      if (names[i].empty() && std::ranges::count(endings, endings[i]) == 1) names[i] = endings[i];
    }
  }
  for (size_t i = 0; i < names.size(); ++i) {
    if (names[i].empty()) names[i] = fmt::format("{} #{}", name_of(models[i], 1), i + 1);
  }
  return names;
}

}  // namespace muster::results
