#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "roles/grants.h"
#include "roles/pool_state_intake.h"
#include "roles/refusal_log.h"
#include "roles/repeat.h"
#include "roles/role.h"
#include "roles/storage/disk_health.h"
#include "roles/storage/long_replies.h"
#include "roles/storage/one_answers.h"
#include "roles/storage/peer_replies.h"
#include "roles/storage/readers.h"
#include "roles/storage/retention.h"
#include "roles/storage/run_copies.h"
#include "roles/storage/sent_copy.h"
#include "roles/storage/storage_state.h"
#include "wire/records/keys.h"
#include "wire/records/record.h"
#include "wire/records/run_key.h"

namespace muster::roles::storage {

// Keeps records of live jobs on disk, serves them in the order they were written, and copies what
// the others hold when it joins the view.
//
// States, by the view the server last sent:
//   outside   not listed: refuses every Put with the view it knows.
//   joining   a joiner: takes Puts, and copies from every member; when the copy is whole and on
//             disk it says CaughtUp, again and again, until a later view lists it as a member.
//   member    takes Puts, serves feeds and copies; copies what a joiner brings along, which may
//             have been a member before, to the end: when that is a member, too, and as long as it
//             feeds it. Comparing does the rest.
// A store that cannot be written (DiskHealth) leaves the view; it lives on, and offers itself again
// when it can.
// A record whose bytes are not those of its name is dropped; all that is kept is looked through, a
// batch every few seconds. Stores of the view compare what they hold, by ranges of digests, and
// fetch what they lack.
// It takes what was asked for: answers with the terms of a coordinator that had the run under their
// epoch, and what such a coordinator signed; by Put only from the author itself, as a copy from
// stores of the view. It serves the coordinator that has the run now, and stores of the view.
//
// With another pool, one whose server never knew what is here, it begins from nothing.
//
// What the server lists neither as live nor as kept, a member or former store drops (Retention); it
// takes and offers nothing of it either, so it does not come back. Invariant: an acknowledgement
// leaves only after the write is durable (Effects::send, `after`). Keeps nothing in memory that the
// store does not have: a restart is a new object.
//
// A run that is sealed at an epoch takes no settled records and no seals of coordinators of
// lower epochs any more; copies from other stores pass. Seals are records themselves: durable,
// copied.
class Storage final : public Role {
 public:
  // `state` is what the store says when it is opened; `keys` outlives the object.
  Storage(std::string machine, StorageState state, const Keys& keys);

  [[nodiscard]] Effects step(Instant now, const Event& event) override;
  [[nodiscard]] size_t pending() const override;
  void check() const override;

 private:
  enum class Place { kOutside, kJoining, kMember };

  // storage.cc
  void on_message(Instant now, const pb::Envelope& envelope, Effects& effects);
  void on_pool_state(const pb::PoolState& state, Effects& effects);
  void take_in(Effects& effects);
  void enter_pool(Effects& effects);
  void on_put(const pb::Address& from, const pb::Put& put, Effects& effects);
  void refuse(const pb::Address& to, const StorageState::Seal* seal, const pb::Put& put,
              Effects& effects) const;
  void on_subscribe(Instant now, const pb::Address& from, const pb::Subscribe& request,
                    Effects& effects);
  bool read_for(const pb::Address& reader, std::optional<pb::Subscribe> request, Effects& effects);
  void on_stored(Instant now, const Stored& stored, Effects& effects);
  void on_read(Instant now, const RecordsRead& read, Effects& effects);
  void send_batch(const pb::Address& reader, const pb::Feed& feed, Effects& effects);
  void drop_damaged(Instant now, const std::vector<Digest>& damaged, Effects& effects);
  void scrub(Instant now, Effects& effects);
  void drop_what_is_over(Effects& effects);
  void watch_disk(Instant now, Effects& effects);
  void on_write_failed(Instant now, const std::string& why, Effects& effects);
  WriteId write(std::vector<StoredRecord> records, bool copied, Effects& effects);
  void start_copies();
  void copy_from(const std::string& source, uint64_t since);
  void on_copied_batch(Instant now, const std::string& source, const pb::Feed& feed,
                       Effects& effects);
  void advance_copies(Instant now, Effects& effects);
  void report_copy(Instant now, Effects& effects);
  [[nodiscard]] pb::CopyProgress copy_progress() const;
  void watch_sources(Instant now, Effects& effects);
  void forget_silent_sources(Instant now);

