#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/rng.h"
#include "roles/coordinator/voting/votes.h"
#include "sim/checkers/ledger.h"

namespace muster::sim {

// These keys are made for every third message, so they hold names as hashes.
using EpochKey = std::tuple<uint64_t, uint32_t, uint64_t>;  // {job, run, epoch}

template <typename Message>
EpochKey epoch_key(const Message& message) {
  return {mix(message.job()), message.run(), message.epoch()};
}

struct FeedKey {
  uint64_t next, store;
  EpochKey reader;
  auto operator<=>(const FeedKey&) const = default;
};

// An answer, in the form in which two can be compared.
roles::coordinator::Vote as_vote(const KnownRecord& known);

// The requested answers that each coordinator has certainly read: those before the cursor from
// which it asks a storage node for more.
class ReadAnswers {
 public:
  using Answers = std::map<std::pair<uint32_t, std::string_view>, const KnownRecord*>;

  // `counts` says whether a coordinator would use the record. `ledger` outlives the object.
  ReadAnswers(Ledger& ledger, std::function<bool(const pb::Record&)> counts)
      : ledger_(ledger), counts_(std::move(counts)) {}

  // Takes every message that is sent.
  void see(const Node& sender, const pb::Envelope& envelope);
  // By item and machine.
  [[nodiscard]] const Answers& of(const EpochKey& reader) { return read_[reader]; }

 private:
  void on_feed(const Node& store, const pb::Feed& feed);

  Ledger& ledger_;
  std::function<bool(const pb::Record&)> counts_;
  std::map<FeedKey, Answers> sent_;
  std::map<EpochKey, Answers> read_;
};

}  // namespace muster::sim
