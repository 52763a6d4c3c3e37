#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "eval/item_list.h"
#include "roles/coordinator/voting/item_votes.h"
#include "wire/job_limits.h"

namespace muster::roles::coordinator {

constexpr size_t kCheckedTokenCost = 4;  // As in Item::bytes. A draft is scored like text.

using ItemIndices = std::set<uint32_t>;

// One item of a job: what is asked, who has answered, what came of it.
//
// Each segment of a long text is voted on as an item of its own. The text's place among the job's
// items holds the open segment, and in the end the whole text, which has no votes of its own.
struct Item {
  static constexpr int kExcludedAt = 2;  // Failures of one machine on it.

  [[nodiscard]] uint32_t index() const { return job_index; }
  [[nodiscard]] std::string digest() const { return std::string(request_digest.view()); }
  [[nodiscard]] int request_count() const { return static_cast<int>(facts->requests); }
  [[nodiscard]] bool is_settled() const { return votes_at_settling > 0; }
  [[nodiscard]] bool is_open() const { return !is_settled() && !has_failed; }
  // It is a settled part of a text, which does not count as a settled item.
  [[nodiscard]] bool is_settled_segment() const;
  // Its only request is for generated text.
  [[nodiscard]] bool generates() const { return max_tokens > 0; }
  [[nodiscard]] bool excludes(const std::string& machine) const;
  [[nodiscard]] std::set<std::string> excluded() const;
  // Its next voter is drawn by lot: some answers do not agree, an attempt has failed, a text was
  // repaired, or it is a probe.
  [[nodiscard]] bool needs_lot() const {
    return is_contested() || !failures.empty() || votes.count().was_repaired || is_probe;
  }
  [[nodiscard]] bool is_contested() const {
    return votes.disputed() || votes.count().is_contradicted;
  }
  // A reused value may be a whole text, whose votes are on its first segment.
  [[nodiscard]] Settlement settlement() const {
    return is_settled() && !is_reused ? Settlement{&value, votes_at_settling} : Settlement();
  }
  // Of a settled item, whose rules no longer matter. It refers to the item.
  [[nodiscard]] Decision decision() const {
    return decide(votes.ballot(), {.counts_late = counts_late}, settlement());
  }
  [[nodiscard]] bool is_late(const Vote& vote) const { return vote.is_late && !counts_late; }
  // Some vote on it is a segment that another follows.
  [[nodiscard]] bool continues() const;
  // It is open, and has no answer, or only the beginning of a text that nothing continues yet.
  [[nodiscard]] bool lacks_answer() const {
    return is_open() && (votes.size() == 0 || (!continued_text && continues()));
  }
  // The vote that stands for an open item: the one that its text is continued from, or else the
  // leading one. Null if there is none.
  [[nodiscard]] const Vote* first_answer() const;
  // The items that were voted on: a whole text's segments, or else itself.
  [[nodiscard]] std::vector<const Item*> parts() const {
    return segments.empty() ? std::vector{this} : segments;
  }
  [[nodiscard]] size_t text_bytes() const { return facts->text_bytes; }  // Of its requests.
  [[nodiscard]] bool is_large() const {
    return text_bytes() + facts->image_bytes > wire::kMaxOrdinaryItemBytes;
  }
  [[nodiscard]] bool shares_images_with(const Item& other) const {
    return facts->images > 0 && facts->prefix_hash == other.facts->prefix_hash;
  }
  [[nodiscard]] size_t message_bytes() const;  // An upper bound on the size of requests().

  // These two decode the item. The cost of requests() grows with the prompt.
  // It adds the item's images to `images`.
  [[nodiscard]] pb::ItemRequests requests(eval::ImageMap* images = nullptr) const;
  [[nodiscard]] eval::Item for_scoring() const {
    return source->read(task_index, eval::Detail::kScoring);
  }

  // Also derives the measures of work from `facts` and `segment`.
  void set_requests(uint32_t index, const Digest& digest);

  const eval::ItemList* source = nullptr;  // The items of its task, or those appended with it.
  const eval::ItemFacts* facts = nullptr;
  uint32_t task_index = 0;  // In `source`.
  uint32_t job_index = 0;
  size_t task = 0;
  uint32_t prefix = 0;    // The first item whose context begins like this one's; at most index().
  uint32_t position = 0;  // In lease order, where the items of one prefix follow each other.
  // The position at which its block begins: up to 64 items of one prefix, which the same machines
  // should answer.
  uint32_t block = 0;
  Digest request_digest;  // A later segment has its own.
  size_t bytes = 0;       // The measure of work: its text, plus 64 per token that may be generated.
  uint32_t max_tokens = 0;  // That may be generated.
  bool is_long = false;     // It has a rolling or generate request, which takes many passes.
  ItemVotes votes;
  std::map<std::string, int> failures;  // By machine.
  std::string last_failure;             // What the engine said, or why the item has failed.
  Vote value;                           // Once settled; of no machine. Its tolerance is the item's.
  size_t votes_at_settling = 0;         // 0: open.
  size_t needed = 0;                    // Agreeing votes it still wants, open leases not counted.
  bool is_check = false;                // A lone answer to it gets a second vote.
  bool is_required_check = false;       // The same, however slow the other machines are.
  bool provisional = false;             // It has a lone answer, and wants no other.
  bool by_machine = false;              // Every owner has voted: votes of machines count.
  bool counts_late = false;             // As in VotingRules.
  bool has_waited = false;              // Nobody else could vote on it for the quorum wait.
  bool trusted_alone = false;           // Settled so: one trusted answer was all it wanted.
  bool is_unanswered = false;           // lacks_answer(), as VoteDemand last counted it.
  bool acknowledged = false;
  bool is_reused = false;             // Its value is from the database.
  bool was_won_by_one_owner = false;  // That owner had outvoted another there.
  bool had_reused_vote = false;       // Its researcher could know the answer from another run.
  std::string chosen;                 // Disputed, or failed before: who is to vote next, by lot.
  Instant chosen_until{};
  bool has_failed = false;     // It gets no value under this epoch. See ItemFailures.
  bool is_impossible = false;  // As in pb::ItemResult.
  bool is_probe = false;       // It shows whether any item of its task can be answered.
  // After a crash, and until its next vote: the most items that an engine may have along with it,
  // including itself.
  uint32_t max_batch = UINT32_MAX;

  // The members below describe a generation.
  // The item at the next position has the same document and prompt, or the same images.
  bool has_next_sample = false;
  uint32_t segment = 0;                  // Its number within the text.
  const Item* previous = nullptr;        // The segment before it.
  std::vector<const Item*> segments;     // Of a whole text that has several.
  std::vector<uint32_t> earlier_tokens;  // Of the segments before an open one.
  // These three are explained at LongTexts.
  bool is_ahead = false;
  std::optional<uint64_t> continued_text;  // Vote::text of the vote that the next segment follows.
  bool waits_to_settle = false;            // The next segment has failed while it was ahead.
};

}  // namespace muster::roles::coordinator
