#include "eval/item_list.h"

#include <algorithm>

#include "base/check.h"
#include "eval/thinking.h"

namespace muster::eval {
namespace {

// A list in memory omits the same members as a stored one, so no reader can depend on its kind.
Item reduced_to(Detail detail, Item item) {
  if (detail == Detail::kAll) return item;
  item.doc = item.messages = item.columns = nullptr;
  if (detail == Detail::kRequests) return item;
  for (Request& request : item.requests) request.context.clear();
  return item;
}

bool lacks_prompt_thinking(const Item& item) {
  if (item.requests.empty()) return false;
  const Generation& generation = item.requests.front().generation;
  return separates_thinking(generation) && !generation.prompt_thinking;
}

bool are_samples(const Item& a, const Item& b) {
  const auto generates = [](const Item& item) {
    return !item.requests.empty() && item.requests.front().kind == Kind::kGenerate;
  };
  return generates(a) && generates(b) && a.doc_id == b.doc_id &&
         a.requests.front().context == b.requests.front().context &&
         a.requests.front().images == b.requests.front().images;
}

}  // namespace

ItemList::ItemList(std::vector<Item> items)
    : held_(std::make_shared<std::vector<Item>>(std::move(items))) {}

ItemList ItemList::on_demand(size_t size, Reader reader) {
  ItemList list;
  list.source_ = std::make_shared<const Source>(Source{size, std::move(reader)});
  return list;
}

ItemList ItemList::joined(std::vector<ItemList> lists) {
  std::vector<size_t> ends;
  size_t total = 0;
  for (const ItemList& list : lists) ends.push_back(total += list.size());
  return on_demand(total, [lists = std::move(lists), ends](size_t index, Detail detail) {
    const auto list = static_cast<size_t>(std::ranges::upper_bound(ends, index) - ends.begin());
    return lists[list].read(index - (list == 0 ? 0 : ends[list - 1]), detail);
  });
}

size_t ItemList::size() const {
  if (source_) return source_->size * samples_;
  return held_ ? held_->size() * samples_ : 0;
}

Item ItemList::read(size_t index, Detail detail) const {
  MUSTER_CHECK(index < size());
  const size_t stored = index / samples_;
  const auto read_stored = [&](Detail wanted) {
    return source_ ? source_->read(stored, wanted) : reduced_to(wanted, (*held_)[stored]);
  };
  Item item = read_stored(detail);
  if (lacks_prompt_thinking(item)) {
    Request& request = item.requests.front();
    const std::string prompt = detail == Detail::kScoring
                                   ? read_stored(Detail::kRequests).requests.front().context
                                   : request.context;
    const std::string marker = request.generation.unawaited_think_end;
    prepare_to_split(prompt, marker, request.generation);
  }
  if (samples_ > 1) {
    uint32_t& number = item.requests.front().generation.repeat;
    number = sample_number(number, static_cast<uint32_t>(index % samples_));
  }
  return item;
}

ItemList ItemList::select(std::vector<size_t> indices) const {
  const size_t count = indices.size();
  return on_demand(count, [all = *this, chosen = std::move(indices)](size_t index, Detail detail) {
    return all.read(chosen[index], detail);
  });
}

ItemList ItemList::slice(size_t from, size_t to) const {
  MUSTER_CHECK(from <= to && to <= size());
  if (to - from == size()) return *this;
  return on_demand(to - from, [all = *this, from](size_t index, Detail detail) {
    return all.read(from + index, detail);
  });
}

ItemList ItemList::repeated(uint32_t samples) const {
  MUSTER_CHECK(samples_ == 1 && samples >= 1);
  ItemList list = unrepeated();
  list.samples_ = samples;
  return list;
}

ItemList ItemList::with_generation(std::function<void(size_t, Generation&)> change) const {
  Reader changed = [all = unrepeated(), apply = std::move(change)](size_t index, Detail detail) {
    Item item = all.read(index, detail);
    for (Request& request : item.requests) {
      if (request.kind == Kind::kGenerate) apply(index, request.generation);
    }
    return item;
  };
  return on_demand(size() / samples_, std::move(changed)).repeated(samples_);
}

ItemList ItemList::unrepeated() const {
  ItemList list;
  list.held_ = held_;
  list.source_ = source_;
  return list;
}

std::shared_ptr<const std::vector<ItemFacts>> ItemList::facts() const {
  if (facts_) return facts_;
  auto all = std::make_shared<std::vector<ItemFacts>>();
  all->reserve(size());
  const ItemList stored = unrepeated();
  Item previous;
  for (size_t index = 0; index < stored.size(); ++index) {
    Item item = stored.read(index, Detail::kRequests);
    ItemFacts own = measure_item(item);
    own.follows_sample = are_samples(previous, item);
    for (const Digest& digest : sample_digests(item.requests, samples_)) {
      own.digest = digest;
      all->push_back(own);
      own.follows_sample = true;
    }
    previous = std::move(item);
  }
  return all;
}

std::vector<Item>& ItemList::edit() {
  if (held_.use_count() != 1 || samples_ > 1) *this = ItemList(std::vector<Item>(begin(), end()));
  facts_.reset();
  return *held_;
}

}  // namespace muster::eval
