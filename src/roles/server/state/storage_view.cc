#include "roles/server/state/storage_view.h"

#include "roles/server/state/leaving.h"

#include <algorithm>
#include <tuple>

#include "base/check.h"
#include "base/probe.h"
#include "wire/authority.h"
#include "wire/runs/storage_words.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

constexpr Duration kExcusedEvery = seconds(60);

bool lists(const google::protobuf::RepeatedPtrField<pb::Member>& list, const std::string& machine) {
  return std::any_of(list.begin(), list.end(),
                     [&](const pb::Member& member) { return member.machine() == machine; });
}

void remove(const std::string& machine, pb::View& view) {
  auto& members = *view.mutable_members();
  members.erase(std::remove_if(members.begin(), members.end(),
                               [&](const auto& member) { return member.machine() == machine; }),
                members.end());
}

}  // namespace

std::vector<std::string> StorageView::machines() const {
  std::vector<std::string> machines;
  for (const pb::Member& member : view_.members()) machines.push_back(member.machine());
  for (const pb::Member& joiner : view_.joiners()) machines.push_back(joiner.machine());
  return machines;
}

bool StorageView::contains(const std::string& machine) const {
  return lists(view_.members(), machine) || is_joining(machine);
}

bool StorageView::is_joining(const std::string& machine) const {
  return lists(view_.joiners(), machine);
}

std::string StorageView::describe(const std::string& machine) const {
  return is_joining(machine) ? "joining storage" : lists(view_.members(), machine) ? "storage" : "";
}

void StorageView::note_gone(const std::string& machine, Instant heard) {
  if (contains(machine)) gone_since_[machine] = heard;
}

void StorageView::note_back(Instant now, const std::string& machine) {
  gone_since_.erase(machine);
  if (!contains(machine)) return;
  Instant& back = back_since_.try_emplace(machine, now).first->second;
  if (now - back >= kExcusedEvery) back = now;
}

bool StorageView::has_just_come(Instant now, const std::string& machine) const {
  const auto back = back_since_.find(machine);
  return back != back_since_.end() && now - back->second < kSilence;
}

void StorageView::excuse(Instant now) {
  for (auto& [machine, since] : gone_since_) since = std::max(since, now - kHeartbeatEvery);
}

// There, or gone for so short a time that it may be a blip. A node back with another store is gone.
bool StorageView::is_there(Instant now, const pb::Member& member) const {
  if (pool_.standings.has_lapsed(now, member.machine())) return false;
  if (const Nodes::Node* node = pool_.nodes.find(member.machine())) {
    return node->hello.store_id() == member.store_id() && node->store_problem.empty();
  }
  const auto gone = gone_since_.find(member.machine());
  return gone != gone_since_.end() && now - gone->second < kSilence;
}

pb::View StorageView::still_there(Instant now, std::string& lost) const {
  pb::View next;
  if (view_.has_loss()) *next.mutable_loss() = view_.loss();
  for (const auto& member : view_.members()) {
    is_there(now, member) ? void(*next.add_members() = member) : void(lost = member.machine());
  }
  for (const auto& joiner : view_.joiners()) {
    const bool stays = is_there(now, joiner) && !is_leaving(joiner.machine());
    stays ? void(*next.add_joiners() = joiner) : void(lost = joiner.machine());
  }
  return next;
}

// A surplus member, or empty if there is none. A leaving member comes first, then a short-lived
// one, then the newest, which is surplus after a leaving member has returned.
std::string StorageView::one_to_let_go(const pb::View& next) const {
  std::string leaving, latest;
  uint32_t staying = 0;
  for (const pb::Member& member : next.members()) {
    if (is_leaving(member.machine())) {
      leaving = member.machine();
    } else {
      ++staying;
      const bool goes_first = is_short_lived(member.machine()) || !is_short_lived(latest);
      if (goes_first && member.machine() != recovered_from_) latest = member.machine();
    }
  }
  if (staying >= wanted_ && !leaving.empty()) return leaving;
  return staying > wanted_ ? latest : "";
}

bool StorageView::is_leaving(const std::string& machine) const {
  return server::is_leaving(pool_.nodes, pool_.standings, machine);
}

bool StorageView::is_short_lived(const std::string& machine) const {
  const Nodes::Node* node = pool_.nodes.find(machine);
  return node != nullptr && node->hello.short_lived();
}

bool StorageView::has_lasting_candidate(Instant now) const {
  return std::ranges::any_of(pool_.nodes.all(), [&](const auto& entry) {
    const auto& [machine, node] = entry;
    return !node.hello.short_lived() && pool_.loans.is_known(machine) && may_store(machine, node) &&
           !pool_.standings.has_lapsed(now, machine);
  });
}

