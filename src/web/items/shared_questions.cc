#include "web/items/shared_questions.h"

#include <algorithm>
#include "web/items/stored_task.h"
#include "wire/route.h"

namespace muster::web {

bool may_be_compared(const pb::JobRow& a, const pb::JobRow& b) {
  const wire::Route of_a = wire::route_of(a), of_b = wire::route_of(b);
  return of_a.is_upload() == of_b.is_upload() || a.is_imported() || b.is_imported() ||
         (!of_a.is_own_benchmark() && !of_b.is_own_benchmark());
}

bool SharedQuestions::are_in(const pb::JobRow& other, bool may_read) {
  if (!may_be_compared(run_, other)) return false;
  if (!wire::route_of(run_).is_upload() || !wire::route_of(other).is_upload()) {
    for (const std::string& task : run_.request().tasks()) {
      if ((task_.empty() || task == task_) && std::ranges::count(other.request().tasks(), task) > 0)
        return true;
    }
    return false;
  }
  // As in results::compare_runs(), only single tasks pair under different names.
  const bool are_single = run_.result().tasks_size() == 1 && other.result().tasks_size() == 1;
  for (const pb::TaskResult& own : run_.result().tasks()) {
    if (!task_.empty() && own.task() != task_) continue;
    for (const pb::TaskResult& task : other.result().tasks()) {
      const bool has_same_name = own.task() == task.task();
      if (has_same_name && !own.task_digest().empty() && own.task_digest() == task.task_digest())
        return true;
      if (may_read && (has_same_name || are_single) && pairs_with(own, other, task)) return true;
    }
  }
  return false;
}

bool SharedQuestions::pairs_with(const pb::TaskResult& own, const pb::JobRow& other,
                                 const pb::TaskResult& task) {
  constexpr size_t kSampledItems = 256;
  if (!own_questions_.contains(own.task()))
    own_questions_.emplace(own.task(), read_first_questions(archive_, run_, own, SIZE_MAX));
  const auto& all = own_questions_.at(own.task());
  ++reads_;
  const auto some = read_first_questions(archive_, other, task, kSampledItems);
  // A comparison of texts that are too large or gone goes by the tasks' names.
  if (!all || !some) return own.task() == task.task();
  return !results::pair_questions(*all, *some).pairs.empty();
}

}  // namespace muster::web
