#include "roles/coordinator/state/lease_order.h"

#include <algorithm>
#include <map>

#include "wire/bounds.h"

namespace muster::roles::coordinator {

std::vector<uint32_t> assign_lease_order(std::vector<Item>& items) {
  std::vector<uint32_t> order;
  std::map<uint64_t, uint32_t> first_with;
  for (Item& item : items) {
    item.prefix = item.index();
    order.push_back(item.index());
    if (item.facts->follows_sample) {
      items[item.index() - 1].has_next_sample = true;
      item.prefix = items[item.index() - 1].prefix;
    }
    if (item.facts->prefix_hash == 0) continue;
    item.prefix = first_with.try_emplace(item.facts->prefix_hash, item.index()).first->second;
  }
  std::stable_sort(order.begin(), order.end(),
                   [&](uint32_t a, uint32_t b) { return items[a].prefix < items[b].prefix; });
  for (uint32_t i = 0, block = 0; i < order.size(); ++i) {
    Item& item = items[order[i]];
    if (item.prefix != items[order[block]].prefix || i - block == wire::kMostLeaseItems) block = i;
    if (i > 0 && item.shares_images_with(items[order[i - 1]]))
      items[order[i - 1]].has_next_sample = true;
    item.position = i;
    item.block = block;
  }
  return order;
}

}  // namespace muster::roles::coordinator
