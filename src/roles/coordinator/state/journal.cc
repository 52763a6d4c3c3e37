#include "roles/coordinator/state/journal.h"

#include <algorithm>

#include "base/byte_size.h"
#include "base/probe.h"
#include "wire/envelope.h"
#include "wire/records/run_key.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

constexpr uint64_t kSealTag = UINT64_MAX;
constexpr Duration kServerPatience = seconds(5);  // It answers what is asked every 2 s.

pb::Record begin_record(const pb::JobKey& key) {
  pb::Record record;
  record.set_job(key.job());
  record.set_run(key.run());
  record.set_epoch(key.epoch());
  return record;
}

}  // namespace

void Journal::set_view(Instant now, const pb::PoolState& state) {
  outbox_.set_view(state.view());
  coordinators_ = {state.coordinators().begin(), state.coordinators().end()};
  feeds_.set_view(now, state.view(), state.live_size());
}

void Journal::seal(uint64_t life) {
  pb::Record record = begin_record(key_);
  record.mutable_seal()->set_life(life);
  const pb::SignedRecord seal = sign_record(record, keys_);
  seal_ = record_digest(seal);
  outbox_.add(seal, kSealTag);
}

void Journal::write(const pb::Settled& settled, Responses responses) {
  unsigned_.emplace_back(settled, std::move(responses));
}

void Journal::put_due(Instant now, Effects& effects) {
  constexpr size_t kMaxSignedRecords = 1024;  // A takeover writes every settled text again.
  UnsignedRecords records;
  for (size_t count = outbox_.size(); count < kMaxSignedRecords && !unsigned_.empty(); ++count) {
    const auto& [settled, responses] = unsigned_.front();
    pb::Record record = begin_record(key_);
    *record.mutable_settled() = settled;
    for (pb::Response& response : responses.whole())
      *record.mutable_settled()->add_responses() = std::move(response);
    records.add(std::move(record), settled.item());
    unsigned_.pop_front();
  }
  for (const Digest& digest : records.flush(own_batch_key_, keys_, outbox_)) unfed_.insert(digest);
  outbox_.send_due(now, effects);
}

Journal::Acknowledged Journal::acknowledge(Instant now, const std::string& store,
                                           const pb::PutDone& done) {
  Acknowledged acknowledged;
  for (uint64_t tag : outbox_.acknowledge(now, store, done)) {
    if (tag != kSealTag) {
      acknowledged.items.push_back(static_cast<uint32_t>(tag));
      continue;
    }
    feeds_.on_acknowledged(now, seal_);
    acknowledged.seal = true;
  }
  return acknowledged;
}

bool Journal::take_batch(Instant now, const std::string& store, const pb::Feed& feed) {
  const bool was_asked_for = feed.run() == key_.run() && feed.epoch() == key_.epoch();
  if (!was_asked_for || !feeds_.take_batch(now, store, feed)) return false;
  hurry_if_there_is_news();
  return true;
}

// At once: what a store was just blamed for may be the end of a job.
void Journal::hurry_if_there_is_news() {
  if (feeds_.has_news()) naming_.hurry();
}

std::optional<Journal::Taken> Journal::take(Instant now, const std::string& store,
                                            const pb::SignedRecord& record,
                                            const Assignments& assignments, Grants& grants) {
  const Digest digest = record_digest(record);
  // Verifying a signature is most of what a record costs, and its own records need none.
  if (unfed_.erase(digest) > 0 || feeds_.knows(digest)) {
    feeds_.on_genuine(now, store, digest);
    return std::nullopt;
  }
  const auto blame = [&](const char* what) {
    feeds_.on_nonsense(store, what);
    hurry_if_there_is_news();
    return std::nullopt;
  };
  auto opened = open_record(record, digest, keys_);
  if (!opened) return blame("records with an invalid signature");
  if (!same_run(opened->record, key_)) return blame("records of another run");
  // Who answers for the record.
  Grants::Asked asked{opened->machine, ""};
  if (opened->record.has_answer()) asked = grants.who_asked(*opened);
  if (had_run(assignments, opened->record.epoch(), asked.coordinator)) {
    feeds_.on_genuine(now, store, digest);
    return Taken{std::move(*opened), std::move(asked.owner)};
  }
  // The row remembers the last epochs only, and a restored server has given some of them anew: what
  // was done for a coordinator of the pool is no store's invention, though nobody counts it.
  if (coordinators_.contains(asked.coordinator)) {
    feeds_.on_leftover(store, digest);
    return std::nullopt;
  }
  // Nor may that server know all who had the run. This epoch alone is nobody else's: every store
  // has sealed it for this coordinator.
  if (opened->record.epoch() != key_.epoch()) {
    feeds_.on_strangers(store);
    return std::nullopt;
  }
  MUSTER_PROBE("a store feeds what nobody asked for");
  return blame("records that were not requested");
}

