#include "roles/server/state/nodes.h"

#include <algorithm>

#include "base/check.h"
#include "wire/envelope.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

bool coordinates(const pb::Hello& hello) { return hello.role_flag() == pb::ROLE_FLAG_COORDINATOR; }

}  // namespace

void Nodes::join(Instant now, const std::string& machine, const pb::Hello& hello,
                 const pb::Holder& holder) {
  const auto [it, is_new] = nodes_.try_emplace(machine);
  MUSTER_CHECK(is_new);
  refused_.erase(machine);
  Node& node = it->second;
  node.hello = hello;
  node.holder = holder;
  node.heard = now;
  node.order = next_order_++;
  if (coordinates(hello)) coordinators_.insert(machine);
  mark_stale(machine);
}

std::optional<Nodes::Node> Nodes::leave(const std::string& machine) {
  const auto found = nodes_.find(machine);
  if (found == nodes_.end()) return std::nullopt;
  std::optional<Node> node = std::move(found->second);
  timers_.erase({node->timer, machine});
  nodes_.erase(found);
  coordinators_.erase(machine);
  leaving_.erase(machine);
  return node;
}

const Nodes::Node* Nodes::find(const std::string& machine) const {
  const auto found = nodes_.find(machine);
  return found == nodes_.end() ? nullptr : &found->second;
}

bool Nodes::refuse(Instant now, const std::string& machine, const pb::Hello& hello,
                   const std::string& why) {
  if (refused_.size() >= kMaxRefused && !refused_.contains(machine)) return true;
  return std::exchange(refused_[machine], {hello, why, now}).why != why;
}

void Nodes::forget_refused(Instant now) {
  if (now < next_forgetting_) return;
  next_forgetting_ = now + seconds(1);
  std::erase_if(refused_, [&](const auto& entry) { return now - entry.second.at > kRefusedFor; });
}

WaitReason Nodes::coordinator_wait() const {
  for (const auto& [machine, refused] : refused_) {
    if (!coordinates(refused.hello)) continue;
    return {
        "waiting for a coordinator: " + short_id(machine) + " is refused, because " + refused.why,
        Cause::kCoordinatorRefused};
  }
  return {"waiting for a coordinator", Cause::kNoCoordinator};
}

std::string Nodes::why_no_worker() const {
  if (all().size() > coordinators().size()) return "";
  for (const auto& [machine, refused] : refused_) {
    if (!coordinates(refused.hello))
      return "no worker is connected: " + short_id(machine) + " is refused, because " + refused.why;
  }
  return "";
}

bool Nodes::hear(Instant now, const std::string& machine) {
  const auto found = nodes_.find(machine);
  if (found == nodes_.end()) return false;
  found->second.heard = now;
  set_timer(machine, found->second);
  return true;
}

void Nodes::excuse(Instant now) {
  for (auto& [machine, node] : nodes_) {
    node.heard = now;
    set_timer(machine, node);
  }
}

void Nodes::see(const std::string& machine, uint64_t revision, bool takes_changes) {
  Node& node = nodes_.at(machine);
  node.takes_changes = takes_changes;
  // A server on a restored database can get a late confirmation of its predecessor's state.
  if (revision <= revision_) node.seen = std::max(node.seen, revision);
  set_timer(machine, node);
}

bool Nodes::note_store(const std::string& machine, const pb::StoreState& state) {
  Node& node = nodes_.at(machine);
  if (state.number() < node.store_state) return false;
  node.store_state = state.number();
  return std::exchange(node.store_problem, state.problem()) != state.problem();
}

bool Nodes::note_leaving(const std::string& machine) {
  MUSTER_CHECK(contains(machine));
  return leaving_.insert(machine).second;
}

void Nodes::mark_stale(const std::string& machine) {
  stale_.insert(machine);
  urgent_.insert(machine);
}

void Nodes::mark_all_stale() {
  for (const auto& [machine, node] : nodes_) stale_.insert(machine);
}

