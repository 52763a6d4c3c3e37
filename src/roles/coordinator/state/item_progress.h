#pragma once

#include <cstddef>
#include <set>
#include <span>
#include <string>

#include "roles/coordinator/state/item.h"
#include "wire/bounds.h"
#include "wire/model/text_cuts.h"

namespace muster::roles::coordinator {

// How far a job's items have come. A long text counts once, when all its segments have.
class ItemProgress {
 public:
  void set_size(size_t items) { size_ = items; }
  void note_settled() { ++settled_; }
  // The item is settled, and is no part of a longer text.
  void note_value(const Item& item);
  void note_acknowledged() { ++acknowledged_; }
  void note_reopened() { --settled_, --acknowledged_; }
  void note_failed() { ++failed_; }
  void note_answer(size_t task) { answered_tasks_.insert(task); }
  void note_class(const std::string& numeric_class) {
    if (classes_.size() < wire::kMostClasses) classes_.insert(numeric_class);
  }

  [[nodiscard]] size_t settled() const { return settled_; }
  [[nodiscard]] size_t acknowledged() const { return acknowledged_; }
  [[nodiscard]] size_t failed() const { return failed_; }
  [[nodiscard]] size_t open() const { return size_ - settled_ - failed_; }
  // The tasks in which some item has had a vote or a value.
  [[nodiscard]] const std::set<size_t>& answered_tasks() const { return answered_tasks_; }
  // Of the answers there were, the first kMostClasses.
  [[nodiscard]] const std::set<std::string>& answered_classes() const { return classes_; }
  // Of the texts that think or may be long. Generating others again costs little.
  [[nodiscard]] const std::string& cut_notice() const { return cuts_.notice(); }

  // Counts `items` again, and stops the process on a difference.
  void check(std::span<const Item> items) const;

 private:
  size_t size_ = 0;
  size_t settled_ = 0, acknowledged_ = 0, failed_ = 0;
  std::set<size_t> answered_tasks_;
  std::set<std::string> classes_;
  wire::CutWatch cuts_;
};

}  // namespace muster::roles::coordinator
