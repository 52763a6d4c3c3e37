#pragma once

#include <optional>
#include <string>
#include <vector>

#include "wire/pb.h"
#include "wire/results/leading_metric.h"

namespace muster::results {

// The score that stands for a complete task or group.
struct MainScore {
  pb::TaskResult task;  // A group has the form of a task; see wire/results/group_scores.h.
  pb::Metric metric;
  // Equal for two scores only if they measure the same: the same task, metric, items, prompts and
  // generation settings. It does not depend on the model. 16 hex digits.
  std::string key;
  std::string settings;  // As describe_settings() gives them.
  // Only of a file that was asked with a chat template, or in muster's form for a model without
  // one.
  struct Form {
    // A chat model with a small context gets a base model's token limit.
    enum class Kind { kPlain, kShortChat, kChat } kind = Kind::kPlain;
    std::string key, settings;  // As above, without what differs between the kinds.
  };
  std::optional<Form> form{};
};

// Whether two models were each asked in its own way, and nothing else differs.
bool differ_only_in_form(const MainScore& a, const MainScore& b);

// One score for each requested group, and for each task that is in no such group.
std::vector<MainScore> main_scores(const pb::JobRow& run);

// The same tasks and groups under muster_acc and then under muster_chrf, as far as they have them.
std::vector<MainScore> scorer_scores(const pb::JobRow& run);

// Each of these once, under the metric that `lead` selects.
std::vector<MainScore> leading_scores(const pb::JobRow& run, wire::Lead lead);

}  // namespace muster::results