std::vector<std::string> Nodes::take_stale(size_t most, bool is_time) {
  std::vector<std::string> taken;
  const auto take = [&](const std::string& machine) {
    if (contains(machine)) taken.push_back(machine);
    urgent_.erase(machine);
    stale_.erase(machine);
  };
  const bool are_few = stale_.size() <= most;
  while (!are_few && !urgent_.empty() && taken.size() < most) take(std::string(*urgent_.begin()));
  while ((are_few || is_time) && !stale_.empty() && taken.size() < most) {
    auto next = stale_.upper_bound(taken_last_);
    if (next == stale_.end()) next = stale_.begin();
    taken_last_ = *next;
    take(taken_last_);
  }
  if (stale_.empty()) taken_last_.clear();
  return taken;
}

uint64_t Nodes::confirmed_lists(const std::string& machine, bool lists_kept) const {
  const Node& node = nodes_.at(machine);
  const bool has_these_lists =
      node.lists_since != 0 && node.lists_kept == lists_kept && node.seen >= node.lists_since;
  return node.takes_changes && has_these_lists ? node.seen : 0;
}

// Whoever has seen a repeat of the last news has seen it, too.
void Nodes::send_state(Instant now, const std::string& machine, pb::PoolState state,
                       Occasion occasion, Effects& effects) {
  Node& node = nodes_.at(machine);
  state.set_revision(next_revision());
  if (occasion == Occasion::kNews) node.sent_revision = revision_;
  if (node.lists_since == 0 || node.lists_kept != state.lists_kept()) node.lists_since = revision_;
  node.lists_kept = state.lists_kept();
  pb::Envelope envelope = envelope_to(address(pb::ROLE_UNSPECIFIED, machine));
  *envelope.mutable_pool_state() = std::move(state);
  effects.send.push_back({std::move(envelope)});
  node.state_due = now + kRepeatEvery;
  set_timer(machine, node);
}

size_t Nodes::unseen() const {
  const auto unseen = std::count_if(nodes_.begin(), nodes_.end(), [](const auto& entry) {
    return entry.second.seen < entry.second.sent_revision;
  });
  return static_cast<size_t>(unseen) + stale_.size();
}

std::optional<std::pair<std::string, Nodes::Due>> Nodes::first_due(Instant now) const {
  if (timers_.empty() || timers_.begin()->first > now) return std::nullopt;
  const std::string& machine = timers_.begin()->second;
  const bool is_silent = now - nodes_.at(machine).heard >= kSilence;
  return std::pair(machine, is_silent ? Due::kIsSilent : Due::kHasNotSeen);
}

void Nodes::wake(Instant now, Effects& effects) const {
  if (timers_.empty()) return;
  const Instant due = timers_.begin()->first;
  effects.wake_by(due - kPauseNoticed > now ? due - kPauseNoticed : due);
}

Instant Nodes::due_at(const Node& node) {
  const Instant silent = node.heard + kSilence;
  return node.seen < node.sent_revision ? std::min(silent, node.state_due) : silent;
}

void Nodes::set_timer(const std::string& machine, Node& node) {
  const Instant due = due_at(node);
  if (due == node.timer) return;
  timers_.erase({node.timer, machine});
  node.timer = due;
  timers_.insert(timers_.end(), {due, machine});  // Who was heard just now is due last.
}

void Nodes::check() const {
  size_t timers = 0;
  std::set<std::string> coordinators;
  for (const auto& [machine, node] : nodes_) {
    MUSTER_CHECK(node.sent_revision <= revision_);
    MUSTER_CHECK(node.sent_revision > 0 || stale_.contains(machine));
    if (coordinates(node.hello)) coordinators.insert(machine);
    if (node.timer == Instant{}) continue;  // It has just come.
    MUSTER_CHECK(node.timer == due_at(node));
    MUSTER_CHECK(timers_.contains({node.timer, machine}));
    ++timers;
  }
  MUSTER_CHECK(timers == timers_.size());
  MUSTER_CHECK(coordinators == coordinators_);
  for (const std::string& machine : leaving_) MUSTER_CHECK(contains(machine));
}

}  // namespace muster::roles::server