bool StorageView::may_leave(Instant now, const std::string& machine) {
  if (!contains(machine)) return true;
  if (is_joining(machine) || !pending_.empty()) return false;  // It is taken out at once.
  if (!view_.joiners().empty() || now < has_successor_until_) return false;
  const bool has_successor = !best(now, Among::kIdle).empty() || !best(now, Among::kLent).empty();
  if (has_successor) has_successor_until_ = now + kSearchEvery;
  return !has_successor;
}

// Not whoever is there, but without what he had, nor who was told to go.
bool StorageView::may_return(Instant now, const pb::Member& member) const {
  const std::string& machine = member.machine();
  return !pool_.nodes.contains(machine) && !pool_.standings.has_lapsed(now, machine) &&
         !is_sent_away(pool_.standings, machine);
}

// Whether the last members, which are away, stay in the view for now.
bool StorageView::awaits_members(Instant now, const pb::View& next, Effects& effects) {
  const auto can_return = [&](const pb::Member& member) { return may_return(now, member); };
  if (!next.members().empty() || std::ranges::none_of(view_.members(), can_return)) return false;
  if (!next.joiners().empty() && pool_.jobs.live().empty() && pool_.kept.size() > 0) {
    // The joiner lacks finished runs, and no job is waiting.
    for (const auto& [machine, since] : gone_since_) {
      if (since + kCopyWait <= now) continue;
      effects.wake_by(since + kCopyWait);
      return true;
    }
  }
  if (now >= search_from_) {
    if (may_be_replaced(now)) return false;
    MUSTER_PROBE("stores that are all away are awaited");
    search_from_ = now + kSearchEvery;
  }
  effects.wake_by(search_from_);
  return true;
}

// Whoever is there, if only with another store than he had, could begin with nothing.
bool StorageView::may_be_replaced(Instant now) const {
  const std::vector<std::string> listed = machines();
  const bool is_one_there =
      std::any_of(listed.begin(), listed.end(),
                  [this](const std::string& machine) { return pool_.nodes.contains(machine); });
  return is_one_there || !choose(now, true).empty();
}

bool StorageView::may_store(const std::string& machine, const Nodes::Node& node) const {
  return may_speak_as(pb::ROLE_STORAGE, node.hello.role_flag()) && node.store_problem.empty() &&
         !node.hello.store_id().empty() && !contains(machine) &&
         !pool_.standings.is_banished(machine) && !is_leaving(machine);
}

// Whoever has always done its duty first, then storage-only ones, in the order they joined.
std::string StorageView::best(Instant now, Among among, bool even_lapsed) const {
  std::string best;
  std::tuple<int, int, uint64_t> best_rank{};
  const bool lasting_only = has_lasting_candidate(now);
  for (const auto& [machine, node] : pool_.nodes.all()) {
    if (!pool_.loans.is_known(machine) || !may_store(machine, node)) continue;
    if (pool_.loans.job_of(machine).empty() != (among == Among::kIdle)) continue;
    if (!even_lapsed && pool_.standings.has_lapsed(now, machine)) continue;
    if (lasting_only && node.hello.short_lived()) continue;
    const int kind = node.hello.role_flag() == pb::ROLE_FLAG_STORAGE ? 0 : 1;
    const std::tuple rank{pool_.standings.store(machine).lapses(), kind, node.order};
    if (best.empty() || rank < best_rank) {
      best = machine;
      best_rank = rank;
    }
  }
  return best;
}

// Without any store nothing is acknowledged: whoever is there becomes one at once. Nor is one that
// has not done its duty worse than none.
std::string StorageView::choose(Instant now, bool has_none) const {
  std::string chosen = best(now, Among::kIdle);
  if (!has_none) return chosen;
  // Lent machines wait for a store too, so idle ones that fail in turn must not keep them out.
  const std::string lent = best(now, Among::kLent);
  const auto lapses = [this](const std::string& one) {
    return pool_.standings.store(one).lapses();
  };
  if (chosen.empty() || (!lent.empty() && lapses(lent) < lapses(chosen))) chosen = lent;
  if (chosen.empty()) chosen = best(now, Among::kIdle, true);
  if (chosen.empty()) chosen = best(now, Among::kLent, true);
  return chosen;
}

bool StorageView::may_change(Instant now, Effects& effects) {
  pending_.keep(now, effects);
  if (!pending_.empty()) return false;
  for (const Instant due : {due_, keep_from_}) {
    if (due <= now) continue;
    effects.wake_by(due);
    return false;
  }
  return true;
}

