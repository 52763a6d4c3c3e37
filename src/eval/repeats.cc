#include "eval/repeats.h"

#include <algorithm>
#include <map>

namespace muster::eval {
namespace {

bool item_generates(const Item& item) { return item.requests.front().kind == Kind::kGenerate; }

}  // namespace

Status check_can_repeat(const ItemList& items) {
  std::optional<int64_t> previous;
  bool samples = true;
  for (size_t i = 0; i < items.size(); ++i) {
    const Item item = items.read(i, Detail::kScoring);
    if (!item_generates(item) || previous == item.doc_id) {
      return fail(Code::kUnsupported,
                  "it already has several requests per document; run it without --repeats");
    }
    previous = item.doc_id;
    samples &= item.requests.front().generation.do_sample.value_or(false);
  }
  if (samples) return {};
  return fail(Code::kUnsupported,
              "--repeats needs sampling, or all samples would be equal; add --gen_kwargs "
              "do_sample=True,temperature=0.6");
}

uint32_t own_samples(const Json& config) {
  constexpr int64_t kMaxOwnSamples = 1024;  // As wire::kMaxRepeats.
  return static_cast<uint32_t>(
      std::clamp<int64_t>(get_int(config, kSamplesKey).value_or(1), 1, kMaxOwnSamples));
}

uint32_t samples_per_document(const TaskData& task, uint32_t repeats) {
  if (repeats <= 1) repeats = own_samples(task.config);
  for (size_t i = 0; repeats > 1 && i < task.items.size(); ++i) {
    if (item_generates(task.items.read(i, Detail::kScoring))) return repeats;
  }
  return 1;
}

Status add_samples(uint32_t repeats, TaskData& task) {
  const uint32_t samples = samples_per_document(task, repeats);
  if (samples == 1) return {};
  if (const Status possible = check_can_repeat(task.items); !possible) {
    return fail(possible.error().in(task.task));
  }
  task.items = task.items.repeated(samples);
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
