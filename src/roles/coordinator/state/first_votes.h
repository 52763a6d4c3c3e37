#pragma once

#include <map>
#include <vector>

#include "roles/coordinator/state/items.h"
#include "roles/reusable_answers.h"

// Stored votes that a job starts from: an answer that one vote settled, or the unfinished answer of
// an open item (docs/internals/reuse.md).
namespace muster::roles::coordinator {

// Fills in `result.first_votes` if a single vote settled the item or one of its segments. `result`
// already has the item's responses.
void describe_first_votes(const Item& item, pb::ItemResult& result);

// The unfinished answer of one of the job's items, as in roles/stored_answers.h. It ends before the
// first segment that is unanswered or disputed, and has up to `wanted` voters for each.
pb::ItemResult unfinished_answer(const Items& items, uint32_t index, size_t wanted);

class FirstVotes {
 public:
  // A job that wants one vote reuses a settled answer as it is, so it adds only unfinished ones.
  void add(const ReusableAnswers& answers, bool only_unfinished) {
    answers_.merge(answers.with_first_votes(only_unfinished));
  }

  // The earlier votes on an open item or segment, in a job of `job_items`. There are none once the
  // text has parted from the earlier one. It parses the whole stored answer.
  [[nodiscard]] std::vector<Vote> find(const Item& item, size_t job_items) const;

 private:
  std::map<uint32_t, ReusableAnswers> answers_;
};

}  // namespace muster::roles::coordinator