// So many members as are wanted, all there and staying, and nobody else.
bool StorageView::is_whole(Instant now) const {
  const auto& members = view_.members();
  return !members.empty() && static_cast<uint32_t>(members.size()) == wanted_ &&
         view_.joiners().empty() && gone_since_.empty() &&
         std::all_of(members.begin(), members.end(), [&](const pb::Member& member) {
           return is_there(now, member) && !is_leaving(member.machine()) &&
                  !is_short_lived(member.machine());
         });
}

std::string StorageView::keep(Instant now, Effects& effects) {
  if (!may_change(now, effects)) return "";
  const std::string returned = returned_member(now);
  if (returned.empty() && is_whole(now)) {  // So it is at nearly every step.
    short_since_.reset();
    retiring_.clear();
    return "";
  }
  watch_joiner(now, effects);
  std::string lost;
  pb::View next = still_there(now, lost);
  for (const auto& [machine, since] : gone_since_) {
    if (since + kSilence > now) effects.wake_by(since + kSilence);
  }
  if (awaits_members(now, next, effects)) return "";
  if (!lost.empty()) {
    effects.warn("storage node " + short_id(lost) + " is down and no longer stores answers",
                 {.machine = lost});
    note_loss(now, next, effects);
    write(std::move(next), effects);
    return "";
  }
  if (const std::string unneeded = one_to_let_go(next); !unneeded.empty()) {
    if (is_leaving(unneeded)) {
      MUSTER_PROBE("a store that is leaving has been replaced");
      effects.note("storage node " + short_id(unneeded) + " is leaving; others hold its copy");
    } else {
      MUSTER_PROBE("a store is one too many");
      effects.note("storage node " + short_id(unneeded) + " is no longer needed");
    }
    remove(unneeded, next);
    write(std::move(next), effects);
    return "";
  }
  if (!returned.empty() && next.joiners().empty()) {
    MUSTER_PROBE("a storage node that was given up returns with its records");
    add_joiner(returned, std::move(next), effects);
    return "";
  }
  // One joiner at a time: the second copies from the first.
  const auto count = static_cast<uint32_t>(next.members_size() + next.joiners_size());
  const auto leaving = static_cast<uint32_t>(
      std::count_if(next.members().begin(), next.members().end(),
                    [&](const pb::Member& member) { return is_leaving(member.machine()); }));
  const auto lasting =
      static_cast<uint32_t>(std::ranges::count_if(next.members(), [&](const pb::Member& member) {
        return !is_leaving(member.machine()) && !is_short_lived(member.machine());
      }));
  if (lasting >= wanted_ || next.joiners_size() > 0) {
    short_since_.reset();
    retiring_.clear();
    return "";
  }
  if (now < search_from_) {
    effects.wake_by(search_from_);
    return "";
  }
  if (count - leaving >= wanted_ && !has_lasting_candidate(now)) {
    search_from_ = now + kSearchEvery;
    short_since_.reset();
    retiring_.clear();
    return "";
  }
  const std::string newcomer = choose(now, count == 0);
  if (newcomer.empty()) {
    search_from_ = now + kSearchEvery;
    effects.wake_by(search_from_);
    return retire_one(now, effects);
  }
  if (pool_.standings.has_lapsed(now, newcomer))
    pool_.standings.mutable_store(newcomer).end_lapse(now);
  if (!is_short_lived(newcomer) && count - leaving >= wanted_) recovered_from_.clear();
  add_joiner(newcomer, std::move(next), effects);
  return "";
}

void StorageView::add_joiner(const std::string& machine, pb::View next, Effects& effects) {
  auto* joiner = next.add_joiners();
  joiner->set_machine(machine);
  joiner->set_store_id(pool_.nodes.find(machine)->hello.store_id());
  joiner->set_since(view_.number() + 1);
  effects.note("machine " + short_id(machine) + " becomes a storage node", {.machine = machine});
  write(std::move(next), effects);
}

// A member that was given up, is back with its store and has records that are missed. Empty if
// there is none.
std::string StorageView::returned_member(Instant now) const {
  if (view_.loss().finished_runs() == 0 || pool_.kept.size() == 0) return "";
  for (const auto& [member, last_view] : given_up_) {
    const std::string& machine = member.machine();
    const Nodes::Node* node = pool_.nodes.find(machine);
    if (node != nullptr && is_there(now, member) && pool_.loans.is_known(machine) &&
        may_store(machine, *node)) {
      return machine;
    }
  }
  return "";
}

