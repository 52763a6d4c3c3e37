#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "roles/coordinator/state/item.h"
#include "roles/reusable_answers.h"

// An answer that one vote settled is the first vote in a later job that wants more of them
// (docs/internals/reuse.md).
namespace muster::roles::coordinator {

// Fills in `result.first_votes` if a single vote settled the item or one of its segments. `result`
// already has the item's responses.
void describe_first_votes(const Item& item, pb::ItemResult& result);

class FirstVotes {
 public:
  FirstVotes() = default;
  explicit FirstVotes(const ReusableAnswers& answers) : answers_(answers.with_first_votes()) {}

  void add(const ReusableAnswers& answers) { answers_.merge(answers.with_first_votes()); }

  // The earlier vote on an open item or segment, in a job of `job_items`. There is none once the
  // text has parted from the earlier one. It parses the whole stored answer.
  [[nodiscard]] std::optional<Vote> find(const Item& item, size_t job_items) const;

 private:
  std::map<uint32_t, ReusableAnswers> answers_;
};

}  // namespace muster::roles::coordinator
