#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace muster::eval {

// A group of built-in tasks, as lm-eval defines it.
struct Group {
  std::string name, alias, version;   // The alias may be empty.
  std::vector<std::string> children;  // Tasks and groups.
  std::vector<std::string> metrics;   // Aggregated, weighted by size; may be empty.
};

// Parents come before their children.
const std::vector<Group>& groups();

// Null if there is no such group.
const Group* find_group(std::string_view name);

// The tasks of a group and of its subgroups, in order.
std::vector<std::string> tasks_of(const Group& group);

// What --tasks names.
struct Selection {
  std::vector<std::string> tasks;   // Each once, in the order in which they were first named.
  std::vector<std::string> groups;  // Those that are not part of another selected group.
};

// Expands the names of tasks, groups and lm-eval's tags, and patterns with *, ? or [...].
// kUnsupported: a word matches nothing. kInvalidArgument: a word is given twice.
Result<Selection> select_tasks(const std::vector<std::string>& words);

// Whether `word` selects at least one of these built-in tasks.
bool selects_any(const std::string& word, const std::vector<std::string>& tasks);

// Numbers of few-shot examples, by words like those of --tasks.
using NamedShots = std::map<std::string, int64_t>;

// Adds an entry for each built-in task that a word selects. Of several words, the one that selects
// the fewest tasks wins, and then the first in the map. python/muster/tasks/catalog.py does the
// same.
NamedShots shots_by_task(NamedShots shots);

// Whether select_tasks() takes the word as a pattern.
bool is_task_pattern(std::string_view word);

}  // namespace muster::eval
