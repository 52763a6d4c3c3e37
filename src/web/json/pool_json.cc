#include "web/json/pool_json.h"

#include <algorithm>
#include <map>

#include "base/hex.h"
#include "base/printable.h"
#include "web/json/job_json.h"
#include "wire/role_flag.h"
#include "wire/runs/storage_words.h"
#include "wire/visibility.h"

namespace muster::web {
namespace {

constexpr size_t kMostVersions = 20, kMostIds = 400, kMostOnMap = 100'000;

char letter(MachineState state) {
  switch (state) {
    case MachineState::kQuarantined:
      return 'q';
    case MachineState::kCoordinating:
      return 'o';
    case MachineState::kPaused:
      return 'p';
    case MachineState::kComputing:
      return 'c';
    case MachineState::kStoring:
      return 's';
    case MachineState::kIdle:
      return 'i';
    default:
      return '-';
  }
}

bool is_here(const MachineNow& machine) {
  return machine.state != MachineState::kAway && machine.state != MachineState::kRemoved;
}

Json machine_counts(const PoolNow& now) {
  std::map<MachineState, int64_t> of;
  int64_t here = 0, leaving = 0, paused_coordinators = 0;
  for (const auto& [id, machine] : now.machines) {
    ++of[machine.state];
    here += is_here(machine) ? 1 : 0;
    leaving += machine.machine.leaving() ? 1 : 0;
    paused_coordinators +=
        machine.state == MachineState::kCoordinating && machine.machine.paused() ? 1 : 0;
  }
  return {{"connected", here},
          {"computing", of[MachineState::kComputing]},
          {"storing", of[MachineState::kStoring]},
          {"idle", of[MachineState::kIdle]},
          {"coordinating", of[MachineState::kCoordinating]},
          {"quarantined", of[MachineState::kQuarantined]},
          {"paused", of[MachineState::kPaused]},
          {"paused_coordinators", paused_coordinators},
          {"away", of[MachineState::kAway]},
          {"removed", of[MachineState::kRemoved]},
          {"leaving", leaving}};
}

// The pool's pages omit private jobs even for their owners, because their events are shared.
bool is_on_pool_pages(const wire::JobViewer& viewer, const pb::JobRow& job) {
  return wire::may_see({.name = "", .is_visitor = viewer.is_visitor}, job);
}

// Of what goes on the last look says more than the database, unless it had no room for all.
Json job_counts(const PoolNow& now, const wire::JobViewer& viewer) {
  const RunCounts& counts = viewer.is_visitor ? now.runs_for_visitors : now.runs;
  const auto of = [&](const char* state) {
    const auto runs = counts.find(state);
    return runs == counts.end() ? 0 : runs->second;
  };
  int64_t waiting = 0, live = 0;
  for (const auto& [id, job] : now.jobs) {
    if (!is_on_pool_pages(viewer, job.row)) continue;
    ++live;
    waiting += job_state(job.row) == "waiting" ? 1 : 0;
  }
  if (now.left_out > 0) live = std::max<int64_t>(live, of("running"));
  return {{"waiting", waiting},
          {"running", live - waiting},
          {"done", of("done")},
          {"failed", of("failed")},
          {"cancelled", of("cancelled")}};
}

Json storage_json(const PoolNow& now) {
  return {{"view", now.view.number()},
          {"copies", now.connected_copies()},
          {"copies_wanted", now.copies_wanted},
          {"joining", now.view.joiners_size()},
          {"notices", wire::storage_notices(now.view, now.copy, now.at_ms)}};
}

Json versions_json(const PoolNow& now) {
  std::map<std::string, int64_t> of;
  for (const auto& [id, machine] : now.machines) {
    if (is_here(machine)) ++of[machine.machine.version()];
  }
  std::vector<std::pair<int64_t, std::string>> sorted;
  for (const auto& [version, count] : of) sorted.emplace_back(-count, version);
  std::sort(sorted.begin(), sorted.end());
  sorted.resize(std::min(sorted.size(), kMostVersions));
  Json versions = Json::array();
  for (const auto& [count, version] : sorted) {
    versions.push_back({{"version", version}, {"machines", -count}});
  }
  return versions;
}

// What the pool's page and its events both say.
Json numbers_json(const PoolNow& now, const wire::JobViewer& viewer) {
  return {{"at_ms", now.at_ms},
          {"machines", machine_counts(now)},
          {"jobs", job_counts(now, viewer)},
          {"storage", storage_json(now)},
          {"items_per_s", now.items_per_s},
          {"left_out", now.left_out}};
}

const char* stores(const PoolNow& now, const std::string& machine) {
  const auto has = [&](const auto& members) {
    return std::any_of(members.begin(), members.end(),
                       [&](const pb::Member& member) { return member.machine() == machine; });
  };
  if (has(now.view.members())) return "yes";
  return has(now.view.joiners()) ? "joining" : "no";
}

Json job_of(const PoolNow& now, const pb::Machine& machine, const wire::JobViewer& viewer) {
  const auto job = now.jobs.find(machine.job());
  const bool is_public = job != now.jobs.end() && is_on_pool_pages(viewer, job->second.row);
  return is_public ? job_ref_json(job->second.row) : Json(nullptr);
}

// The server's sentence without the ids of the running jobs that the viewer may not see.
std::string without_hidden_jobs(const PoolNow& now, const wire::JobViewer& viewer,
                                std::string text) {
  constexpr size_t kShortIdDigits = 8;
  for (size_t at = 0; viewer.is_visitor && at + kShortIdDigits <= text.size(); ++at) {
    const std::string word = text.substr(at, kShortIdDigits);
    const auto job = is_hex(word, word.size()) ? now.jobs.lower_bound(word) : now.jobs.end();
    if (job != now.jobs.end() && job->first.starts_with(word) &&
        !is_on_pool_pages(viewer, job->second.row))
      text.replace(at, word.size(), "(hidden)");
  }
  return text;
}

std::string public_state(const PoolNow& now, const pb::Machine& machine,
                         const wire::JobViewer& viewer) {
  return without_hidden_jobs(
      now, viewer, machine.has_redaction() ? machine.redaction().state() : machine.state());
}
std::string public_reason(const PoolNow& now, const pb::Machine& machine,
                          const wire::JobViewer& viewer) {
  // The server describes the latest vote against the machine, with the name of its task.
  if (viewer.is_visitor && machine.quarantined() && !machine.charges().empty()) return "outvoted";
  return without_hidden_jobs(
      now, viewer, machine.has_redaction() ? machine.redaction().reason() : machine.reason());
}

Json or_null(int64_t number) { return number > 0 ? Json(number) : Json(nullptr); }
Json or_null(const std::string& text) { return text.empty() ? Json(nullptr) : Json(text); }
// Of one that is away the server does not say it.
Json or_null(pb::RoleFlag role) {
  return role == pb::ROLE_FLAG_UNSPECIFIED ? Json(nullptr) : Json(wire::to_word(role));
}

}  // namespace

std::string_view to_word(MachineState state) {
  switch (state) {
    case MachineState::kRemoved:
      return "removed";
    case MachineState::kAway:
      return "away";
    case MachineState::kQuarantined:
      return "quarantined";
    case MachineState::kCoordinating:
      return "coordinating";
    case MachineState::kPaused:
      return "paused";
    case MachineState::kComputing:
      return "computing";
    case MachineState::kStoring:
      return "storing";
    default:
      return "idle";
  }
}

Json pool_event(const PoolNow& now, const wire::JobViewer& viewer) {
  Json json = numbers_json(now, viewer);
  json["latest_rate"] = now.rates.empty() ? 0 : now.rates.back();
  return json;
}

Json pool_json(const PoolNow& now, const wire::JobViewer& viewer) {
  Json json{{"id", now.pool}, {"version", now.version}};
  json.update(numbers_json(now, viewer));
  json["rates"] = {
      {"until_ms", now.at_ms}, {"every_ms", PoolNow::kRateEveryMs}, {"items_per_s", now.rates}};
  json["versions"] = versions_json(now);
  json["silence"] = now.silence.empty() ? Json() : silence_event(now.at_ms, now.silence);
  return json;
}

Json silence_event(int64_t since_ms, const std::string& why) {
  return {{"since_ms", since_ms}, {"why", printable(why)}};
}

Json pool_map_json(const PoolNow& now, const std::string& event) {
  std::map<int64_t, const MachineNow*> by_number;
  for (const auto& [id, machine] : now.machines) by_number[machine.number] = &machine;
  const int64_t first = by_number.empty() ? 1 : by_number.begin()->first;
  std::string states;
  Json ids = Json::array();
  for (const auto& [number, machine] : by_number) {
    const auto place = static_cast<size_t>(number - first);
    if (place >= kMostOnMap) break;
    states.resize(place, '-');
    states += letter(machine->state);
    if (is_here(*machine)) ids.push_back(machine->machine.machine());
  }
  if (ids.size() > kMostIds) ids = Json::array();
  return {{"first", first}, {"states", states}, {"ids", std::move(ids)}, {"event", event}};
}

Json machine_json(const PoolNow& now, const MachineNow& known, const wire::JobViewer& viewer) {
  const pb::Machine& machine = known.machine;
  Json json{{"machine", machine.machine()},
            {"number", known.number},
            {"state", to_word(known.state)},
            {"leaving", machine.leaving()},
            {"paused", machine.paused()},
            {"says", public_state(now, machine, viewer)},
            {"reason", public_reason(now, machine, viewer)},
            {"since_ms", or_null(known.since_ms)},
            {"job", job_of(now, machine, viewer)},
            {"role", or_null(machine.role_flag())},
            {"stores", stores(now, machine.machine())},
            {"cores", or_null(machine.hardware().cores())},
            {"cpu", or_null(machine.hardware().cpu())},
            {"memory_bytes", or_null(static_cast<int64_t>(machine.hardware().memory_bytes()))},
            {"class", or_null(machine.numeric_class())},
            {"version", machine.version()},
            {"agreed", machine.agreed()},
            {"strikes", machine.strikes()},
            {"refused", machine.refused()},
            {"items_per_s", nullptr},  // The database knows.
            {"first_seen_ms", or_null(machine.first_seen_ms())},
            {"last_seen_ms", is_here(known) ? Json(now.at_ms) : or_null(machine.last_seen_ms())},
            {"mine", false}};
  // The keys below are absent unless they apply.
  if (machine.paused_until_ms() > 0) json["paused_until_ms"] = machine.paused_until_ms();
  const pb::Hardware& hardware = machine.hardware();
  if (hardware.lent_threads() > 0) json["lent_threads"] = hardware.lent_threads();
  if (hardware.lent_memory_bytes() > 0) json["lent_memory_bytes"] = hardware.lent_memory_bytes();
  if (machine.abilities().gpu_memory_bytes() > 0)
    json["gpu_memory_bytes"] = machine.abilities().gpu_memory_bytes();
  if (machine.has_abilities()) json["engines"] = machine.abilities().engines();
  return json;
}

// since_ms: in this state.
Json machine_event(const PoolNow& now, const MachineNow& known, const wire::JobViewer& viewer) {
  Json json{{"machine", known.machine.machine()},
            {"number", known.number},
            {"state", to_word(known.state)},
            {"leaving", known.machine.leaving()},
            {"since_ms", or_null(known.since_ms)},
            {"says", public_state(now, known.machine, viewer)},
            {"reason", public_reason(now, known.machine, viewer)},
            {"job", job_of(now, known.machine, viewer)},
            {"joined", known.first_ms == now.at_ms},
            {"paused", known.machine.paused()}};
  if (known.machine.paused_until_ms() > 0)
    json["paused_until_ms"] = known.machine.paused_until_ms();
  return json;
}

}  // namespace muster::web
