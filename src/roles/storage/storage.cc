#include "roles/storage/storage.h"

#include <algorithm>
#include <deque>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/overloaded.h"
#include "base/probe.h"
#include "roles/feed_batch.h"
#include "roles/link_window.h"
#include "wire/envelope.h"
#include "wire/short_id.h"

namespace muster::roles::storage {
namespace {

constexpr Duration kScrubEvery = seconds(5);  // A batch of at most kMaxPutBytes.
constexpr Duration kSourcePatience = seconds(20);
constexpr Duration kReportCopyEvery = seconds(1);

using Place = std::pair<std::string_view, uint32_t>;  // In the order of RunKey.
Place place_of(const pb::LiveJob& job) { return {job.job(), job.run()}; }

void sort(std::vector<pb::LiveJob>& jobs) {
  std::sort(jobs.begin(), jobs.end(),
            [](const auto& a, const auto& b) { return place_of(a) < place_of(b); });
}

const pb::LiveJob* find_run(const std::vector<pb::LiveJob>& sorted, const RunKey& run) {
  const auto found = std::lower_bound(
      sorted.begin(), sorted.end(), Place{run.job, run.run},
      [](const pb::LiveJob& job, const Place& place) { return place_of(job) < place; });
  return found == sorted.end() || !is_of(run, *found) ? nullptr : &*found;
}

}  // namespace

Storage::Storage(std::string machine, StorageState state, const Keys& keys)
    : machine_(std::move(machine)), state_(std::move(state)), keys_(keys), grants_(keys) {}

Effects Storage::step(Instant now, const Event& event) {
  Effects effects;
  std::visit(
      overloaded{
          [&](const Received& received) { on_message(now, received.envelope, effects); },
          [&](const Stored& stored) { on_stored(now, stored, effects); },
          [&](const RecordsRead& read) { on_read(now, read, effects); },
          [&](const DigestsRead& read) { on_digests(read, effects); },
          [&](const LineUp&) {
            intake_.on_line_up();
            peer_replies_.on_line_up();
          },
          [&](const Resumed&) {
            health_.note_answer();
            for (auto& [source, heard] : source_heard_) heard = now;
          },
          Ignores<Tick, NodeJoined, NodeLeft, Misspoken, LineDown, ModelPinned, RequestsFrozen,
                  AppendedRead, Evaluated, ModelLoading, ModelLoaded, Scoring, ItemScored,
                  JobsFound, MailsTaken, MailSent, DiskUse, ClockSet>{}},
      event);
  watch_disk(now, effects);
  if (place_ == Place::kMember) forget_silent_sources(now);
  advance_copies(now, effects);
  scrub(now, effects);
  compare(now, effects);
  peer_replies_.advance(now, effects);
  health_.keep(now, next_write_, effects);
  if (place_ == Place::kOutside && pool_ == state_.pool)
    retention_.ask_for_list(now, pool_state_, effects);
  refusals_.send_due(now, effects);
  return effects;
}

size_t Storage::pending() const {
  size_t copying = 0;
  for (const auto& [source, copies] : copies_) copying += copies.unfinished();
  return writes_.size() + readers_.waiting() + peer_replies_.pending() + copying +
         health_.pending() + (retention_.is_dropping() ? 1 : 0) + (entering_ != 0 ? 1 : 0);
}

void Storage::check() const {
  size_t bytes = 0, copied = 0;
  for (const auto& [id, write] : writes_) {
    bytes += write.bytes;
    copied += write.copied ? 1 : 0;
  }
  MUSTER_CHECK(bytes == writing_bytes_ && copied == copied_writes_);
}

void Storage::on_message(Instant now, const pb::Envelope& envelope, Effects& effects) {
  switch (envelope.body_case()) {
    case pb::Envelope::kPoolState:
      return on_pool_state(envelope.pool_state(), effects);
    case pb::Envelope::kPut:
      return on_put(envelope.from(), envelope.put(), effects);
    case pb::Envelope::kSubscribe:
      return on_subscribe(now, envelope.from(), envelope.subscribe(), effects);
    case pb::Envelope::kFeed:
      if (envelope.feed().picked())
        return on_picked(now, envelope.from().machine(), envelope.feed(), effects);
      return on_copied_batch(now, envelope.from().machine(), envelope.feed(), effects);
    case pb::Envelope::kCompareRanges:
      return on_compare(envelope);
    case pb::Envelope::kMissingDigests:
      return on_missing(envelope);
    default:
      return;
  }
}

Storage::Place Storage::place_in(const pb::View& view) const {
  auto is_me = [this](const pb::Member& member) {
    return member.machine() == machine_ && member.store_id() == state_.store_id;
  };
  if (std::any_of(view.members().begin(), view.members().end(), is_me)) return Place::kMember;
  if (std::any_of(view.joiners().begin(), view.joiners().end(), is_me)) return Place::kJoining;
  return Place::kOutside;
}

void Storage::on_pool_state(const pb::PoolState& state, Effects& effects) {
  if (!intake_.take(state)) return;
  pool_state_ = state;
  take_in(effects);
}

void Storage::take_in(Effects& effects) {
  const pb::PoolState& state = pool_state_;
  health_.set_excluded(state.excluded());
  live_.assign(state.live().begin(), state.live().end());
  kept_ = live_;
  kept_.insert(kept_.end(), state.kept().begin(), state.kept().end());
  sort(live_);
  sort(kept_);
  readers_.keep_only([this](const RunKey& run) { return is_live(run); });
  for (auto& [source, copies] : copies_) {
    copies.keep_only([this](const RunKey& run) { return is_kept(run); },
                     [this](const RunKey& run) { return is_live(run); });
  }
  long_replies_.keep_only([this](const RunKey& run) { return is_kept(run); });
  one_answers_.keep_only([this](const RunKey& run) { return is_kept(run); });
  const bool same_view = state.view().number() == view_.number() && state.pool() == pool_;
  if (state.view().number() < view_.number()) copies_.clear();  // The pool began anew from there.
  pool_ = state.pool();
  view_ = state.view();
  peer_replies_.keep_only([this](const std::string& peer) { return in_view(peer); });
  const Place place = place_in(view_);
  if (place != Place::kOutside && !pool_.empty() && pool_ != state_.pool) {
    place_ = Place::kOutside;
    return enter_pool(effects);
  }
  if (same_view && place == place_) return drop_what_is_over(effects);
  const Place before = std::exchange(place_, place);
  start_copies();
  if (place_ == Place::kJoining && before != Place::kJoining) {
    effects.note(view_.members().empty()
                     ? "this machine is now a storage node, the first one"
                     : "this machine is now a storage node; copying the existing records");
  }
  if (place_ == Place::kMember && before != Place::kMember) {
    retention_.note_write({});  // Forces one sweep, which also deletes rows with a damaged key.
    effects.note("storage: ready; the pool keeps " + std::to_string(view_.members().size()) +
                 (view_.members().size() == 1 ? " copy" : " copies"));
  }
  if (place_ == Place::kOutside && before != Place::kOutside) {
    effects.warn("storage: this machine is no longer a storage node");
  }
  drop_what_is_over(effects);
}

// It is a store of this pool, and none yet whose records are this pool's.
void Storage::enter_pool(Effects& effects) {
  if (entering_ != 0) return;
  if (!state_.pool.empty()) {
    MUSTER_PROBE("a store enters another pool");
    effects.warn("storage: this is a different pool; the previous pool's records are deleted");
  }
  entering_ = next_write_++;
  entering_pool_ = pool_;
  RecordChange enter = EnterPool{pool_};
  effects.writes.push_back({entering_, std::move(enter)});
}

// Outside the view, only the pool whose records these are decides, and only with its list of kept
// runs. Such a node tries even if its disk is full, since that may be why it is outside.
void Storage::drop_what_is_over(Effects& effects) {
  const bool may_drop = place_ == Place::kOutside
                            ? pool_ == state_.pool && pool_state_.lists_kept()
                            : place_ == Place::kMember && health_.can_be_written();
  if (!may_drop) return;
  for (const RunKey& run : retention_.drop_unlisted(kept_, next_write_, effects))
    state_.seals.erase(run);
}

const pb::LiveJob* Storage::kept(const RunKey& run) const { return find_run(kept_, run); }

const pb::LiveJob* Storage::live(const RunKey& run) const { return find_run(live_, run); }

// An answer shows the terms by which it was asked for; everything else was signed by whoever had
// the run under its epoch. What the server has not told of yet is refused for now, and said again.
bool Storage::was_asked_for(const OpenedRecord& opened, const pb::LiveJob& run,
                            const std::string& source) {
  const auto& assignments = run.assignments();
  const bool asked_for = opened.record.has_answer()
                             ? grants_.was_asked_for(opened, assignments)
                             : !opened.record.has_grant() &&
                                   had_run(assignments, opened.record.epoch(), opened.machine);
  if (asked_for) return true;
  MUSTER_PROBE("a store refuses what nobody asked for");
  const uint64_t latest = assignments.empty() ? 0 : assignments.rbegin()->epoch();
  const uint64_t oldest = assignments.empty() ? 0 : assignments.begin()->epoch();
  const bool may_be_late = opened.record.epoch() > latest || opened.record.epoch() < oldest;
  if (!may_be_late) refusals_.note(source, "a record that was not requested");
  return false;
}

// A coordinator writes seals and settled items as long as no later one has sealed the run. Of one
// epoch only the first seal counts: who has the run under an epoch that was given before asks for
// another.
const StorageState::Seal* Storage::seal_over(const OpenedRecord& opened) const {
  const auto seal = state_.seals.find(run_key(opened.record));
  if (opened.record.has_answer() || seal == state_.seals.end()) return nullptr;
  const uint64_t epoch = seal->second.epoch;
  pb::SignedRecord sealed;
  const bool is_another = opened.record.has_seal() && opened.record.epoch() == epoch &&
                          sealed.ParseFromString(seal->second.record) &&
                          record_digest(sealed) != opened.digest;
  if (opened.record.epoch() >= epoch && !is_another) return nullptr;
  MUSTER_PROBE("a store refuses a record of a coordinator that was replaced");
  return &seal->second;
}

// Those whose signature holds, whose job is live, that were asked for and that come from whoever
// may bring them; others are dropped. A seal counts from here on.
Storage::Judged Storage::judge(const Records& records, const pb::Address* author,
                               const std::string& source) {
  Judged judged;
  for (const auto& record : records) {
    const auto opened = open_record(record, keys_);
    judged.damaged |= !opened;
    if (!opened) refusals_.note(source, "a record: " + opened.error().message);
    if (!opened) continue;
    const pb::LiveJob* run =
        author == nullptr ? kept(run_key(opened->record)) : live(run_key(opened->record));
    if (run == nullptr || (author != nullptr && opened->machine != author->machine())) continue;
    if (!was_asked_for(*opened, *run, source)) continue;
    if (opened->record.has_answer() && !one_answers_.admit(*opened, author == nullptr)) {
      refusals_.note(opened->machine, "a second answer to the same item");
      continue;
    }
    if (const auto* seal = author == nullptr ? nullptr : seal_over(*opened)) {
      judged.sealed = seal;
      continue;
    }
    pb::SignedRecord plain;  // Whatever else it carried is not signed.
    plain.set_body(record.body());
    plain.set_public_key(record.public_key());
    plain.set_signature(record.signature());
    StoredRecord stored{opened->digest, run_key(opened->record), opened->machine,
                        plain.SerializeAsString()};
    if (opened->record.has_seal()) {
      stored.seals = opened->record.epoch();
      auto& seal = state_.seals[stored.run];
      if (seal.epoch < stored.seals) seal = {stored.seals, stored.bytes};
    }
    judged.good.push_back(std::move(stored));
  }
  return judged;
}

WriteId Storage::write(std::vector<StoredRecord> records, bool copied, Effects& effects) {
  const WriteId id = next_write_++;
  PendingWrite& pending = writes_[id];
  pending.copied = copied;
  copied_writes_ += copied ? 1 : 0;
  for (const StoredRecord& record : records) {
    retention_.note_write(record.run);
    pending.jobs.insert(record.run.job);
    ++pending.records[record.author];
    pending.bytes += record.bytes.size();
  }
  writing_bytes_ += pending.bytes;
  effects.writes.push_back({id, PutRecords{std::move(records)}});
  return id;
}

void Storage::refuse(const pb::Address& to, const StorageState::Seal* seal, const pb::Put& put,
                     Effects& effects) const {
  pb::Envelope answer = envelope_to(to);
  answer.mutable_put_refused()->set_view(view_.number());
  pb::Record sealed;
  if (seal != nullptr &&
      answer.mutable_put_refused()->mutable_seal()->ParseFromString(seal->record) &&
      sealed.ParseFromString(answer.put_refused().seal().body())) {
    answer.mutable_put_refused()->set_job(sealed.job());
    answer.mutable_put_refused()->set_run(sealed.run());
  }
  if (seal != nullptr || put.view() != view_.number()) effects.send.push_back({std::move(answer)});
}

void Storage::on_put(const pb::Address& from, const pb::Put& put, Effects& effects) {
  if (place_ == Place::kOutside || put.view() != view_.number()) {
    return refuse(from, nullptr, put, effects);
  }
  // Beyond what the disk can take in it is said again later.
  if (!has_room()) return;
  Judged judged = judge(put.records(), &from, from.machine());
  if (judged.sealed != nullptr) refuse(from, judged.sealed, put, effects);
  auto& records = judged.good;
  if (records.empty() || !health_.can_be_written()) return;
  pb::Envelope answer = envelope_to(from);
  answer.mutable_put_done()->set_view(view_.number());
  for (const StoredRecord& record : records) {
    answer.mutable_put_done()->add_digests(std::string(record.digest.view()));
  }
  const WriteId id = write(std::move(records), false, effects);
  effects.send.push_back({std::move(answer), id});
}

void Storage::on_stored(Instant now, const Stored& stored, Effects& effects) {
  health_.note_answer();
  if (stored.id == entering_) {
    entering_ = 0;
    if (stored.outcome != Outcome::kDone) return on_write_failed(now, stored.why, effects);
    if (!state_.pool.empty()) state_.seals.clear();
    state_.pool = entering_pool_;
    return take_in(effects);
  }
  const DiskHealth::Probed probed = health_.settle(stored, effects);
  if (probed == DiskHealth::Probed::kInVain) return;
  if (probed == DiskHealth::Probed::kRecovered) {
    if (place_ == Place::kOutside) take_in(effects);  // It may be in the view of another pool.
    drop_what_is_over(effects);
    return health_.tell(effects);
  }
  if (retention_.settle(stored)) {
    if (stored.outcome != Outcome::kDone) return on_write_failed(now, stored.why, effects);
    return drop_what_is_over(effects);  // The list may have changed meanwhile.
  }
  auto found = writes_.find(stored.id);
  if (found == writes_.end()) return;
  const PendingWrite write = std::move(found->second);
  copied_writes_ -= write.copied ? 1 : 0;
  writing_bytes_ -= write.bytes;
  writes_.erase(found);
  if (stored.outcome == Outcome::kDone) {
    for (const auto& [author, count] : write.records) {
      effects.detail("storage: " + std::to_string(count) +
                     (count == 1 ? " record of " : " records of ") + short_id(author) +
                     (write.copied ? " copied" : " stored"));
    }
    readers_.wake(write.jobs, effects);
  } else {
    on_write_failed(now, stored.why, effects);
  }
}

// A disk that hangs says nothing; the others are told all the same.
void Storage::watch_disk(Instant now, Effects& effects) {
  const bool owes = !writes_.empty() || entering_ != 0 || retention_.is_dropping();
  if (!health_.is_overdue(now, owes, effects)) return;
  on_write_failed(now, "the disk has not responded for 10 s", effects);
}

void Storage::on_write_failed(Instant now, const std::string& why, Effects& effects) {
  for (auto& [source, copies] : copies_) copies.restart();
  health_.note_failure(now, why, effects);
}

// The coordinator that has the run now, and stores of the view: nobody else needs to know what
// others answered, and whoever votes must not.
bool Storage::may_read(const pb::Address& reader, const pb::Subscribe& request) const {
  if (reader.role() == pb::ROLE_STORAGE) {
    return request.copying() && is_kept(run_key(request)) && in_view(reader.machine());
  }
  const pb::LiveJob* run = live(run_key(request));
  return run != nullptr && !run->assignments().empty() &&
         run->assignments().rbegin()->coordinator() == reader.machine();
}

void Storage::on_subscribe(Instant now, const pb::Address& from, const pb::Subscribe& request,
                           Effects& effects) {
  if (from.role() == pb::ROLE_STORAGE && from.machine() == machine_)
    return peer_replies_.on_echo(now, request);
  const bool well_formed =
      request.cursor() <= INT64_MAX &&
      std::all_of(request.digests().begin(), request.digests().end(),
                  [](const std::string& digest) { return Digest::from_bytes(digest).has_value(); });
  const bool is_stranger = from.role() == pb::ROLE_STORAGE && !in_view(from.machine());
  if (!well_formed)
    refusals_.note(from.machine(), "it requested records with an invalid digest or cursor");
  if (is_stranger) refusals_.note(from.machine(), "it requested records but is not a storage node");
  if (!well_formed || !may_read(from, request)) return;
  // Outside the view it may be another store of a member's machine, which has nothing.
  const bool is_early =
      (request.digests().empty() && request.copying() && request.view() > view_.number()) ||
      (from.role() == pb::ROLE_STORAGE && place_ == Place::kOutside);
  if (is_early) return;  // It asks again.
  if (!request.digests().empty()) return void(read_for(from, request, effects));
  readers_.forget(from, request);
  read_for(from, long_replies_.on_request(from, request), effects);
}

// False: there is no request, or the reader has to ask again.
bool Storage::read_for(const pb::Address& reader, std::optional<pb::Subscribe> request,
                       Effects& effects) {
  if (!request) return false;
  ReadRecords read{reader, std::move(*request)};
  if (reader.role() == pb::ROLE_STORAGE)
    return in_view(reader.machine()) && peer_replies_.add(reader.machine(), std::move(read));
  effects.run.emplace_back(std::move(read));
  return true;
}

void Storage::on_read(Instant now, const RecordsRead& read, Effects& effects) {
  const bool is_peer = read.reader.role() == pb::ROLE_STORAGE && read.reader.machine() != machine_;
  const auto for_peer = is_peer ? peer_replies_.on_records(read) : std::nullopt;
  if (!read.feed) {
    effects.warn("storage: cannot read: " + read.feed.error().message);
    return;
  }
  if (is_peer && !for_peer) return;
  const pb::Feed& feed = is_peer ? *for_peer : *read.feed;
  if (!read.damaged.empty()) drop_damaged(now, read.damaged, effects);
  if (read.reader.machine() == machine_) {  // The scrub, which only wanted to look.
    scrub_.set_cursor(feed.at_end() ? 0 : feed.next());
    return;
  }
  const bool wanted = feed.copying() ? is_kept(run_key(feed)) : is_live(run_key(feed));
  if (!wanted) return;  // Over, while it was read.
  if (feed.records().empty() && !feed.copying() && feed.next_bytes() == 0) {
    // Nothing yet: answered by the next write. No batch is in flight, so a probe may get more.
    const size_t bytes = std::max<size_t>(feed.max_bytes(), LinkWindow::kMinBytes);
    pb::Subscribe request = request_after(feed, feed.max_bytes() == 0 ? 0 : bytes);
    request.set_cursor(feed.from());
    return readers_.wait(read.reader, request);
  }
  send_batch(read.reader, feed, effects);
}

// Reads the next batch at once if the request has room for it.
void Storage::send_batch(const pb::Address& reader, const pb::Feed& feed, Effects& effects) {
  const size_t allowed = std::min<size_t>(feed.max_bytes(), FeedReader::kMaxBytes);
  size_t bytes = 0;
  for (const pb::SignedRecord& record : feed.records()) bytes += record.ByteSizeLong();
  const bool continues = bytes > 0 && feed.next_bytes() > 0 &&
                         bytes + feed.next_bytes() <= allowed &&
                         read_for(reader, request_after(feed, allowed - bytes), effects);
  const bool is_to_joiner = reader.role() == pb::ROLE_STORAGE && !view_.joiners().empty() &&
                            view_.joiners(0).machine() == reader.machine();
  const bool is_from_joiner = place_ == Place::kJoining && reader.role() == pb::ROLE_STORAGE;
  if (is_to_joiner || is_from_joiner) sent_copy_.note(feed);
  pb::Envelope answer = envelope_to(reader);
  *answer.mutable_feed() = feed;
  answer.mutable_feed()->set_continues(continues);
  read_for(reader, long_replies_.on_batch(reader, answer.feed()), effects);
  if (reader.role() == pb::ROLE_STORAGE) return peer_replies_.send(std::move(answer), effects);
  effects.send.push_back({std::move(answer)});
}

// What is damaged is dropped; comparing brings it back.
void Storage::drop_damaged(Instant now, const std::vector<Digest>& damaged, Effects& effects) {
  MUSTER_PROBE("a damaged record is dropped");
  effects.warn("storage: " + std::to_string(damaged.size()) +
               " damaged records dropped; fetching them from the others");
  effects.writes.push_back({next_write_++, DropRecords{damaged}});
  compare_at_ = now;
}

// Looks at a batch of what is stored every now and then, job after job, so that damage is found
// while another member still has the record.
void Storage::scrub(Instant now, Effects& effects) {
  if (place_ == Place::kOutside || kept_.empty()) return;
  effects.wake_by(std::max(scrub_at_, now + milliseconds(1)));
  if (scrub_at_ > now) return;
  scrub_at_ = now + kScrubEvery;
  if (scrub_.cursor() == 0) {  // The next job, from the beginning.
    auto next = std::min_element(kept_.begin(), kept_.end(), [this](const auto& a, const auto& b) {
      return std::pair(a.job() <= scrub_.job(), a.job()) <
             std::pair(b.job() <= scrub_.job(), b.job());
    });
    scrub_.set_job(next->job());
    scrub_.set_run(next->run());
    scrub_.set_copying(true);
  }
  effects.run.push_back(ReadRecords{address(pb::ROLE_STORAGE, machine_), scrub_});
}

void Storage::start_copies() {
  caught_up_.hurry();
  source_heard_.clear();
  picked_.clear();
  std::map<std::string, uint64_t> sources;
  if (place_ == Place::kMember) {
    for (const auto& joiner : view_.joiners()) sources[joiner.machine()] = joiner.since();
    for (const pb::Member& member : view_.members()) {
      const auto found = copies_.find(member.machine());
      const bool goes_on = found != copies_.end() && found->second.since() == member.since() &&
                           found->second.unfinished() > 0;
      if (!goes_on) continue;
      MUSTER_PROBE("a member copies on what a joiner brought that is a member by now");
      sources[member.machine()] = member.since();
    }
  }
  if (place_ == Place::kJoining) {
    const auto me = std::find_if(view_.joiners().begin(), view_.joiners().end(),
                                 [this](const pb::Member& m) { return m.machine() == machine_; });
    for (const auto& member : view_.members()) sources[member.machine()] = me->since();
  }
  std::erase_if(copies_, [&](const auto& entry) {
    if (entry.second.empty()) return true;
    auto source = sources.find(entry.first);
    return source == sources.end() || source->second != entry.second.since();
  });
  const uint64_t joined = view_.joiners().empty() ? 0 : view_.joiners(0).since();
  if (joined != sent_copy_.since()) {
    sent_copy_ = SentCopy(joined);
    received_bytes_ = reported_bytes_ = credited_bytes_ = 0;
    live_copied_before_.reset();
    report_at_.reset();
  }
  for (const auto& [source, since] : sources) copy_from(source, since);
}

void Storage::copy_from(const std::string& source, uint64_t since) {
  if (copies_.contains(source)) return;
  std::deque<RunCopies::Run> runs;
  for (const auto& job : kept_) runs.push_back({run_key(job), is_live(run_key(job))});
  copies_.try_emplace(source, since, std::move(runs));
}

void Storage::on_copied_batch(Instant now, const std::string& source, const pb::Feed& feed,
                              Effects& effects) {
  const auto copies = copies_.find(source);
  if (copies == copies_.end() || !copies->second.expects(now, feed)) return;
  Judged judged = judge(feed.records(), nullptr, source);
  const size_t bytes = copies->second.take(now, feed, judged.good, judged.damaged, !live_.empty());
  if (!judged.good.empty()) write(std::move(judged.good), true, effects);
  received_bytes_ += bytes;
  Instant& heard = source_heard_.try_emplace(source, now).first->second;
  // A batch crosses the source's link and then this node's, so its copy counts twice.
  // What the source copies from this node meanwhile takes the same two links.
  const size_t sent = sent_copy_.bytes() - std::exchange(credited_bytes_, sent_copy_.bytes());
  const Duration earned = time_earned(bytes + sent, 1 + copies_.size() + live_.size());
  heard = feed.at_end() ? now : std::min(now, heard + earned);
}

// Asks for the next batch of every copy, and says CaughtUp once all are whole and on disk.
void Storage::advance_copies(Instant now, Effects& effects) {
  if (place_ == Place::kOutside || !health_.can_be_written()) return;
  bool whole = copied_writes_ == 0;
  for (auto& [source, copies] : copies_) {
    if (copies.unfinished() == 0) continue;
    whole = false;
    Instant& heard = source_heard_.try_emplace(source, now).first->second;
    if (!has_room()) {  // That is nobody else's fault.
      heard = now;
      continue;
    }
    copies.ask_due(now, source, view_.number(), effects);
  }
  if (place_ == Place::kJoining ? !whole : sent_copy_.bytes() > reported_bytes_)
    report_copy(now, effects);
  if (place_ != Place::kJoining) return;
  if (!whole) return watch_sources(now, effects);
  if (!caught_up_.begin(now, effects)) return;
  pb::Envelope say = envelope_to_server();
  say.mutable_caught_up()->set_view(view_.number());
  effects.send.push_back({std::move(say)});
}

// A copy that takes less than kReportCopyEvery is never reported.
void Storage::report_copy(Instant now, Effects& effects) {
  const auto lacks_live = [](const auto& entry) { return entry.second.lacks_live_runs(); };
  if (std::ranges::any_of(copies_, lacks_live)) {
    live_copied_before_.reset();
  } else if (!live_copied_before_) {
    live_copied_before_ = next_write_;
  }
  if (!report_at_) report_at_ = now + kReportCopyEvery;
  if (now < *report_at_) return effects.wake_by(*report_at_);
  report_at_ = now + kReportCopyEvery;
  effects.wake_by(*report_at_);
  pb::Envelope report = envelope_to_server();
  *report.mutable_copy_progress() = copy_progress();
  reported_bytes_ = report.copy_progress().bytes();
  effects.send.push_back({std::move(report)});
}

pb::CopyProgress Storage::copy_progress() const {
  pb::CopyProgress progress;
  progress.set_view(view_.number());
  progress.set_bytes(place_ == Place::kJoining ? received_bytes_ : sent_copy_.bytes());
  if (place_ != Place::kJoining) return progress;
  size_t runs = 0, unfinished = 0;
  for (const auto& [source, copies] : copies_) {
    runs = std::max(runs, copies.finished() + copies.unfinished());
    unfinished = std::max(unfinished, copies.unfinished());
  }
  progress.set_runs(static_cast<uint32_t>(runs));
  progress.set_copied_runs(static_cast<uint32_t>(runs - unfinished));
  progress.set_has_live_runs(live_copied_before_ &&
                             (writes_.empty() || writes_.begin()->first >= *live_copied_before_));
  return progress;
}

// What a joiner brought along and does not feed any more, comparing may bring.
void Storage::forget_silent_sources(Instant now) {
  for (auto& [source, copies] : copies_) {
    const auto heard = source_heard_.find(source);
    if (heard != source_heard_.end() && now - heard->second >= kSourcePatience) copies.abandon();
  }
}

// Whoever does not let it copy is named: else it would be this machine that does not do its duty.
void Storage::watch_sources(Instant now, Effects& effects) {
  if (complain_at_ > now) return effects.wake_by(complain_at_);
  for (const auto& [source, heard] : source_heard_) {
    const auto copies = copies_.find(source);
    if (copies == copies_.end() || copies->second.unfinished() == 0) continue;
    if (now - heard < kSourcePatience) {
      effects.wake_by(heard + kSourcePatience);
      continue;
    }
    MUSTER_PROBE("a member lets a joiner copy nothing");
    pb::Envelope say = envelope_to_server();
    say.mutable_silent_store()->set_machine(source);
    say.mutable_silent_store()->set_what("does not let other storage nodes copy its records");
    effects.send.push_back({std::move(say)});
    complain_at_ = now + kRepeatEvery;
  }
}

}  // namespace muster::roles::storage