Result<std::vector<OpenedRecord>> Journal::entries_of(OpenedRecord taken, Grants& grants) const {
  const bool is_batch = !taken.record.batch().empty();
  MUSTER_TRY(auto records,
             unpack_record(std::move(taken.record), batch_key(run_secret_, taken.machine)));
  std::vector<OpenedRecord> entries;
  for (pb::Record& record : records) {
    entries.push_back({taken.digest, taken.machine, std::move(record)});
    const OpenedRecord& entry = entries.back();
    if (is_batch && entry.record.has_answer() && grants.who_asked(entry).coordinator.empty()) {
      MUSTER_PROBE("a batch has an answer that was not requested");
      return fail(Code::kPermission, "a batch has an answer that was not requested");
    }
  }
  return entries;
}

std::optional<uint64_t> Journal::sealed_over(const std::string& store, const pb::SignedRecord& seal,
                                             const Assignments& assignments) {
  if (!is_of_view(store)) return std::nullopt;
  const auto opened = open_record(seal, keys_);
  if (!opened || !opened->record.has_seal() || !same_run(opened->record, key_)) return std::nullopt;
  const uint64_t epoch = opened->record.epoch();
  const bool is_over_ours =
      epoch > key_.epoch() || (epoch == key_.epoch() && opened->digest != seal_);
  const bool may_have_had_it =
      coordinators_.contains(opened->machine) || had_run_ever(assignments, opened->machine);
  if (!is_over_ours) return std::nullopt;
  return may_have_had_it ? epoch : sealed_by_a_stranger(store, epoch);
}

// Anybody can sign a seal, but an honest store keeps none that nobody asked for.
std::optional<uint64_t> Journal::sealed_by_a_stranger(const std::string& store, uint64_t epoch) {
  uint64_t& shown = sealed_[store];
  shown = std::max(shown, epoch);
  uint64_t highest = 0;  // And it stays so while there are no members.
  for (const pb::Member& member : outbox_.view().members()) {
    const auto found = sealed_.find(member.machine());
    if (found == sealed_.end()) return std::nullopt;
    highest = std::max(highest, found->second);
  }
  if (highest == 0 || is_wary_) return std::nullopt;
  MUSTER_PROBE("every store shows the seal of a coordinator that nobody knows");
  is_wary_ = true;
  return highest;
}

bool Journal::is_of_view(const std::string& store) const {
  const auto is_it = [&store](const pb::Member& its) { return its.machine() == store; };
  const pb::View& view = outbox_.view();
  return std::any_of(view.members().begin(), view.members().end(), is_it) ||
         std::any_of(view.joiners().begin(), view.joiners().end(), is_it);
}

void Journal::on_server_heard(Instant now) {
  if (now - server_heard_ > kServerPatience) on_resumed(now);
  server_heard_ = now;
}

void Journal::on_resumed(Instant now) {
  outbox_.on_resumed(now);
  feeds_.excuse(now);
}

void Journal::ask_due(Instant now, Effects& effects) {
  feeds_.send_due(now, key_, outbox_.view().number(), effects);
}

std::string Journal::slow_link(Instant now) const {
  for (const auto& backlog : {feeds_.backlog(now), outbox_.backlog(now)}) {
    if (!backlog || backlog->slow_rate() == 0) continue;
    return "the link to storage node " + short_id(backlog->store) +
           " is too slow for this job: it carries less than " +
           format_bytes(backlog->slow_rate(), ByteUnits::kBinary) + "/s";
  }
  return "";
}

void Journal::name_silent(Instant now, Effects& effects) {
  if (now - server_heard_ > kServerPatience) return;
  if (!naming_.begin(now, effects)) return;
  auto silent = feeds_.neglectful(now);
  for (const std::string& machine : outbox_.silent(now)) {
    silent[machine] = {"has acknowledged nothing for 8 s", Cause::kStoreIsLate};
  }
  for (const auto& [machine, what] : silent) {
    MUSTER_PROBE("a store that does not do its duty is reported");
    pb::Envelope say = envelope_to_server();
    *say.mutable_silent_store()->mutable_key() = key_;
    say.mutable_silent_store()->set_machine(machine);
    say.mutable_silent_store()->set_what(what.text);
    say.mutable_silent_store()->set_cause(to_string(what.cause));
    effects.send.push_back({std::move(say)});
  }
}

}  // namespace muster::roles::coordinator
