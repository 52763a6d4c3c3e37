#include "eval/repeats.h"

#include <algorithm>
#include <map>
#include <utility>

namespace muster::eval {
namespace {

bool item_generates(const Item& item) { return item.requests.front().kind == Kind::kGenerate; }

Status check_can_repeat(const TaskData& task) {
  if (!std::ranges::all_of(task.items, item_generates) ||
      std::ranges::adjacent_find(task.items, {}, &Item::doc_id) != task.items.end()) {
    return fail(Code::kUnsupported,
                "it already has several requests per document; run it without --repeats");
  }
  for (const Item& item : task.items) {
    if (item.requests.front().generation.do_sample.value_or(false)) continue;
    return fail(Code::kUnsupported,
                "--repeats needs sampling, or all samples would be equal; add --gen_kwargs "
                "do_sample=True,temperature=0.6");
  }
  return {};
}

}  // namespace

uint32_t samples_per_document(const TaskData& task, uint32_t repeats) {
  return repeats > 1 && std::ranges::any_of(task.items, item_generates) ? repeats : 1;
}

Status add_samples(uint32_t repeats, TaskData& task) {
  if (samples_per_document(task, repeats) == 1) return {};
  if (const Status possible = check_can_repeat(task); !possible) {
    return fail(possible.error().in(task.task));
  }
  for (const Item& item : std::exchange(task.items, {})) {
    for (uint32_t sample = 0; sample < repeats; ++sample) {
      uint32_t& number = task.items.emplace_back(item).requests.front().generation.repeat;
      number = (number << 16) + sample;  // Documents with equal prompts may have numbers.
    }
  }
  return {};
}

double pass_at_k(uint32_t samples, uint32_t right, uint32_t k) {
  if (samples - right < k) return 1;
  double all_wrong = 1;
  for (uint32_t drawn = 0; drawn < k; ++drawn) {
    all_wrong *= static_cast<double>(samples - right - drawn) / (samples - drawn);
  }
  return 1 - all_wrong;
}

std::optional<size_t> majority_sample(const std::vector<std::string_view>& answers) {
  std::map<std::string_view, size_t> votes;
  for (const std::string_view answer : answers) ++votes[answer];
  std::optional<size_t> best;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i].empty() && (!best || votes[answers[i]] > votes[answers[*best]])) best = i;
  }
  return best;
}

}  // namespace muster::eval
