#include "roles/server/lending/open_shares.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/name_key.h"
#include "roles/server/lending/lending.h"
#include "roles/server/lending/trust.h"
#include "wire/route.h"

namespace muster::roles::server {
namespace {

using MachineSet = std::set<std::string>;

bool suits_job(const Situation& pool, const pb::JobRow& job, const std::string& machine) {
  return may_take(pool, job, machine, *pool.nodes.find(machine));
}

bool has_lasted(const std::optional<Instant>& since, Instant now, Duration duration) {
  return since && now - *since >= duration;
}

// An open job that is not dormant, while the machines are divided.
struct OpenPeer {
  const pb::JobRow* row = nullptr;
  OpenShares::History* history = nullptr;
  std::string researcher{};                     // Its key_of().
  MachineSet kept{};                            // Lent to it, and not recalled.
  std::map<std::string, std::string> voters{};  // The voter that each suitable machine counts as.
  size_t needed = 0;                            // Voters, as far as the machines offer them.

  [[nodiscard]] bool is_idle() const { return history->idle_since.has_value(); }
  [[nodiscard]] size_t voters_among(const MachineSet& machines) const {
    MachineSet distinct;
    for (const std::string& machine : machines) {
      if (const auto voter = voters.find(machine); voter != voters.end())
        distinct.insert(voter->second);
    }
    return distinct.size();
  }
  [[nodiscard]] bool can_spare(const std::string& machine) const {
    const auto own = voters.find(machine);
    if (own == voters.end()) return true;
    MachineSet others;
    for (const std::string& other : kept) {
      const auto voter = voters.find(other);
      if (other != machine && voter != voters.end()) others.insert(voter->second);
      if (others.size() >= needed || others.contains(own->second)) return true;
    }
    return false;
  }
};

class PeerDivision {
 public:
  // `peers` are in the order of their submission.
  PeerDivision(Instant now, const Situation& pool, std::vector<OpenPeer> peers,
               OpenShares::Plan& plan)
      : now_(now), pool_(pool), peers_(std::move(peers)), plan_(plan), loose_(pool.loans.idle()) {
    MachineSet all = loose_;
    for (OpenPeer& peer : peers_) {
      peer.kept = pool.loans.lent(peer.row->job());
      all.insert(peer.kept.begin(), peer.kept.end());
    }
    for (OpenPeer& peer : peers_) {
      find_voters(all, peer);
      update_turn(peer);
      for (const std::string& machine : plan.recalls[peer.row->job()]) peer.kept.erase(machine);
    }
  }

  void divide() {
    std::map<std::string, std::vector<OpenPeer*>> by_researcher;
    std::vector<OpenPeer*> starved;
    for (OpenPeer& peer : peers_) {
      by_researcher[peer.researcher].push_back(&peer);
      if (peer.history->starved_since) starved.push_back(&peer);
    }
    for (const auto& [researcher, own] : by_researcher) {
      if (own.size() > 1) limit_to_shares(own);
    }
    std::ranges::stable_sort(starved, {},
                             [](const OpenPeer* peer) { return *peer->history->starved_since; });
    for (OpenPeer* peer : starved) {
      if (find_group_for(*peer)) return;
    }
  }

 private:
  // The machines of one owner are one voter, unless there is no other owner.
  void find_voters(const MachineSet& all, OpenPeer& peer) {
    MachineSet owners;
    for (const std::string& machine : all) {
      if (!suits_job(pool_, *peer.row, machine)) continue;
      owners.insert(peer.voters[machine] =
                        voting_owner(pool_, machine, *pool_.nodes.find(machine)));
    }
    if (owners.size() == 1) {
      for (auto& [machine, voter] : peer.voters) voter = machine;
    }
    peer.needed = std::min(votes_per_item(*peer.row), peer.voters_among(all));
  }

  void update_turn(const OpenPeer& peer) const {
    OpenShares::History& history = *peer.history;
    const bool has_group = peer.needed > 0 && peer.voters_among(peer.kept) >= peer.needed;
    if (!has_group) {
      history.turn_since.reset();
    } else if (!history.turn_since) {
      history.turn_since = now_;
      history.settled_before_turn = peer.row->settled_items();
    }
    const bool has_work = !peer.is_idle() && pool_.loans.wants(peer.row->job()) > 0;
    if (has_group || !has_work || peer.needed == 0) {
      history.starved_since.reset();
    } else if (!history.starved_since) {
      history.starved_since = now_;
    }
  }

  [[nodiscard]] bool is_in_turn(const OpenPeer& peer) const {
    const OpenShares::History& history = *peer.history;
    const bool has_settled = peer.row->settled_items() > history.settled_before_turn;
    return !peer.is_idle() && history.turn_since &&
           !has_lasted(history.turn_since, now_,
                       has_settled ? OpenShares::kMinTurn : OpenShares::kMaxTurn);
  }

  // Deals the machines out in groups. The oldest job gets those that fill no group.
  void limit_to_shares(const std::vector<OpenPeer*>& own) {
    MachineSet usable;
    for (const OpenPeer* peer : own) {
      usable.insert(peer->kept.begin(), peer->kept.end());
      for (const std::string& machine : pool_.loans.idle()) {
        if (peer->voters.contains(machine)) usable.insert(machine);
      }
    }
    std::vector<size_t> shares(own.size());
    size_t left = usable.size();
    for (size_t next = 0; left >= votes_per_item(*own[next]->row); next = (next + 1) % own.size()) {
      shares[next] += votes_per_item(*own[next]->row);
      left -= votes_per_item(*own[next]->row);
    }
    if (shares.back() == 0) return;
    shares.front() += left;
    for (size_t i = 0; i < own.size(); ++i) {
      plan_.limits[own[i]->row->job()] = shares[i];
      recall_beyond(shares[i], *own[i]);
    }
  }

