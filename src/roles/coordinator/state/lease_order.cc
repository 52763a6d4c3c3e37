#include "roles/coordinator/state/lease_order.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "wire/bounds.h"

namespace muster::roles::coordinator {
namespace {

// Contexts that are equal this far probably share their few-shot examples.
constexpr size_t kSharedPrefixBytes = 256;

bool are_samples(const Item& a, const Item& b) {
  return a.generates() && b.generates() && a.task == b.task && a.item->doc_id == b.item->doc_id &&
         a.item->requests.front().context == b.item->requests.front().context;
}

}  // namespace

std::vector<uint32_t> assign_lease_order(std::vector<Item>& items) {
  std::vector<uint32_t> order;
  std::map<std::string_view, uint32_t> first_with;
  for (Item& item : items) {
    item.prefix = item.index();
    order.push_back(item.index());
    if (item.index() > 0 && are_samples(items[item.index() - 1], item)) {
      items[item.index() - 1].has_next_sample = true;
      item.prefix = items[item.index() - 1].prefix;
    }
    if (item.item->requests.empty()) continue;
    const std::string_view context = item.item->requests.front().context;
    if (context.size() < kSharedPrefixBytes) continue;
    const std::string_view start = context.substr(0, kSharedPrefixBytes);
    item.prefix = first_with.try_emplace(start, item.index()).first->second;
  }
  std::stable_sort(order.begin(), order.end(),
                   [&](uint32_t a, uint32_t b) { return items[a].prefix < items[b].prefix; });
  for (uint32_t i = 0, block = 0; i < order.size(); ++i) {
    Item& item = items[order[i]];
    if (item.prefix != items[order[block]].prefix || i - block == wire::kMostLeaseItems) block = i;
    item.position = i;
    item.block = block;
  }
  return order;
}

}  // namespace muster::roles::coordinator
