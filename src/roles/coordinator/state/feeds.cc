#include "roles/coordinator/state/feeds.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "base/probe.h"
#include "roles/feed_batch.h"

namespace muster::roles::coordinator {
namespace {

constexpr size_t kMostUnexplained = 4096;  // Records that are fed again.
// For each item: what a few coordinators leave of whom a restored server knows nothing. Each
// settles it once more.
constexpr size_t kMostStrangers = 8;

uint64_t short_name(const Digest& digest) {
  uint64_t name = 0;
  std::memcpy(&name, digest.bytes.data(), sizeof name);
  return name;
}

}  // namespace

void Feeds::set_view(Instant now, const pb::View& view, int live_runs) {
  withheld_after_ = kWithheld + kComparedWithin * live_runs * std::max(1, view.members_size() - 1);
  std::map<std::string, Reader> readers;
  for (const auto& member : view.members()) {
    Reader& reader = readers_[member.machine()];
    const bool same = reader.store_id == member.store_id() && reader.feed.since() == member.since();
    if (!same) {
      for (auto& [record, incomplete] : incomplete_) {
        incomplete.acknowledged_by.erase(member.machine());
      }
      reader = {.store_id = member.store_id(),
                .feed = FeedReader(member.since()),
                .came = now,
                .deadline = FeedDeadline(now)};
    }
    readers[member.machine()] = std::move(reader);
  }
  readers_ = std::move(readers);
}

void Feeds::begin(Instant now, size_t items) {
  asking_ = true;
  most_strangers_ = kMostStrangers * items;
  excuse(now);
}

void Feeds::excuse(Instant now) {
  for (auto& [member, reader] : readers_) reader.deadline = FeedDeadline(now);
  excuse_incomplete(now);
}

// The stores could not compare meanwhile.
void Feeds::excuse_incomplete(Instant now) {
  for (auto& [record, incomplete] : incomplete_) incomplete.since = now;
}

bool Feeds::take_batch(Instant now, const std::string& member, const pb::Feed& feed) {
  const auto found = readers_.find(member);
  if (found == readers_.end()) return false;
  Reader& reader = found->second;
  reader.deadline.on_reply(now);
  if (!reader.feed.is_next(feed)) {
    reader.feed.skip(now, feed, reader.window);
    return false;
  }
  reader.records += static_cast<size_t>(feed.records_size());
  const size_t explained = 2 * reader.fed.size() + reader.strangers + feed.records_size();
  if (reader.records > kMostUnexplained + explained) {
    on_nonsense(member, "the same records repeatedly");
  }
  if (!feed.at_end() && feed.next() <= feed.from() && !FeedReader::is_too_small(feed)) {
    on_nonsense(member, "no records but reports that it has more");
  }
  reader.deadline.on_batch(now, record_bytes(feed), feed.at_end());
  if (!reader.behind_since) reader.behind_since = reader.window.mark(now);
  if (feed.at_end()) reader.behind_since.reset();
  reader.feed.advance(now, feed, reader.window);
  return true;
}

void Feeds::on_genuine(Instant now, const std::string& member, const Digest& record) {
  const auto found = readers_.find(member);
  if (found == readers_.end()) return;
  found->second.fed.insert(short_name(record));
  if (known_.insert(record).second) return void(note_incomplete(now, record));
  const auto incomplete = incomplete_.find(record);
  if (incomplete != incomplete_.end() && all_have(record)) incomplete_.erase(incomplete);
}

void Feeds::on_leftover(const std::string& member, const Digest& record) {
  const auto found = readers_.find(member);
  if (found == readers_.end()) return;
  found->second.fed.insert(short_name(record));
  known_.insert(record);
}

void Feeds::on_strangers(const std::string& member) {
  const auto found = readers_.find(member);
  if (found == readers_.end() || found->second.strangers >= most_strangers_) return;
  ++found->second.strangers;
}

void Feeds::on_nonsense(const std::string& member, const std::string& what) {
  blame(member, "delivers " + what);
}

void Feeds::blame(const std::string& member, const std::string& what) {
  const auto found = readers_.find(member);
  if (found == readers_.end() || !found->second.wrong.empty()) return;
  found->second.wrong = what;
  has_news_ = true;
}

void Feeds::blame_the_only(Instant now, const std::string& what) {
  if (readers_.size() != 1) return;
  const auto& [member, reader] = *readers_.begin();
  if (now - reader.came >= kFruitless) blame(member, what);
}

void Feeds::on_acknowledged(Instant now, const Digest& record) {
  Incomplete* incomplete = note_incomplete(now, record);
  if (incomplete == nullptr) return;
  for (const auto& [member, reader] : readers_) incomplete->acknowledged_by.insert(member);
}

Feeds::Incomplete* Feeds::note_incomplete(Instant now, const Digest& record) {
  if (all_have(record)) return nullptr;
  return &incomplete_.try_emplace(record, Incomplete{now, {}}).first->second;
}

bool Feeds::all_have(const Digest& record) const {
  const uint64_t name = short_name(record);
  return std::all_of(readers_.begin(), readers_.end(),
                     [name](const auto& entry) { return entry.second.fed.contains(name); });
}

void Feeds::send_due(Instant now, const pb::JobKey& key, uint64_t view, Effects& effects) {
  for (auto& [member, reader] : readers_) {
    pb::Subscribe* question =
        reader.feed.ask(now, member, run_key(key), reader.window.bytes(), reader.window, effects);
    if (question == nullptr) continue;
    // A probe asks for a reply even if nothing is new, which shows that the member is there.
    question->set_copying(!reader.feed.caught_up() || reader.deadline.lag(now) >= kRepeatEvery);
    question->set_epoch(key.epoch());
    question->set_view(view);
  }
}

bool Feeds::all_caught_up() const {
  return std::all_of(readers_.begin(), readers_.end(),
                     [](const auto& entry) { return entry.second.feed.caught_up(); });
}

std::optional<Instant> Feeds::behind_since() const {
  std::optional<Instant> latest;
  for (const auto& [member, reader] : readers_) {
    if (!reader.behind_since) return std::nullopt;
    latest = std::max(latest, std::optional(reader.behind_since->at));
  }
  return latest;
}

std::optional<Backlog> Feeds::backlog(Instant now) const {
  const std::optional<Instant> since = behind_since();
  for (const auto& [member, reader] : readers_) {
    if (!since || reader.behind_since->at != *since) continue;
    return Backlog{member, now - *since,
                   reader.window.delivered() - reader.behind_since->delivered};
  }
  return std::nullopt;
}

bool Feeds::is_cut_off(Instant now) const {
  return asking_ && std::all_of(readers_.begin(), readers_.end(), [now](const auto& entry) {
           return entry.second.deadline.lag(now) >= kCutOff;
         });
}

std::map<std::string, WaitReason> Feeds::neglectful(Instant now) {
  has_news_ = false;
  all_named_ = asking_ && std::all_of(readers_.begin(), readers_.end(), [now](const auto& entry) {
                 return now >= entry.second.deadline.due(kPatience);
               });
  if (all_named_) excuse_incomplete(now);
  look_for_withheld(now);
  std::map<std::string, WaitReason> found;
  for (const auto& [member, reader] : readers_) {
    if (asking_ && now >= reader.deadline.due(kPatience))
      found[member] = {"has delivered nothing for 8 s", Cause::kStoreIsLate};
    if (!reader.wrong.empty()) found[member] = {reader.wrong};
  }
  return found;
}

void Feeds::look_for_withheld(Instant now) {
  std::erase_if(incomplete_, [this](const auto& entry) {
    const Digest& record = entry.first;
    const std::set<std::string>& promised_by = entry.second.acknowledged_by;
    const uint64_t name = short_name(record);
    const bool somebody_should =
        std::any_of(readers_.begin(), readers_.end(), [&](const auto& other) {
          return other.second.fed.contains(name) || promised_by.contains(other.first);
        });
    // Lost with the stores that had it, or complete with those that are left.
    return all_have(record) || !somebody_should;
  });
  for (const auto& [record, incomplete] : incomplete_) {
    if (now - incomplete.since < withheld_after_) continue;
    for (const auto& [member, reader] : readers_) {
      const bool had_time = reader.feed.caught_up() && now - reader.came >= withheld_after_;
      if (!had_time || reader.fed.contains(short_name(record))) continue;
      MUSTER_PROBE("a store withholds what another feeds");
      if (incomplete.acknowledged_by.contains(member)) {
        return blame(member, "does not deliver records that it acknowledged");
      }
      return settle_dispute(member, record);
    }
  }
}

// While one is blamed for it, it is on its way out of the view, and nothing else is decided.
void Feeds::settle_dispute(const std::string& lacks, const Digest& record) {
  const uint64_t name = short_name(record);
  std::string has;
  for (const auto& [member, reader] : readers_) {
    if (!reader.wrong.empty()) return;
    if (reader.fed.contains(name) && (has.empty() || disputes_[member] > disputes_[has])) {
      has = member;
    }
  }
  if (has.empty()) return;
  const bool is_recurrent = disputes_[has] > disputes_[lacks];
  ++disputes_[has];
  ++disputes_[lacks];
  if (is_recurrent)
    return blame(has, "delivers records that it withholds from other storage nodes");
  blame(lacks, "lacks records that another storage node delivers");
}

void Feeds::check() const {
  for (const auto& [member, reader] : readers_) {
    MUSTER_CHECK(reader.fed.size() <= known_.size() && reader.strangers <= most_strangers_);
  }
}

}  // namespace muster::roles::coordinator
