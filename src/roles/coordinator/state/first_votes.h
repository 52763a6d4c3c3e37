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
  // `wanted` is the job's redundancy.
  explicit FirstVotes(size_t wanted) : wanted_(wanted) {}

  // A job that wants one vote reuses a settled answer as it is, so it adds only open ones.
  void add(const ReusableAnswers& answers) {
    answers_.merge(answers.with_first_votes(wanted_ == 1));
  }

  // The stored votes on an open item or segment, in a job of `job_items`, in order of arrival.
  // There are none once the text has parted from the earlier one. It parses the whole stored
  // answer.
  [[nodiscard]] std::vector<Vote> find(const Item& item, size_t job_items) const;

 private:
  size_t wanted_;
  std::map<uint32_t, ReusableAnswers> answers_;
};

}  // namespace muster::roles::coordinator
