#pragma once

#include <map>
#include <string>
#include <vector>

#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// What the engines of one machine hold, and how much they should. Counts are for all its engines
// together, because the worker spreads the items over them.
struct TextBatch {
  size_t texts = 0, checks = 0;     // Leased and not answered.
  uint32_t max_batch = UINT32_MAX;  // The lowest Item::max_batch among them.
  size_t unconfirmed_bytes = 0;     // Of grants that may not have arrived yet.
  size_t engines = 1;
  size_t capacity = 1;  // The texts that it runs at once.
  size_t queue = 0;     // The further ones that fill free places until the next grant arrives.
  // Its part of the job's open texts and checks. With these, all machines would finish together.
  size_t text_share = 0, check_share = 0;
  // As in TextMeter, or else the median of the other machines. 0: nobody has been measured.
  double seconds_per_token = 0;
  // The same from finished texts alone. Otherwise each text that is taken from a machine that hangs
  // would give it more time for the rest.
  double seconds_per_finished_token = 0;
  bool is_measured = false;
  bool is_overdue = false;  // One of its leases is.

  // Counts a leased item.
  void add(const Item& item);
  // The most texts that it gets, and the most checks.
  [[nodiscard]] size_t limit() const { return capacity + queue; }
  // Whether the machine has answered nothing for clearly longer than this lease should take.
  [[nodiscard]] bool is_late_with(const Lease& lease, const Leases& leases, Instant now) const;
};

using TextBatches = std::map<std::string, TextBatch>;

// The batch of each lent machine. Costs a pass over the machines and the leased texts.
TextBatches plan_batches(const Situation& situation, Instant now);

// The items of the machine's leases that generate text.
std::vector<const Item*> leased_texts(const Items& items, const Leases& leases,
                                      const std::string& machine);

}  // namespace muster::roles::coordinator
