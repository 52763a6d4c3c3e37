#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "roles/coordinator/scheduling/text_draft.h"
#include "roles/coordinator/scheduling/text_stragglers.h"

namespace muster::roles::coordinator {

// Chooses the texts and checks of new leases in one round of grants. Each lease must be added to
// the situation before the next is chosen.
//
// A machine holds a batch, which further leases refill as its texts end. The round offers each
// source to all machines before the next source.
class TextAllocator {
 public:
  enum class Source : uint8_t {
    kOwn,         // Items that it was drawn for, and segments and turns that follow its cache.
    kChecks,      // Its share of them, from a random place, so that machines cannot pair up.
    kMoreChecks,  // Those that are left because other machines may not check them.
    kTexts,       // Its share of them: later segments, then texts with its last prefix, then any.
    kMoreTexts,   // Those that are left because another machine is pausing or loading.
    kRetries,     // With nothing else to do: an item that it has just failed on.
    kWaiting,     // Texts in another machine's queue. The caller recalls them from that machine.
    kLate,        // Copies of what slow or stalled machines hold.
  };

  // The parts that `situation` refers to outlive the object.
  TextAllocator(const Situation& situation, Instant now);

  // None if the source has nothing for this machine, or the machine has no room.
  std::optional<Lease> next_lease(const std::string& machine, Source source, Rng& rng);

 private:
  [[nodiscard]] std::set<uint32_t> with_free_places(const std::set<uint32_t>& positions) const;
  [[nodiscard]] const std::set<uint32_t>& open_texts() const {
    return unleased_texts_ ? *unleased_texts_ : situation_.items.demand().text_positions();
  }
  void find_turns();
  void find_room_for_limited();
  [[nodiscard]] bool takes_leftovers(const std::string& machine) const;
  [[nodiscard]] bool may_send_to(const TextBatch& batch) const;
  bool offer(const Item& item, size_t limit, TextDraft& draft) const;
  void offer_own(bool takes_retries, TextDraft& draft) const;
  void offer_turns(TextDraft& draft) const;
  void offer_checks(size_t limit, Rng& rng, TextDraft& draft) const;
  void offer_texts(Rng& rng, TextDraft& draft) const;
  void offer_from(const std::set<uint32_t>& positions, uint32_t start, size_t limit,
                  TextDraft& draft) const;
  [[nodiscard]] uint32_t random_block(const std::set<uint32_t>& positions, Rng& rng) const;

  Situation situation_;
  Instant now_;
  TextBatches batches_;
  TextStragglers stragglers_;
  // Near the end, the positions that need another lease. They save each machine a search.
  std::optional<std::set<uint32_t>> unleased_texts_, unleased_checks_;
  std::multimap<std::string, const Item*> own_;    // By machine.
  std::multimap<std::string, const Item*> turns_;  // By the machine that has the parent cached.
  std::set<std::string> draining_;                 // They get no new conversations or checks.
  std::vector<const Item*> later_segments_;        // That nobody is generating.
  size_t unconfirmed_bytes_ = 0;
};

}  // namespace muster::roles::coordinator
