#include "roles/coordinator/state/frozen_requests.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "wire/generation_limits.h"
#include "wire/job_limits.h"

namespace muster::roles::coordinator {

// Pages check every item in full, but without the model's generation defaults.
std::string excess_of(const eval::ItemFacts& item) {
  if (item.text_bytes > wire::kMaxItemTextBytes) {
    return "asks for " + std::to_string(item.text_bytes >> 10) + " KiB of text; an item may have " +
           std::to_string(wire::kMaxItemTextBytes >> 10) + " KiB";
  }
  if (item.kind != eval::Kind::kGenerate) return "";
  if (item.requests > 1) return "has other requests beside a generation";
  if (item.max_tokens > 0 && item.max_tokens <= kMaxGeneratedTokens) return "";
  return "asks for " + std::to_string(item.max_tokens) + " tokens; max_gen_toks must be 1 to " +
         std::to_string(kMaxGeneratedTokens);
}

std::vector<Item> FrozenRequests::freeze(std::shared_ptr<const FrozenTasks> tasks) {
  tasks_ = std::move(tasks);
  size_t count = 0;
  for (const FrozenTask& task : *tasks_) count += task.items.size();
  std::vector<Item> items;
  items.reserve(count);
  std::vector<Digest> digests;
  uint32_t max_tokens = 0;
  for (size_t task = 0; task < tasks_->size(); ++task) {
    const auto first = std::ssize(digests);
    const eval::ItemList& source = (*tasks_)[task].items;
    uint32_t task_index = 0;
    for (const eval::ItemFacts& facts : *facts_.emplace_back(source.facts())) {
      Item item{.source = &source, .facts = &facts, .task_index = task_index++, .task = task};
      digests.push_back(facts.digest);
      item.set_requests(static_cast<uint32_t>(items.size()), facts.digest);
      max_tokens = std::max(max_tokens, facts.max_tokens);
      const std::string excess = too_large_.empty() ? excess_of(facts) : "";
      if (!excess.empty()) too_large_ = name_of(item).append(" ").append(excess);
      items.push_back(std::move(item));
    }
    const std::vector<Digest> own(digests.begin() + first, digests.end());
    task_digests_.emplace_back(eval::frozen_digest(own).view());
  }
  if (items.size() > wire::kMaxJobItems)
    too_large_ = "the job has more than a million items; use --limit";
  digest_ = std::string(eval::frozen_digest(digests).view());
  index_limit_ = items.size() * (1 + max_tokens / kSegmentTokens);
  stride_ = static_cast<uint32_t>(items.size());
  return items;
}

void FrozenRequests::open(FrozenTask task, const std::string& job) {
  tasks_ = open_tasks_ = std::make_shared<FrozenTasks>();
  open_tasks_->push_back(std::move(task));
  sources_ = std::make_shared<std::vector<Source>>(wire::kMaxOpenJobItems);
  digest_ = std::string(sha256("open " + job).view());
  task_digests_ = {digest_};
  stride_ = wire::kMaxOpenJobItems;
  index_limit_ = size_t{stride_} * (1 + kMaxGeneratedTokens / kSegmentTokens);
}

std::vector<Item> FrozenRequests::append(const std::shared_ptr<const eval::ItemList>& list) {
  FrozenTask& task = open_tasks_->front();
  auto next = static_cast<uint32_t>(task.items.size());
  MUSTER_CHECK(next + list->size() <= stride_);
  std::vector<Item> items;
  for (const eval::ItemFacts& facts : *facts_.emplace_back(list->facts())) {
    const auto own_index = static_cast<uint32_t>(items.size());
    (*sources_)[next] = {list, own_index};
    items.push_back({.source = list.get(), .facts = &facts, .task_index = own_index});
    items.back().set_requests(next++, facts.digest);
  }
  task.documents = next;
  task.items = eval::ItemList::on_demand(next, [all = sources_](size_t i, eval::Detail detail) {
    return (*all)[i].list->read((*all)[i].index, detail);
  });
  return items;
}

std::string FrozenRequests::name_of(const Item& item) const {
  const int64_t number = can_grow() ? item.index() % stride_ : item.facts->doc_id;
  return (*tasks_)[item.task].task + " item " + std::to_string(number) +
         (item.segment > 0 ? ", segment " + std::to_string(item.segment + 1) : "");
}

}  // namespace muster::roles::coordinator
