#include "roles/server/state/sightings.h"

#include <utility>

#include "base/check.h"

namespace muster::roles::server {
namespace {

constexpr int64_t kNobodySaw = INT64_MAX;

// When a machine left that is not here.
int64_t when_left(const pb::Sighting& row) {
  return row.last_ms() == 0 ? kNobodySaw : row.last_ms();
}

}  // namespace

void Sightings::restore(pb::Sighting row) {
  if (!make_room()) return;
  const std::string machine = row.machine();
  left_.emplace(when_left(row), machine);
  rows_[machine] = std::move(row);
}

// For one more row.
bool Sightings::make_room() {
  if (rows_.size() < kMost) return true;
  if (left_.empty() || unwritten_.size() >= kMost) return false;
  const std::string machine = left_.extract(left_.begin()).value().second;
  rows_.erase(machine);
  unwritten_.insert(machine);
  return true;
}

void Sightings::note_joined(int64_t now_ms, const std::string& machine, const pb::Holder& holder,
                            const std::string& host) {
  const bool is_new = !rows_.contains(machine);
  if (is_new && !make_room()) return;
  pb::Sighting& row = rows_[machine];
  left_.erase({when_left(row), machine});
  const bool is_same = row.owner() == holder.owner() && row.role() == holder.role() &&
                       row.token() == holder.token() && row.host() == host;
  if (!is_new && row.last_ms() == 0 && is_same) return;
  if (is_new) row.set_first_ms(now_ms);
  row.set_machine(machine);
  row.set_last_ms(0);
  row.set_owner(holder.owner());
  row.set_role(holder.role());
  row.set_token(holder.token());
  row.set_host(host);
  row.set_is_lost(false);
  unwritten_.insert(machine);
}

void Sightings::note_left(int64_t now_ms, const std::string& machine, bool is_lost) {
  const auto found = rows_.find(machine);
  if (found == rows_.end()) return;
  pb::Sighting& row = found->second;
  left_.erase({when_left(row), machine});
  row.set_last_ms(now_ms);
  row.set_is_lost(is_lost);
  left_.emplace(when_left(row), machine);
  unwritten_.insert(machine);
}

void Sightings::note_classes(const pb::ItemChunk& chunk) {
  for (const pb::ItemResult& result : chunk.results()) {
    for (const pb::ItemVote& vote : result.votes()) {
      if (!vote.reused()) note_class(vote.machine(), vote.numeric_class());
    }
  }
}

void Sightings::note_classes(const pb::CommitVotes& commit) {
  for (const pb::OpenVotes& part : commit.parts()) {
    for (const pb::StoredVote& vote : part.votes()) {
      if (!vote.reused()) note_class(vote.machine(), vote.numeric_class());
    }
  }
}

void Sightings::note_class(const std::string& machine, const std::string& numeric_class) {
  const auto row = rows_.find(machine);
  if (row == rows_.end() || row->second.numeric_class() == numeric_class) return;
  row->second.set_numeric_class(numeric_class);
  unwritten_.insert(machine);
}

const pb::Sighting* Sightings::find(const std::string& machine) const {
  const auto found = rows_.find(machine);
  return found == rows_.end() ? nullptr : &found->second;
}

std::vector<pb::Sighting> Sightings::missing() const {
  std::vector<pb::Sighting> missing;
  for (auto next = left_.lower_bound({kNobodySaw, ""}); next != left_.end(); ++next) {
    missing.push_back(rows_.at(next->second));
  }
  return missing;
}

std::vector<const pb::Sighting*> Sightings::voters_since(int64_t since_ms) const {
  std::vector<const pb::Sighting*> voters;
  for (auto last = left_.rbegin(); last != left_.rend() && last->first >= since_ms; ++last) {
    const pb::Sighting& row = rows_.at(last->second);
    if (!row.numeric_class().empty()) voters.push_back(&row);
  }
  return voters;
}

std::vector<std::string_view> Sightings::lately(int64_t now_ms) const {
  std::vector<std::string_view> machines;
  for (auto last = left_.rbegin(); last != left_.rend(); ++last) {
    if (last->first <= now_ms - kLatelyMs || machines.size() == kMostLately) break;
    machines.emplace_back(last->second);
  }
  return machines;
}

void Sightings::describe(pb::Machine& machine) const {
  const auto found = rows_.find(machine.machine());
  if (found == rows_.end()) return;
  const pb::Sighting& row = found->second;
  machine.set_first_seen_ms(row.first_ms());
  machine.set_last_seen_ms(row.last_ms());
  machine.set_numeric_class(row.numeric_class());
  if (machine.owner().empty()) machine.set_owner(row.owner());
  machine.set_is_lost(row.is_lost());
  if (!row.host().empty()) machine.mutable_hardware()->set_host(row.host());
}

void Sightings::keep(Instant now, Effects& effects) {
  if (write_ || unwritten_.empty()) return;
  if (due_ > now) return effects.wake_by(due_);
  Commit commit{ids_.next(), {}};
  while (!unwritten_.empty() && commit.changes.size() < kMostTogether) {
    const auto next = under_way_.insert(unwritten_.extract(unwritten_.begin())).position;
    commit.changes.push_back(change_of(*next));
  }
  write_ = commit.id;
  effects.commits.push_back(std::move(commit));
}

Change Sightings::change_of(const std::string& machine) const {
  const auto row = rows_.find(machine);
  if (row == rows_.end()) return DropSighting{machine};
  return SaveSighting{row->second};
}

bool Sightings::settle(Instant now, const Stored& stored) {
  if (write_ != stored.id) return false;
  write_.reset();
  const auto written = std::exchange(under_way_, {});
  if (stored.outcome == Outcome::kDone) return true;
  unwritten_.insert(written.begin(), written.end());
  due_ = now + kRepeatEvery;
  return true;
}

void Sightings::check() const {
  MUSTER_CHECK(write_.has_value() == !under_way_.empty());
  MUSTER_CHECK(under_way_.size() <= kMostTogether && rows_.size() <= kMost);
  for (const auto& [machine, row] : rows_) {
    MUSTER_CHECK(row.machine() == machine);
    MUSTER_CHECK(row.last_ms() == 0 || left_.contains({row.last_ms(), machine}));
  }
  for (const auto& [ms, machine] : left_) MUSTER_CHECK(when_left(rows_.at(machine)) == ms);
}

}  // namespace muster::roles::server