  // storage_comparing.cc
  void compare(Instant now, Effects& effects);
  void on_compare(const pb::Envelope& envelope);
  void on_missing(const pb::Envelope& envelope);
  void on_digests(const DigestsRead& read, Effects& effects);
  void fetch_missing(const DigestsRead& read, Effects& effects);
  void pick(const std::string& source, const RunKey& run, std::set<Digest> lacking,
            Effects& effects);
  void on_picked(Instant now, const std::string& source, const pb::Feed& feed, Effects& effects);
  [[nodiscard]] bool in_view(const std::string& machine) const;

  struct Judged {
    std::vector<StoredRecord> good;
    bool damaged = false;                        // Some signature did not fit.
    const StorageState::Seal* sealed = nullptr;  // Why some record was not taken.
  };
  using Records = google::protobuf::RepeatedPtrField<pb::SignedRecord>;
  // Put by `author`; null: they are copies, from `source`.
  [[nodiscard]] Judged judge(const Records& records, const pb::Address* author,
                             const std::string& source);
  [[nodiscard]] bool was_asked_for(const OpenedRecord& record, const pb::LiveJob& run,
                                   const std::string& source);
  [[nodiscard]] const StorageState::Seal* seal_over(const OpenedRecord& record) const;
  [[nodiscard]] bool may_read(const pb::Address& reader, const pb::Subscribe& request) const;
  [[nodiscard]] const pb::LiveJob* live(const RunKey& run) const;
  [[nodiscard]] const pb::LiveJob* kept(const RunKey& run) const;  // Live, or over but kept.
  [[nodiscard]] bool is_live(const RunKey& run) const { return live(run) != nullptr; }
  [[nodiscard]] bool is_kept(const RunKey& run) const { return kept(run) != nullptr; }
  [[nodiscard]] Place place_in(const pb::View& view) const;

  std::string machine_;
  StorageState state_;
  const Keys& keys_;
  Grants grants_;
  RefusalLog refusals_;
  OneAnswers one_answers_;
  DiskHealth health_;
  Readers readers_;
  PeerReplies peer_replies_{machine_};
  LongReplies long_replies_;
  PoolStateIntake intake_;
  pb::View view_;
  // In order of their keys. kept_: with those that are live.
  std::vector<pb::LiveJob> live_, kept_;
  Retention retention_{std::move(state_.runs)};
  WriteId entering_ = 0;  // EnterPool, under way.
  std::string pool_;      // That the server speaks for.
  std::string entering_pool_;
  pb::PoolState pool_state_;                        // The last one.
  std::map<std::string, std::set<Digest>> picked_;  // Asked for, by the store that has them.
  Place place_ = Place::kOutside;
  WriteId next_write_ = 1;
  struct PendingWrite {
    std::set<std::string> jobs;
    std::map<std::string, size_t> records;  // By author.
    size_t bytes = 0;
    bool copied = false;  // From a member, rather than Put by an author.
  };
  // Under way. With so many, or of so many bytes, no Put is taken: it is said again. Nor is more
  // asked for to be copied.
  static constexpr size_t kMostWrites = 4096, kMostWritingBytes = 64u << 20;
  [[nodiscard]] bool has_room() const {
    return writes_.size() < kMostWrites && writing_bytes_ < kMostWritingBytes;
  }
  std::map<WriteId, PendingWrite> writes_;
  size_t writing_bytes_ = 0;                 // Of those.
  std::map<std::string, RunCopies> copies_;  // By source: a member, or, on a member, a joiner.
  // Of copies: when each source last let it copy something, or was first asked to.
  std::map<std::string, Instant> source_heard_;
  Instant complain_at_{};
  // For pb::CopyProgress, since the view's joiner came.
  SentCopy sent_copy_;
  uint64_t received_bytes_ = 0, reported_bytes_ = 0;
  uint64_t credited_bytes_ = 0;                // Of sent_copy_, in source_heard_.
  std::optional<WriteId> live_copied_before_;  // Earlier writes have all records of live runs.
  std::optional<Instant> report_at_;
  size_t copied_writes_ = 0;  // Of `writes_`, those with `copied`.
  Repeat caught_up_;          // What a joiner says once it has copied everything.
  pb::Subscribe scrub_;       // The batch that is looked at next.
  Instant scrub_at_{};
  Instant compare_at_{};
  size_t compare_turn_ = 0;
};

}  // namespace muster::roles::storage