size_t StorageView::live_runs_with_records() const {
  return static_cast<size_t>(std::ranges::count_if(pool_.jobs.live(), [this](const auto& job) {
    return !pool_.jobs.at(job).row.frozen_digest().empty();
  }));
}

bool StorageView::has_live_runs_on_joiner(const pb::View& next) const {
  const pb::CopyProgress* progress = copy_progress();
  return !next.joiners().empty() && progress != nullptr && progress->has_live_runs();
}

// `next` lacks a store of view_.
void StorageView::note_loss(Instant now, pb::View& next, Effects& effects) {
  if (!next.members().empty()) return;
  const size_t live = has_live_runs_on_joiner(next) ? 0 : live_runs_with_records();
  const size_t finished = view_.members().empty() && live == 0 ? 0 : pool_.kept.size();
  if (live + finished == 0) return;
  MUSTER_PROBE("the last copy of some records leaves the view");
  pb::RecordLoss& loss = *next.mutable_loss();
  loss.set_at_ms(pool_.start.unix_ms(now));
  loss.set_live_runs(static_cast<uint32_t>(live));
  loss.set_finished_runs(static_cast<uint32_t>(finished));
  effects.warn(loss_words(loss));
}

// `next` is about to replace view_.
void StorageView::track_lost_records(Instant now, const pb::View& next) {
  for (const pb::Member& member : view_.members()) {
    const std::string& machine = member.machine();
    if (lists(next.members(), machine) || pool_.standings.has_lapsed(now, machine)) continue;
    dropped_.push_back({member, view_.number()});
  }
  if (next.members().empty() && !view_.members().empty()) {
    given_up_ = std::exchange(dropped_, {});
    earlier_loss_ = view_.loss();
  }
  for (const pb::Member& member : next.members()) {
    if (!lists(view_.members(), member.machine())) note_new_member(member);
  }
}

// A member had every record that was acknowledged in its time, so those that left no later than it
// have nothing to add.
void StorageView::note_new_member(const pb::Member& member) {
  dropped_.clear();
  const auto found = std::find_if(given_up_.begin(), given_up_.end(), [&](const auto& former) {
    return former.member.machine() == member.machine() &&
           former.member.store_id() == member.store_id();
  });
  if (found == given_up_.end()) return;
  const uint64_t last_view = found->last_view;
  std::erase_if(given_up_, [=](const auto& former) { return former.last_view <= last_view; });
  recovered_from_ = member.machine();
}

const pb::CopyProgress* StorageView::copy_progress() const {
  return copy_ && copy_->progress() ? &*copy_->progress() : nullptr;
}

bool StorageView::is_handing_over(Instant now, const std::string& machine) const {
  return view_.members_size() == 1 && view_.members(0).machine() == machine && copy_ &&
         copy_->is_flowing(now);
}

void StorageView::on_copy_progress(Instant now, const std::string& machine,
                                   const pb::CopyProgress& progress) {
  if (!copy_ || progress.view() != view_.number() || !contains(machine)) return;
  // A batch crosses the source's link and then the joiner's, so the copy counts twice.
  const size_t transfers = 2 + pool_.jobs.live().size();
  if (!is_joining(machine)) return copy_->on_sent(now, machine, progress.bytes(), transfers);
  copy_->on_received(now, progress, transfers);
  if (!copy_->is_flowing(now)) return;
  for (auto& [member, joiners] : not_served_) joiners.erase(machine);
}

void StorageView::watch_joiner(Instant now, Effects& effects) {
  if (view_.joiners().empty()) return;
  const auto& members = view_.members();
  const bool can_copy =
      members.empty() || std::any_of(members.begin(), members.end(),
                                     [&](const auto& member) { return is_there(now, member); });
  // Without a time it joined before this process began.
  if (!copy_) copy_.emplace(now);
  if (!can_copy) copy_->excuse(now);
  const std::string& machine = view_.joiners(0).machine();
  const int doublings = std::min(pool_.standings.store(machine).lapses(), 6);
  const Duration for_runs = kCopyWaitOfRun * static_cast<int64_t>(pool_.kept.size());
  const Instant due = copy_->kept_up_until() + kCopyWait * (1 << doublings) + for_runs;
  if (now < due) return effects.wake_by(due);
  pool_.standings.mutable_store(machine).note_lapse(
      now, "has not copied the other storage nodes' records", effects);
}

