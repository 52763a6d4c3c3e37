#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "roles/coordinator/state/feeds.h"
#include "roles/grants.h"
#include "roles/outbox.h"
#include "roles/repeat.h"
#include "roles/unsigned_records.h"
#include "wire/records/keys.h"
#include "wire/records/record.h"

namespace muster::roles::coordinator {

// The records of a run, at the storage view: what this coordinator puts there, what it reads there,
// and which stores do not do their duty by it.
//
// The run is sealed first: from then on no coordinator of a lower epoch gets anything acknowledged.
// What the stores feed counts if somebody answers for it who had the run: answers with the terms
// that asked for them, and whatever no honest store would keep is held against the one that feeds
// it. Stores that acknowledge or feed nothing, or feed what nobody signed, are named to the server,
// unless it is the server that has not been heard: all that stores say comes through it.
//
// A server that was restored from an older copy may not know who had the run since, and under which
// epochs. What such strangers left counts for nothing, and no store is blamed for having it.
class Journal {
 public:
  // `keys` outlives the object. `run_secret` is as in wire/records/record_batch.h.
  Journal(pb::JobKey key, const Keys& keys, std::string run_secret = "")
      : key_(std::move(key)),
        keys_(keys),
        run_secret_(std::move(run_secret)),
        own_batch_key_(batch_key(run_secret_, machine_id(keys.public_key()))) {}

  void set_view(Instant now, const pb::PoolState& state);
  // `life` tells this coordinator's seal from that of another under the same epoch.
  void seal(uint64_t life);
  // Of a run of so many items.
  void begin_reading(Instant now, size_t items) { feeds_.begin(now, items); }
  // The record of a settled item, under this epoch. It gets the responses when it is signed.
  void write(const pb::Settled& settled, Responses responses = {});

  struct Acknowledged {
    bool seal = false;
    std::vector<uint32_t> items;
  };
  // What is kept by all stores since this acknowledgement.
  Acknowledged acknowledge(Instant now, const std::string& store, const pb::PutDone& done);
  // The store has answered, though it refused.
  void on_refused(Instant now, const std::string& store) { outbox_.on_answer(now, store); }

  // Whether the batch is the next one of its store; then each of its records is to be taken.
  [[nodiscard]] bool take_batch(Instant now, const std::string& store, const pb::Feed& feed);
  struct Taken {
    OpenedRecord record;
    std::string owner;  // Of the machine that answers, when it was asked.
  };
  // Nothing: it is known already, or does not count.
  std::optional<Taken> take(Instant now, const std::string& store, const pb::SignedRecord& record,
                            const Assignments& assignments, Grants& grants);
  // The answers or settled items in a record that was taken. They share its digest. An error is the
  // author's fault, because a storage node cannot look into a batch.
  [[nodiscard]] Result<std::vector<OpenedRecord>> entries_of(OpenedRecord taken,
                                                             Grants& grants) const;
  // A store shows that somebody has sealed the run over this coordinator: under which epoch. Of one
  // who may have had the run; of a stranger once every member shows such a seal, and then under the
  // highest of these.
  [[nodiscard]] std::optional<uint64_t> sealed_over(const std::string& store,
                                                    const pb::SignedRecord& seal,
                                                    const Assignments& assignments);
  // Strangers' seals have been believed. They are not again, nor by the journal of the next epoch,
  // which is to be told: a store that signs a new one under each would have the run begin anew for
  // ever. As it is, it does not acknowledge this coordinator's, and is named for that.
  [[nodiscard]] bool is_wary() const { return is_wary_; }
  void be_wary() { is_wary_ = true; }

  void on_server_heard(Instant now);
  // This process stood still: nobody was silent meanwhile.
  void on_resumed(Instant now);

  // Append what is due: questions for more; records; names of stores that do not do their duty.
  void ask_due(Instant now, Effects& effects);
  void put_due(Instant now, Effects& effects);
  void name_silent(Instant now, Effects& effects);

  // Nobody sees what machines say that they stored there.
  void blame_the_only(Instant now, const std::string& what) { feeds_.blame_the_only(now, what); }

  [[nodiscard]] const pb::View& view() const { return outbox_.view(); }
  [[nodiscard]] Duration round_trip() const { return outbox_.round_trip(); }
  [[nodiscard]] bool has_stores() const { return !feeds_.empty(); }
  // They are all silent: what machines answer now cannot be seen.
  [[nodiscard]] bool is_cut_off(Instant now) const { return feeds_.is_cut_off(now); }
  [[nodiscard]] std::optional<Instant> behind_since() const { return feeds_.behind_since(); }
  // Names the storage node whose link holds up the run, in a sentence; empty: none does.
  [[nodiscard]] std::string slow_link(Instant now) const;
  [[nodiscard]] bool all_named() const { return feeds_.all_named(); }
  [[nodiscard]] bool all_read() const { return !feeds_.empty() && feeds_.all_caught_up(); }

  void check() const {
    outbox_.check();
    feeds_.check();
  }

 private:
  void hurry_if_there_is_news();
  [[nodiscard]] bool is_of_view(const std::string& store) const;
  std::optional<uint64_t> sealed_by_a_stranger(const std::string& store, uint64_t epoch);

  pb::JobKey key_;
  const Keys& keys_;
  std::string run_secret_, own_batch_key_;
  std::deque<std::pair<pb::Settled, Responses>> unsigned_;  // Until the outbox has room.
  Outbox outbox_;  // Tag = item index for settled records; kSealTag.
  Feeds feeds_;
  std::set<Digest> unfed_;  // Settled records that it wrote and no store has fed back yet.
  std::set<std::string> coordinators_;      // Of the pool.
  Digest seal_;                             // This epoch's.
  std::map<std::string, uint64_t> sealed_;  // By store: the highest epoch of a stranger's seal.
  bool is_wary_ = false;
  Instant server_heard_{};
  Repeat naming_;  // Of stores that do not do their duty.
};

}  // namespace muster::roles::coordinator
