#include "roles/server/listings.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <tuple>
#include <vector>

#include "roles/server/explain.h"
#include "roles/server/hidden_jobs.h"
#include "roles/server/lending/demand.h"
#include "roles/server/lending/trust.h"
#include "roles/server/state/leaving.h"
#include "wire/model/capabilities.h"
#include "wire/model/hidden_paths.h"
#include "wire/records/run_key.h"
#include "wire/release.h"
#include "wire/results/job_phase.h"
#include "wire/results/job_progress.h"
#include "wire/role_flag.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"
#include "wire/wide_job.h"

namespace muster::roles::server {
namespace {

constexpr size_t kMostExcluded = 10'000;  // In a list, by their ids.

// Counts what is added to a message, with what names it.
class Room {
 public:
  explicit Room(size_t taken = 0) : bytes_(taken) {}
  [[nodiscard]] bool take(const google::protobuf::MessageLite& message) {
    bytes_ += message.ByteSizeLong() + 4;
    return bytes_ <= kMostFound;
  }

 private:
  size_t bytes_;
};

// See pb::ListJobs. An operator sees other users' names, but selects only by the operators' own.
bool is_in_selection(const pb::JobRow& row, const wire::JobViewer& viewer,
                     const std::string& selected) {
  if (selected.empty() || wire::looks_like_job_id(selected)) return row.job().starts_with(selected);
  return wire::is_submitter(viewer.name, row) &&
         wire::is_selected_by(wire::run_name(viewer, row), selected);
}

// The order in which the database lists jobs.
bool is_listed_before(const pb::JobRow& a, const pb::JobRow& b) {
  return std::tuple(b.accepted_at_ms(), a.job(), b.run()) <
         std::tuple(a.accepted_at_ms(), b.job(), a.run());
}

// A running job behind the last row that the database has found belongs to a later page.
void keep_page(const FoundJobs& found, const pb::JobRow& after,
               std::vector<const pb::JobRow*>& rows) {
  const bool has_more = found.in_all > found.rows.size() && !found.rows.empty();
  std::erase_if(rows, [&](const pb::JobRow* row) {
    return (!after.job().empty() && !is_listed_before(after, *row)) ||
           (has_more && is_listed_before(found.rows.back(), *row));
  });
  std::sort(rows.begin(), rows.end(),
            [](const pb::JobRow* a, const pb::JobRow* b) { return is_listed_before(*a, *b); });
}

void list_all_runs(const Situation& pool, int64_t now_ms, pb::PoolState& state) {
  for (const std::string& id : pool.jobs.live()) *state.add_live() = run_of(pool.jobs.at(id).row);
  if (!state.lists_kept()) return;
  Room room(state.ByteSizeLong());
  for (pb::LiveJob& run : pool.kept.list(now_ms)) {
    if (!room.take(run)) return;
    *state.add_kept() = std::move(run);
  }
}

// False if they do not fit into a message. `state` is then unchanged.
bool list_changed_runs(const Situation& pool, const ChangedJobs& changed, pb::PoolState& state) {
  pb::PoolState lists;
  lists.set_changes_since(changed.since);
  for (const std::string& id : changed.jobs) {
    if (pool.jobs.live().contains(id)) {
      *lists.add_live() = run_of(pool.jobs.at(id).row);
    } else if (auto run = state.lists_kept() ? pool.kept.find(id) : std::nullopt) {
      *lists.add_kept() = *std::move(run);
    } else {
      lists.add_gone(id);
    }
  }
  if (lists.ByteSizeLong() > kMostFound) return false;
  state.MergeFrom(lists);
  return true;
}

void describe_node(const Situation& pool, const Nodes::Node& node, pb::Machine& out) {
  const std::string& machine = out.machine();
  out.set_role_flag(node.hello.role_flag());
  out.set_owner(node.hello.owner());
  out.set_token(node.holder.token());
  out.set_trusted(is_trusted(pool, machine, node));
  out.set_version(node.hello.version());
  out.set_storage_address(node.hello.storage_address());
  out.set_job(pool.loans.job_of(machine));
  out.set_leaving(is_leaving(pool.nodes, pool.standings, machine));
  out.set_has_lm_eval(node.hello.role_flag() == pb::ROLE_FLAG_COORDINATOR &&
                      supports(node.hello.capabilities(), needs_of(pb::FEATURE_LM_EVAL)));
  if (node.hello.has_hardware()) *out.mutable_hardware() = node.hello.hardware();
  if (!node.hello.abilities().engines().empty()) *out.mutable_abilities() = node.hello.abilities();
}

void describe_refusal(const Situation& pool, pb::Machine& out) {
  const auto found = pool.nodes.refused().find(out.machine());
  if (found == pool.nodes.refused().end()) return;
  const pb::Hello& hello = found->second.hello;
  out.set_is_refused(true);
  out.clear_is_lost();
  out.set_reason("refused: " + found->second.why);
  out.set_version(hello.version());
  out.set_owner(hello.owner());
  out.mutable_hardware()->set_host(hello.hardware().host());
}

pb::Machine describe(const Situation& pool, const WhyIdle& why, const std::string& machine,
                     const wire::JobViewer& viewer) {
  pb::Machine out;
  out.set_machine(machine);
  const Nodes::Node* node = pool.nodes.find(machine);
  out.set_state(node == nullptr ? "away" : state_of(pool, machine, *node, viewer));
  if (node != nullptr) describe_node(pool, *node, out);
  if (node != nullptr && node->usage && viewer.sees_all) *out.mutable_usage() = *node->usage;
  pool.standings.describe(out);
  pool.sightings.describe(out);
  if (node == nullptr) describe_refusal(pool, out);
  out.set_owner(wire::shown_user_name(viewer, out.owner()));
  if (out.has_hardware() && !viewer.sees_all) out.mutable_hardware()->clear_host();
  if (node == nullptr) return out;
  out.clear_last_seen_ms();  // Of one that leaves the row has it already.
  if (!node->store_problem.empty()) {
    out.set_reason("cannot store: " + node->store_problem);
  } else if (!pool.standings.is_quarantined(machine)) {
    const std::string idle = why.of(machine, *node), refused = out.reason();
    out.set_reason(idle + (idle.empty() || refused.empty() ? "" : "; ") + refused);
  }
  return out;
}

// The website asks as an operator, and shows the machines to everyone.
void add_redaction(const Situation& pool, const WhyIdle& why, pb::Machine& machine) {
  pb::Machine shown = describe(pool, why, machine.machine(), {});
  hide_jobs(pool.jobs, {}, shown);
  if (shown.state() == machine.state() && shown.reason() == machine.reason()) return;
  machine.mutable_redaction()->set_state(shown.state());
  machine.mutable_redaction()->set_reason(shown.reason());
}

// Those behind `asked.after`, in order: who is there; of the others, if all are asked for, who was
// lately, and who is let in or lent no more. A pool that lasts has known very many, and a website
// asks every two seconds: this costs what may be listed. Valid while the parts do not change.
std::vector<std::string_view> machines_to_list(const Situation& pool, const pb::GetStatus& asked,
                                               int64_t now_ms) {
  std::vector<std::string_view> machines;
  const auto& nodes = pool.nodes.all();
  for (auto next = nodes.upper_bound(asked.after()); next != nodes.end(); ++next) {
    machines.emplace_back(next->first);
  }
  if (!asked.all()) return machines;
  const auto there = static_cast<int64_t>(machines.size());
  const auto add = [&](std::string_view machine) {
    if (machine > asked.after()) machines.push_back(machine);
  };
  for (const std::string_view machine : pool.sightings.lately(now_ms)) add(machine);
  for (const auto& [machine, refused] : pool.nodes.refused()) add(machine);
  size_t excluded = 0;
  for (const std::string& machine : pool.standings.excluded()) {
    if (++excluded > kMostExcluded) break;
    add(machine);
  }
  std::sort(machines.begin() + there, machines.end());
  std::inplace_merge(machines.begin(), machines.begin() + there, machines.end());
  machines.erase(std::unique(machines.begin(), machines.end()), machines.end());
  return machines;
}

void list_jobs(const Situation& pool, const wire::JobViewer& viewer, pb::PoolStatus& status) {
  uint32_t left_out = 0;
  Room half(kMostFound / 2);  // Of many jobs: there are machines, too.
  for (const std::string& id : pool.jobs.live()) {
    const pb::JobRow row = wire::row_for(viewer, wire::abridged(pool.jobs.at(id).row));
    if (!wire::may_see(viewer, row)) continue;
    half.take(row) ? void(*status.add_jobs() = row) : void(++left_out);
  }
  status.set_left_out(left_out);
}

const char* state_in_short(const Situation& pool, const std::string& machine,
                           const Nodes::Node& node) {
  if (node.hello.role_flag() == pb::ROLE_FLAG_COORDINATOR) return "coordinator";
  if (pool.standings.is_quarantined(machine)) return "quarantined";
  if (!pool.loans.job_of(machine).empty()) return "lent";
  return pool.view.contains(machine) ? "storage" : "idle";
}

}  // namespace

bool lists_kept_to(const Situation& pool, const std::string& machine) {
  const Nodes::Node* node = pool.nodes.find(machine);
  return pool.view.contains(machine) || (node != nullptr && node->holds_records);
}

pb::PoolState pool_state(const Situation& pool, const pb::PoolRow& row, const std::string& machine,
                         int64_t now_ms, const std::optional<ChangedJobs>& changed) {
  pb::PoolState state;
  *state.mutable_view() = pool.view.view();
  state.set_pool(row.pool());
  state.set_lists_kept(lists_kept_to(pool, machine));
  if (!changed || !list_changed_runs(pool, *changed, state)) list_all_runs(pool, now_ms, state);
  if (pool.nodes.coordinators().contains(machine)) {
    *state.mutable_coordinators() = row.coordinators();
  }
  state.set_lent_known(pool.loans.is_known(machine));
  if (pool.standings.is_paused(machine)) {
    state.set_is_paused(true);
    state.set_paused_until_ms(pool.standings.row_of(machine)->paused_until_ms());
  }
  const Nodes::Node* node = pool.nodes.find(machine);
  state.set_excluded(node != nullptr && !node->store_problem.empty());
  if (const JobTable::Job* job = pool.jobs.find(pool.loans.job_of(machine))) {
    *state.mutable_lent() = key_of(job->row);
    *state.mutable_model() = job->row.model();
    state.set_coordinator(job->row.coordinator());
  }
  for (std::string& files : pool.copies.needed_on(machine))
    state.add_needed_weights(std::move(files));
  // Shared weights are served only to the machines that are lent to their job.
  const JobTable::Job* next = pool.jobs.find(pool.loans.next_job(machine));
  if (next != nullptr && !next->row.model().has_shared())
    *state.mutable_next_model() = next->row.model();
  return state;
}

pb::PoolStatus pool_status(const Situation& pool, const pb::GetStatus& asked, int64_t now_ms,
                           const wire::JobViewer& viewer) {
  pb::PoolStatus out;
  *out.mutable_view() = pool.view.view();
  if (const pb::CopyProgress* copy = pool.view.copy_progress()) *out.mutable_copy() = *copy;
  if (asked.after().empty()) list_jobs(pool, viewer, out);
  Room room(out.ByteSizeLong());
  const WhyIdle why(pool, viewer), why_in_public(pool);
  const bool redacts = viewer.sees_all && pool.jobs.has_private();
  const auto machines = machines_to_list(pool, asked, now_ms);
  for (auto next = machines.begin(); next != machines.end(); ++next) {
    pb::Machine described = describe(pool, why, std::string(*next), viewer);
    hide_jobs(pool.jobs, viewer, described);
    if (redacts) add_redaction(pool, why_in_public, described);
    if (!room.take(described)) {
      if (out.machines_size() > 0) out.set_next(out.machines().rbegin()->machine());
      out.set_behind(static_cast<uint32_t>(std::distance(next, machines.end())));
      break;
    }
    *out.add_machines() = std::move(described);
  }
  out.set_left_out(out.left_out() + out.behind());
  return out;
}

void count_all(const Situation& pool, Gauges& gauges) {
  gauges.wanted_workers = worker_demand(pool).wanted();
  for (const auto& [machine, node] : pool.nodes.all()) {
    const std::string role(wire::to_word(node.hello.role_flag()));
    ++gauges.machines[{role, state_in_short(pool, machine, node)}];
  }
  for (const std::string& id : pool.jobs.live()) {
    const pb::JobRow& row = pool.jobs.at(id).row;
    ++gauges.jobs[row.coordinator().empty() ? "waiting" : "assigned"];
    ++gauges.job_phases[std::string(wire::phase_name(row))];
    gauges.pool_tokens_per_second += row.activity().tokens_per_second();
    gauges.pool_running_texts += row.activity().running_texts();
    gauges.pool_max_texts += row.activity().max_texts();
    const wire::Progress progress = wire::progress_of(row);
    gauges.pool_items["total"] += static_cast<uint64_t>(progress.total);
    gauges.pool_items["answered"] += static_cast<uint64_t>(progress.answered);
    gauges.pool_items["settled"] += static_cast<uint64_t>(progress.settled);
    gauges.pool_items_per_second += progress.items_per_second;
    gauges.pool_seconds_left =
        std::max(gauges.pool_seconds_left, progress.seconds_left.value_or(0));
  }
}

pb::JobList job_list(const JobTable& jobs, const FoundJobs& found, const wire::JobViewer& viewer,
                     const std::string& selected, const pb::JobRow* after) {
  std::vector<const pb::JobRow*> rows;
  for (const std::string& id : jobs.live()) {
    const pb::JobRow& row = jobs.at(id).row;
    if (wire::may_see(viewer, row) && is_in_selection(row, viewer, selected)) rows.push_back(&row);
  }
  const bool is_by_name = !selected.empty() && !wire::looks_like_job_id(selected);
  for (const pb::JobRow& row : found.rows) {
    if (!jobs.live().contains(row.job()) ||
        (is_by_name && row.run() < jobs.at(row.job()).row.run()))
      rows.push_back(&row);
  }
  std::stable_sort(rows.begin(), rows.end(), [](const pb::JobRow* a, const pb::JobRow* b) {
    return a->accepted_at_ms() > b->accepted_at_ms();
  });
  if (after != nullptr) keep_page(found, *after, rows);
  pb::JobList list;
  wire::add_release_9_fields(list);
  Room room;
  for (const pb::JobRow* row : rows) {
    pb::JobRow shown = wire::row_for(viewer, wire::abridged(*row));
    if (!room.take(shown)) break;
    *list.add_rows() = std::move(shown);
  }
  const uint64_t in_all = std::max<uint64_t>(found.in_all, rows.size());
  list.set_left_out(static_cast<uint32_t>(in_all) - static_cast<uint32_t>(list.rows_size()));
  return list;
}

}  // namespace muster::roles::server