  // Machines that were recalled before come first, so that the choice is stable.
  void recall_beyond(size_t share, OpenPeer& peer) {
    const MachineSet& before = pool_.loans.recalled(peer.row->job());
    std::vector<std::string> machines(peer.kept.begin(), peer.kept.end());
    std::stable_partition(machines.begin(), machines.end(),
                          [&](const std::string& one) { return before.contains(one); });
    for (const std::string& machine : machines) {
      if (peer.kept.size() > share && peer.can_spare(machine)) recall(machine, peer);
    }
  }

  void recall(const std::string& machine, OpenPeer& peer) {
    peer.kept.erase(machine);
    loose_.insert(machine);
    plan_.recalls[peer.row->job()].insert(machine);
  }

  // Returns whether it found a whole group. Otherwise it recalls nothing.
  bool find_group_for(OpenPeer& starved) {
    MachineSet group = starved.kept;
    const auto joins = [&](const std::string& machine) {
      const size_t before = starved.voters_among(group);
      if (before >= starved.needed || !group.insert(machine).second) return false;
      if (starved.voters_among(group) == before) group.erase(machine);
      return group.contains(machine);
    };
    for (const std::string& machine : loose_) joins(machine);
    const bool has_own_group = std::ranges::any_of(peers_, [&](const OpenPeer& peer) {
      return peer.researcher == starved.researcher && peer.history->turn_since;
    });
    std::vector<std::pair<std::string, OpenPeer*>> taken;
    for (const bool takes_only_spare : {true, false}) {
      for (OpenPeer& peer : peers_) {
        if (&peer == &starved || (has_own_group && peer.researcher != starved.researcher)) continue;
        OpenPeer rest = peer;
        for (const std::string& machine : peer.kept) {
          const bool may_go = takes_only_spare ? rest.can_spare(machine) : !is_in_turn(peer);
          if (!may_go || !joins(machine)) continue;
          rest.kept.erase(machine);
          taken.emplace_back(machine, &peer);
        }
      }
    }
    if (starved.voters_among(group) < starved.needed) return false;
    for (const auto& [machine, peer] : taken) recall(machine, *peer);
    // Until the group is complete, the machines that become free go to no other peer.
    for (const OpenPeer& peer : peers_) {
      if (&peer != &starved) plan_.limits[peer.row->job()] = peer.kept.size();
    }
    if (const auto limit = plan_.limits.find(starved.row->job()); limit != plan_.limits.end()) {
      const size_t recalled = plan_.recalls[starved.row->job()].size();
      limit->second = std::max(limit->second, group.size() + recalled);
    }
    return true;
  }

  Instant now_;
  const Situation& pool_;
  std::vector<OpenPeer> peers_;
  OpenShares::Plan& plan_;
  MachineSet loose_;  // Free, or recalled by this object.
};

// The machines that jobs with work could still use, by job.
std::map<std::string, size_t> unmet_wishes(const Situation& pool) {
  std::map<std::string, size_t> wishes;
  for (const std::string& id : pool.jobs.live()) {
    const size_t lent = pool.loans.lent(id).size(), claims = pool.loans.claims(id);
    if (claims > lent && !pool.loans.is_idle(id) && !pool.jobs.at(id).row.coordinator().empty())
      wishes[id] = claims - lent;
  }
  return wishes;
}

// `is_peer`: the idle job is not dormant, so its researcher's open jobs get only their shares.
void recall_for_others(const Situation& pool, const pb::JobRow& idle, bool is_peer,
                       std::map<std::string, size_t>& wishes, OpenShares::Plan& plan) {
  for (const std::string& machine : pool.loans.lent(idle.job())) {
    for (auto& [id, count] : wishes) {
      const pb::JobRow& other = pool.jobs.at(id).row;
      const bool are_peers = is_peer && !wire::route_of(other.request()).ends_by_itself() &&
                             is_same_name(other.researcher(), idle.researcher());
      if (count == 0 || are_peers || !suits_job(pool, other, machine)) continue;
      --count;
      plan.recalls[idle.job()].insert(machine);
      break;
    }
  }
}

}  // namespace

OpenShares::Plan OpenShares::plan(Instant now, const Situation& pool) {
  std::erase_if(histories_,
                [&](const auto& entry) { return !pool.jobs.live().contains(entry.first); });
  for (const std::string& id : pool.jobs.live()) {
    if (wire::route_of(pool.jobs.at(id).row.request()).ends_by_itself()) continue;
    std::optional<Instant>& since = histories_[id].idle_since;
    since = pool.loans.is_idle(id) ? std::optional(since.value_or(now)) : std::nullopt;
  }
  Plan plan;
  if (histories_.empty() || pool.jobs.live().size() < 2) return plan;
  plan.depends_on_time = true;
  auto wishes = unmet_wishes(pool);
  std::vector<OpenPeer> peers;
  for (auto& [id, history] : histories_) {
    const pb::JobRow& row = pool.jobs.at(id).row;
    const bool is_peer = !has_lasted(history.idle_since, now, kDormantAfter);
    if (has_lasted(history.idle_since, now, kIdleGrace))
      recall_for_others(pool, row, is_peer, wishes, plan);
    if (is_peer) peers.push_back({&row, &history, muster::key_of(row.researcher())});
  }
  if (peers.size() > 1) {
    std::ranges::stable_sort(peers, {},
                             [](const OpenPeer& peer) { return peer.row->accepted_at_ms(); });
    PeerDivision(now, pool, std::move(peers), plan).divide();
  }
  std::erase_if(plan.recalls, [](const auto& entry) { return entry.second.empty(); });
  return plan;
}

}  // namespace muster::roles::server
