#include "results/ranking/run_variants.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "results/run_settings.h"
#include "wire/route.h"

namespace muster::results {

void keep_differing_keys(std::vector<Json>& objects) {
  std::set<std::string> keys;
  for (const Json& object : objects) {
    for (const auto& entry : object.items()) keys.insert(entry.key());
  }
  std::vector<Json> kept(objects.size(), Json::object());
  for (const std::string& key : keys) {
    std::vector<Json> values;
    for (const Json& object : objects) values.push_back(get_or_null(object, key));
    if (std::ranges::count(values, values.front()) == std::ssize(values)) continue;
    if (std::ranges::any_of(values, [](const Json& value) { return value.is_object(); })) {
      for (Json& value : values) value = value.is_object() ? value : Json::object();
      keep_differing_keys(values);
    }
    for (size_t i = 0; i < objects.size(); ++i) kept[i][key] = std::move(values[i]);
  }
  objects = std::move(kept);
}

std::vector<Json> requested_variants(std::span<const pb::JobRow> runs) {
  std::vector<Json> variants;
  for (const pb::JobRow& run : runs) {
    Json& settings = variants.emplace_back(shown_settings(run));
    settings.erase("lm_eval_version");  // It follows from the other settings.
    if (run.request().has_num_fewshot()) settings["num_fewshot"] = run.request().num_fewshot();
  }
  keep_differing_keys(variants);
  return variants;
}

std::vector<std::string> list_scored_settings(const pb::JobRow& run, const pb::TaskResult& task) {
  std::vector<std::string> phrases = list_settings(score_settings(run, task));
  if (task.num_fewshot() > 0 || wire::route_of(run).records_settings())
    phrases.insert(phrases.begin(), std::to_string(task.num_fewshot()) + "-shot");
  return phrases;
}

void keep_shared_phrases(const std::vector<std::string>& phrases,
                         std::vector<std::string>& shared) {
  std::erase_if(shared, [&](const auto& one) { return std::ranges::count(phrases, one) == 0; });
}

}  // namespace muster::results
