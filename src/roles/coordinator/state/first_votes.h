#pragma once

#include <map>
#include <vector>

#include "roles/coordinator/state/items.h"
#include "roles/reusable_answers.h"

// Stored votes that a job starts from: those of an answer that one vote settled, or of an open
// item (docs/internals/reuse.md).
namespace muster::roles::coordinator {

// Fills in `result.first_votes` if a single vote settled the item or one of its segments. `result`
// already has the item's responses.
void describe_first_votes(const Item& item, pb::ItemResult& result);

// The votes on one of the job's items, or on one segment, as the database keeps them.
pb::OpenVotes stored_votes(const Item& part);

class FirstVotes {
 public:
  // `only_open` leaves out settled answers, which a job with one vote reuses as they are.
  void add(const ReusableAnswers& answers, bool only_open) {
    answers_.merge(answers.with_first_votes(only_open));
  }

  // The stored votes on an open item or segment, in a job of `job_items`, the earliest first.
  // There are none once the text has parted from the earlier one. It parses the whole stored
  // answer.
  [[nodiscard]] std::vector<Vote> find(const Item& item, size_t job_items) const;

 private:
  std::map<uint32_t, ReusableAnswers> answers_;
};

}  // namespace muster::roles::coordinator
