#pragma once

#include <map>
#include <set>
#include <string>

#include "roles/coordinator/scheduling/text_draft.h"

namespace muster::roles::coordinator {

// Finds leased texts that another machine would finish sooner, for the end of a job. An object
// serves one round of grants.
class TextStragglers {
 public:
  // `batches` and the parts that `situation` refers to outlive the object.
  TextStragglers(const Situation& situation, TextBatches& batches, Instant now);

  // Adds texts that wait behind another machine's full batch, and takes them out of that batch.
  void take_waiting(TextDraft& draft);

  // Adds copies. The first answer counts, and the other machine is told to stop.
  //
  // A text is copied if its machine is overdue, if the copier generates twice as fast and would
  // reach the token limit first, if the copier is idle and could have generated it four times, or
  // if its machine has not shown its speed (may_be_much_slower()). A check is copied only by an
  // idle machine. A dishonest machine could seem fast, so it gets no copy of a young lease unless
  // one vote is enough anyway.
  void copy_late(TextDraft& draft) const;

 private:
  [[nodiscard]] bool would_overtake(const TextBatch& copier, const TextBatch& holder,
                                    const Lease& lease) const;
  [[nodiscard]] bool may_be_much_slower(const std::string& machine, const Lease& lease) const;
  [[nodiscard]] bool is_late_for(const std::string& machine, const Lease& lease,
                                 const Item& item) const;
  [[nodiscard]] bool may_copy(const std::string& machine, const Item& item,
                              size_t late_holders) const;

  Situation situation_;
  TextBatches& batches_;
  Instant now_;
  std::set<std::string> idle_;  // At the start of the round.
  // For each machine with a queue at that time: how many of its texts are running.
  std::map<std::string, size_t> running_;
};

}  // namespace muster::roles::coordinator
