#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "eval/item.h"
#include "eval/item_facts.h"

namespace muster::eval {

// How much of an item to read. The other members are empty.
enum class Detail : uint8_t {
  kScoring,   // What judging an answer needs: all but the contexts and the JSON members.
  kRequests,  // All but `doc`, `messages` and `columns`.
  kAll,
};

// The items of a task. A list is cheap to copy, and several threads may read it.
//
// An item may be decoded each time it is read (wire/pages/item_spool.h), so every accessor returns
// a temporary. Name the item before you keep a reference or a view into it.
class ItemList {
 public:
  using Reader = std::function<Item(size_t index, Detail detail)>;

  struct Iterator {
    using iterator_category = std::input_iterator_tag;
    using value_type = Item;
    using difference_type = std::ptrdiff_t;
    using pointer = void;
    using reference = Item;

    Item operator*() const { return list->read(index, Detail::kAll); }
    Iterator& operator++() {
      ++index;
      return *this;
    }
    Iterator operator++(int) { return {list, index++}; }
    bool operator==(const Iterator&) const = default;

    const ItemList* list = nullptr;
    size_t index = 0;
  };

  ItemList() = default;
  ItemList(std::vector<Item> items);
  ItemList(std::initializer_list<Item> items) : ItemList(std::vector<Item>(items)) {}
  // `reader` is thread-safe, and always returns the same item for an index.
  static ItemList on_demand(size_t size, Reader reader);
  // The items of all `lists`, in order. It reads none of them.
  static ItemList joined(std::vector<ItemList> lists);

  [[nodiscard]] size_t size() const;
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] Item read(size_t index, Detail detail) const;  // index < size() (checked).
  // These results are const, so that an assignment to the temporary does not compile.
  const Item operator[](size_t index) const { return read(index, Detail::kAll); }
  [[nodiscard]] const Item at(size_t index) const { return (*this)[index]; }
  [[nodiscard]] const Item front() const { return (*this)[0]; }
  [[nodiscard]] const Item back() const { return (*this)[size() - 1]; }
  [[nodiscard]] Iterator begin() const { return {this, 0}; }
  [[nodiscard]] Iterator end() const { return {this, size()}; }

  // These four views read no item until they are read themselves.
  [[nodiscard]] ItemList select(std::vector<size_t> indices) const;
  [[nodiscard]] ItemList slice(size_t from, size_t to) const;  // from <= to <= size().
  // Each item `samples` times in a row, with its sample_number(). Items have one generation each.
  [[nodiscard]] ItemList repeated(uint32_t samples) const;
  // Applies `change` to the settings of each generation. `index` is that in unrepeated().
  [[nodiscard]] ItemList with_generation(
      std::function<void(size_t index, Generation& generation)> change) const;

  // The argument of repeated(), or 1, and the list that it was applied to.
  [[nodiscard]] uint32_t samples() const { return samples_; }
  [[nodiscard]] ItemList unrepeated() const;

  // One entry per item. It reads and hashes every request, unless keep_facts() has done so.
  [[nodiscard]] std::shared_ptr<const std::vector<ItemFacts>> facts() const;
  void keep_facts() { facts_ = facts(); }

  // For builders of small lists: these bring all items into memory. A reference is valid until the
  // list is copied or changed.
  std::vector<Item>& edit();
  void push_back(Item item) { edit().push_back(std::move(item)); }
  Item& emplace_back() { return edit().emplace_back(); }

 private:
  struct Source {
    size_t size;
    Reader read;
  };

  std::shared_ptr<std::vector<Item>> held_;  // At most one of these two is set.
  std::shared_ptr<const Source> source_;
  uint32_t samples_ = 1;
  std::shared_ptr<const std::vector<ItemFacts>> facts_;
};

}  // namespace muster::eval