void StorageView::on_silent_source(Instant now, const std::string& joiner,
                                   const std::string& member, Effects& effects) {
  const bool is_there = lists(view_.members(), member) && pool_.nodes.contains(member);
  if (!is_joining(joiner) || !is_there) return;
  not_served_[member].insert(joiner);
  if (not_served_[member].size() < 2) return;
  MUSTER_PROBE("a member that lets nobody copy leaves the view");
  not_served_.erase(member);
  pool_.standings.mutable_store(member).note_lapse(
      now, "does not let other storage nodes copy its records", effects);
}

// No machine is idle: after a while one that is lent works off its leases and is idle then.
std::string StorageView::retire_one(Instant now, Effects& effects) {
  if (!short_since_) short_since_ = now;
  const Nodes::Node* chosen = pool_.nodes.find(retiring_);
  if (chosen != nullptr && may_store(retiring_, *chosen)) return "";
  if (now < *short_since_ + kIdleWait) {
    effects.wake_by(*short_since_ + kIdleWait);
    return "";
  }
  retiring_ = best(now, Among::kLent);
  if (retiring_.empty()) return "";
  MUSTER_PROBE("a lent machine is to become a storage node");
  effects.note("machine " + short_id(retiring_) + " will become a storage node when its leases end",
               {.machine = retiring_});
  return retiring_;
}

void StorageView::on_caught_up(Instant now, const std::string& machine,
                               const pb::CaughtUp& caught_up, Effects& effects) {
  const bool may_change = pending_.empty() && due_ <= now;
  if (!may_change || caught_up.view() != view_.number() || !is_joining(machine)) return;
  not_served_.clear();
  pb::View next;
  *next.mutable_members() = view_.members();
  // The member that left last had everything.
  const bool makes_good = std::ranges::any_of(given_up_, [&](const FormerMember& former) {
    return former.last_view == given_up_.back().last_view && former.member.machine() == machine &&
           former.member.store_id() == view_.joiners(0).store_id();
  });
  const pb::RecordLoss& loss = makes_good ? earlier_loss_ : view_.loss();
  if (loss.live_runs() + loss.finished_runs() > 0) *next.mutable_loss() = loss;
  for (const auto& joiner : view_.joiners()) {
    *(joiner.machine() == machine ? next.add_members() : next.add_joiners()) = joiner;
  }
  effects.note("storage node " + short_id(machine) + " holds a copy; copies " +
                   std::to_string(next.members_size()) + " of " + std::to_string(wanted_),
               {.machine = machine});
  write(std::move(next), effects);
}

void StorageView::write(pb::View view, Effects& effects) {
  MUSTER_CHECK(pending_.empty());
  view.set_number(view_.number() + 1);
  pending_.write(std::move(view), effects);
}

StorageView::Written StorageView::settle(Instant now, const Stored& stored, Effects& effects) {
  auto settled = pending_.settle(now, stored);
  if (!settled) return Written::kNotAView;
  if (settled->outcome != Outcome::kDone) {
    MUSTER_PROBE("a view could not be committed");
    effects.warn("the list of storage nodes could not be saved: " + stored.why);
    if (settled->outcome == Outcome::kFailed) due_ = now + kRepeatEvery;
    return Written::kNotYet;
  }
  const auto& joiners = settled->row->joiners();
  const bool same_joiner = !joiners.empty() && is_joining(joiners[0].machine());
  if (!same_joiner) copy_ = joiners.empty() ? std::nullopt : std::optional(CopyWatch(now));
  for (const pb::Member& joiner : view_.joiners()) {
    if (same_joiner || pool_.standings.has_lapsed(now, joiner.machine())) continue;
    for (auto& [member, accusers] : not_served_) accusers.erase(joiner.machine());
  }
  track_lost_records(now, *settled->row);
  view_ = std::move(*settled->row);
  std::erase_if(gone_since_, [this](const auto& entry) { return !contains(entry.first); });
  std::erase_if(back_since_, [this](const auto& entry) { return !contains(entry.first); });
  return Written::kNewView;
}

void StorageView::check() const {
  std::set<std::string> machines;
  for (const auto& member : view_.members()) MUSTER_CHECK(machines.insert(member.machine()).second);
  for (const auto& joiner : view_.joiners()) MUSTER_CHECK(machines.insert(joiner.machine()).second);
  for (const auto& [machine, since] : gone_since_) MUSTER_CHECK(machines.contains(machine));
  MUSTER_CHECK(pending_.size() <= 1);
  MUSTER_CHECK(!view_.joiners().empty() || !copy_);
  MUSTER_CHECK(retiring_.empty() || short_since_);
}

}  // namespace muster::roles::server
