#include "results/comparison/comparison_json.h"

#include <string>

#include "results/comparison/model_distance.h"
#include "results/results_file.h"
#include "wire/model/model_label.h"
#include "wire/runs/submitters.h"

namespace muster::results {

std::string name_of_parts(std::span<const RunItems> parts) {
  const std::string name = wire::own_run_name(parts.front().row);
  return parts.size() == 1 ? name : name.substr(0, name.rfind("/part-"));
}

Json compared_side_json(std::span<const RunItems> parts) {
  const RunItems& run = parts.front();
  Json json{{"job", run.row.job()},
            {"run", run.row.run()},
            {"model", run.row.model().name()},
            {"typed_name", wire::public_model_name(run.row.model())},
            {"revision", run.row.model().path().empty() ? typed_names(run.row).revision : ""},
            {"commit", run.row.model().commit()}};
  if (const std::string name = name_of_parts(parts); !name.empty()) json["name"] = name;
  for (const RunItems& part : parts) {
    if (part.row.state() != pb::JOB_STATE_DONE) json["incomplete"] = true;
    if (part.row.is_imported()) json["imported"] = true;
    if (parts.size() > 1)
      json["jobs"].push_back({{"job", part.row.job()}, {"run", part.row.run()}});
  }
  return json;
}

Json comparison_json(const TaskComparison& one) {
  Json json{{"task", one.task},       {"same_items", one.same_items},
            {"items_a", one.items_a}, {"items_b", one.items_b},
            {"common", one.common},   {"sentence", sentence_of(one)}};
  json["metric"] = one.metric;
  json["is_group"] = one.is_group;
  json["prompts_differ"] = one.prompts_differ;
  json["settings_difference"] = one.settings_difference;
  json["reported"] = one.reported;
  json["left_out_a"] = one.items_a - one.common;
  json["left_out_b"] = one.items_b - one.common;
  json["targets_differ"] = one.targets_differ;
  if (one.task_of_b != one.task) json["task_b"] = one.task_of_b;
  if (one.score_a && one.score_b)
    json.update({{"score_a", *one.score_a}, {"score_b", *one.score_b}});
  if (one.changed_texts) json["changed_texts"] = *one.changed_texts;
  if (one.divergence) json.update(divergence_json(one.divergence));
  if (!one.result) return json;
  json["by_loglikelihood"] = one.by_loglikelihood;
  const eval::Comparison& result = *one.result;
  json["difference"] = result.difference;
  json["low"] = result.interval ? Json(result.interval->low) : Json(nullptr);
  json["high"] = result.interval ? Json(result.interval->high) : Json(nullptr);
  json["p"] = result.p_value;
  json["p_adjusted"] = one.p_adjusted;
  json["test"] = result.test == eval::PairedTest::kMcNemar ? "mcnemar" : "bootstrap";
  if (result.counts) {
    json["counts"] = {{"both_right", result.counts->both_right},
                      {"only_a", result.counts->only_a},
                      {"only_b", result.counts->only_b},
                      {"both_wrong", result.counts->both_wrong}};
  }
  return json;
}

}  // namespace muster::results
