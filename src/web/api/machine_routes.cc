// One machine: what it does and has given, and what its owner and operators do with it.
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "io/database/schema/person_keys.h"
#include "web/accounts/accounts.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/given_lately.h"
#include "web/api/run_task.h"
#include "web/http/json_reply.h"
#include "web/json/job_json.h"
#include "web/json/pool_json.h"
#include "web/request/body.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"

namespace muster::web {
namespace {

constexpr int64_t kDayMs = 86'400'000, kMyDays = 30;
constexpr size_t kMostHelped = 20;
constexpr Length kLabelText{0, 96};

// ---- What it gave.

Json sum_json(const io::MachineArchive::Sum& sum) {
  return {{"items", sum.items}, {"items_agreed", sum.agreed}, {"items_charged", sum.charged}};
}

// Who is lent to this very run. `now`: null where it is not known.
std::set<std::string> lent_to(const PoolNow* now, const pb::JobRow& run) {
  std::set<std::string> lent;
  if (now == nullptr) return lent;
  const auto live = now->jobs.find(run.job());
  if (live == now->jobs.end() || live->second.row.run() != run.run()) return lent;
  for (const auto& [id, machine] : now->machines) {
    if (machine.machine.job() == run.job()) lent.insert(id);
  }
  return lent;
}

Json share_json(const std::set<std::string>& lent, const pb::JobRow& run,
                const io::MachineArchive::Share& share) {
  Json json{{"machine", share.machine}, {"job", job_ref_json(run)}};
  json.update(sum_json(share.sum));
  json["is_lent"] = lent.contains(share.machine);
  json["last_ms"] = share.last_ms > 0 ? Json(share.last_ms) : Json();
  return json;
}

// Who is lent to it and has answered nothing yet comes last.
void add_lent(std::set<std::string> lent, const pb::JobRow& run,
              std::vector<io::MachineArchive::Share>& shares) {
  for (const auto& share : shares) lent.erase(share.machine);
  for (const std::string& machine : lent) {
    shares.push_back({run.job(), machine, run.run(), {}, 0});
  }
}

// Who answered most comes first. While a run goes on the order changes: a page begins behind what
// the one before ended with, wherever that is by now.
using ShareOrder = std::pair<int64_t, std::string>;
ShareOrder order_of(const io::MachineArchive::Share& share) {
  return {-share.sum.items, share.machine};
}

Answer list_shares(const ApiSources& sources, const Request& request, const Captured& captured) {
  Parameters parameters(request, {"limit", "cursor"});
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const JobNow job, find_run(sources, captured, request));
  const Cursors cursors("shares");
  const std::string list = "shares " + job.row.job() + "." + std::to_string(job.row.run());
  ShareOrder last{-INT64_MAX, ""};  // Of those that were told.
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, Json::array({0, ""})));
    last = {-place.at(0).get<int64_t>(), place.at(1).get<std::string>()};
  }
  MUSTER_ANSWER(auto shares, sources.accounts.machines.of_run(job.row.job(), job.row.run()));
  const auto lent = lent_to(sources.now().get(), job.row);
  add_lent(lent, job.row, shares);
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const auto& share : shares) {
    if (order_of(share) <= last) continue;
    if (page["items"].size() == size) {
      page["next"] = cursors.make(list, Json::array({-last.first, last.second}));
      break;
    }
    page["items"].push_back(share_json(lent, job.row, share));
    last = order_of(share);
  }
  return json_reply(page);
}

std::string day_text(int64_t day) {
  const std::chrono::year_month_day date{std::chrono::sys_days{std::chrono::days(day)}};
  char text[32];
  std::snprintf(text, sizeof text, "%04d-%02u-%02u", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()));
  return text;
}

Answer list_days(const ApiSources& sources, const Request& request, const Captured& captured) {
  constexpr int64_t kMostDays = 400;
  Parameters parameters(request, {"days"});
  const int64_t count = parameters.number("days", 1, kMostDays).value_or(kMyDays);
  MUSTER_ANSWER_CHECK(parameters);
  if (!is_id(captured.at("machine"))) {
    return problem(ProblemKind::kNotFound,
                   "This pool has no machine '" + captured.at("machine") + "'.");
  }
  const int64_t today = sources.accounts.now_ms() / kDayMs, first = today - count + 1;
  MUSTER_ANSWER(const auto days,
                sources.accounts.machines.days(captured.at("machine"), first * kDayMs));
  Json json{{"days", Json::array()}};
  auto next = days.begin();
  for (int64_t day = first; day <= today; ++day) {
    const bool is_there = next != days.end() && next->day == day;
    Json one{{"day", day_text(day)}};
    one.update(sum_json(is_there ? next->sum : io::MachineArchive::Sum()));
    json["days"].push_back(std::move(one));
    if (is_there) ++next;
  }
  return json_reply(json);
}

// ---- What it is.

bool is_his(const MachineNow& machine, const Caller& caller) {
  return io::is_same_name(machine.machine.owner(), caller.person.name);
}
bool is_operator(const Caller& caller) { return caller.person.role == io::PersonRole::kOperator; }

Json machine_usage_json(const pb::MachineUsage& usage) {
  return {{"computed_s", usage.computed_s()},
          {"model_bytes", usage.model_bytes()},
          {"record_bytes", usage.record_bytes()},
          {"disk_limit_bytes", usage.disk_limit_bytes()},
          {"hours", printable(usage.hours())}};
}

// With what its owner and operators alone see.
tl::expected<Json, Problem> json_for(const ApiSources& sources, const PoolNow& now,
                                     const MachineNow& machine,
                                     const std::optional<Caller>& caller) {
  Json json = machine_json(now, machine, job_viewer(caller));
  if (!caller || (!is_his(machine, *caller) && !is_operator(*caller))) return json;
  const auto label = sources.accounts.machines.label(machine.machine.machine());
  if (!label) return problem(label.error());
  json["mine"] = is_his(machine, *caller);
  json["label"] = *label;
  if (is_operator(*caller) && !machine.machine.hardware().host().empty())
    json["host"] = machine.machine.hardware().host();
  const std::string& owner = machine.machine.owner();
  json["owner"] = owner.empty() ? Json() : Json{{"name", owner}};
  json["join_token"] = machine.machine.token();
  if (machine.machine.has_usage()) json["usage"] = machine_usage_json(machine.machine.usage());
  json["removed_by_owner"] = false;
  if (machine.state != MachineState::kRemoved && !machine.machine.leaving()) return json;
  const auto known = sources.accounts.machines.find(machine.machine.machine());
  if (!known) return problem(known.error());
  json["removed_by_owner"] = *known && (*known)->removed_by_owner;
  return json;
}

using Shares = std::vector<io::MachineArchive::Share>;
tl::expected<Json, Problem> helped_with(const ApiSources& sources, const PoolNow& now,
                                        const Result<Shares>& shares,
                                        const wire::JobViewer& viewer) {
  if (!shares) return problem(shares.error());
  Json helped = Json::array();
  for (const auto& share : *shares) {
    MUSTER_ANSWER(const auto run, sources.archive.run(share.job, share.run, viewer));
    if (run) helped.push_back(share_json(lent_to(&now, *run), *run, share));
  }
  return helped;
}

// The latest first.
tl::expected<Json, Problem> charges_against(const ApiSources& sources, const pb::Machine& machine,
                                            const wire::JobViewer& viewer) {
  Json charges = Json::array();
  for (int i = machine.charges_size(); i-- > 0;) {
    MUSTER_ANSWER(Json charge, charge_json(sources.archive, machine.charges(i), viewer));
    if (!charge.is_null()) charges.push_back(std::move(charge));
  }
  return charges;
}

// One that this website has not seen, and the database knows.
MachineNow absent(const io::MachineArchive::Known& known) {
  MachineNow machine{.machine = {},
                     .state = known.is_removed ? MachineState::kRemoved : MachineState::kAway};
  machine.machine.set_machine(known.machine);
  machine.machine.set_owner(known.owner);
  machine.machine.set_state(known.is_removed ? "removed" : "away");
  machine.machine.set_paused(known.is_paused);
  machine.machine.set_numeric_class(known.numeric_class);
  machine.machine.set_first_seen_ms(known.first_ms);
  machine.machine.set_last_seen_ms(known.last_ms);
  return machine;
}

tl::expected<MachineNow, Problem> find_machine(const ApiSources& sources, const PoolNow& now,
                                               const std::string& id) {
  const auto found = now.machines.find(id);
  if (found != now.machines.end()) return found->second;
  const auto known = sources.accounts.machines.find(id);
  if (!known) return problem(known.error());
  if (*known) return absent(**known);
  return problem(ProblemKind::kNotFound, "This pool has no machine '" + id + "'.");
}

// A user's machines, including removed ones, and a database filter for them.
struct OwnMachines {
  std::map<std::string, MachineNow> by_id;
  io::MachineArchive::Machines names;
};

tl::expected<OwnMachines, Problem> machines_of(const ApiSources& sources, const PoolNow& now,
                                               const Caller& caller) {
  const auto owned = sources.accounts.machines.owned_by(caller.person.name);
  if (!owned) return problem(owned.error());
  OwnMachines machines{.names = {.owner = caller.person.name}};
  std::set<std::string> known_as_his;
  for (const io::MachineArchive::Known& known : *owned) {
    known_as_his.insert(known.machine);
    if (!now.machines.contains(known.machine)) machines.by_id[known.machine] = absent(known);
  }
  for (const auto& [id, machine] : now.machines) {
    if (!is_his(machine, caller)) continue;
    machines.by_id[id] = machine;
    if (!known_as_his.contains(id)) machines.names.others.push_back(id);
  }
  return machines;
}

tl::expected<Json, Problem> detail_of(const ApiSources& sources, const PoolNow& now,
                                      const MachineNow& machine,
                                      const std::optional<Caller>& caller) {
  const std::string& id = machine.machine.machine();
  auto json = json_for(sources, now, machine, caller);
  if (!json) return json;
  const auto sum = sources.accounts.machines.sum(id, 0);
  if (!sum) return problem(sum.error());
  auto helped = helped_with(sources, now, sources.accounts.machines.of_machine(id, kMostHelped),
                            job_viewer(caller));
  if (!helped) return helped;
  auto charges = charges_against(sources, machine.machine, job_viewer(caller));
  if (!charges) return charges;
  Json machines = Json::array({std::move(*json)});
  add_given_lately(sources.accounts, machines);
  Json& detail = machines.front();
  detail["totals"] = sum_json(*sum);
  detail["charges"] = std::move(*charges);
  detail["helped_with"] = std::move(*helped);
  return std::move(detail);
}

Answer tell_machine(const ApiSources& sources, const Request& request, const Captured& captured) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto caller, sources.accounts.who(request));
  MUSTER_ANSWER(const auto now, pool_now(sources));
  MUSTER_ANSWER(const MachineNow machine, find_machine(sources, *now, captured.at("machine")));
  MUSTER_ANSWER(const Json json, detail_of(sources, *now, machine, caller));
  Reply reply = json_reply(json);
  if (caller) make_private(reply);
  return reply;
}

Answer list_own(const ApiSources& sources, const Request& request, const Caller& caller) {
  Parameters parameters(request, {"limit", "cursor"});
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  const Cursors cursors(caller.person.id);
  std::string after;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read("own machines", *cursor, ""));
    after = place.get<std::string>();
  }
  MUSTER_ANSWER(const auto now, pool_now(sources));
  // The days that list_days() tells.
  const int64_t since = (sources.accounts.now_ms() / kDayMs - kMyDays + 1) * kDayMs;
  Json page{{"items", Json::array()}, {"next", nullptr}, {"days", kMyDays}};
  MUSTER_ANSWER(const OwnMachines machines, machines_of(sources, *now, caller));
  auto& archive = sources.accounts.machines;
  MUSTER_ANSWER(const auto totals, archive.sum(machines.names, since));
  page["totals"] = sum_json(totals);
  MUSTER_ANSWER(page["helped_with"],
                helped_with(sources, *now, archive.of_machines(machines.names, kMostHelped),
                            job_viewer(caller)));
  for (auto next = machines.by_id.upper_bound(after); next != machines.by_id.end(); ++next) {
    const auto& [id, machine] = *next;
    if (page["items"].size() == size) {
      page["next"] = cursors.make("own machines", after);
      break;
    }
    MUSTER_ANSWER(Json json, json_for(sources, *now, machine, caller));
    page["items"].push_back(std::move(json));
    after = id;
  }
  add_given_lately(sources.accounts, page["items"]);
  return json_reply(page);
}

// ---- What is done with it.

struct Act {
  const char *path, *name;
  bool is_for_owners;
  // `owner` is set if the machine is the caller's own.
  std::function<Status(const PoolActs& pool, const std::string& machine, const std::string& owner)>
      carry_out;
  // What the last look does not say yet.
  std::function<void(Json& machine)> note;
};

using How = void (*)(pb::RemoveMachine& asked);
template <How how>
Status remove(const PoolActs& pool, const std::string& machine, const std::string& owner) {
  pb::RemoveMachine asked;
  asked.set_machine(machine);
  asked.set_acting_for(owner);
  how(asked);
  return pool.remove_machine(asked);
}
void for_good(pb::RemoveMachine&) {}
void once_idle(pb::RemoveMachine& asked) { asked.set_drain(true); }
void from_work_alone(pb::RemoveMachine& asked) { asked.set_quarantine(true); }

template <bool only_resume>
Status readmit(const PoolActs& pool, const std::string& machine, const std::string& owner) {
  pb::Pardon asked;
  asked.set_machine(machine);
  asked.set_resume(only_resume);
  asked.set_acting_for(owner);
  return pool.pardon(asked);
}

void note_resumed(Json& machine) {
  machine["paused"] = machine["leaving"] = machine["removed_by_owner"] = false;
  machine.erase("paused_until_ms");
  if (machine["state"] == "removed") machine["state"] = "away";
  if (machine["state"] == "paused")
    machine["state"] = machine["stores"] == "yes" ? "storing" : "idle";
}

const Act kActs[] = {
    {"/machines/{machine}/drain", "machine.drain", true, remove<once_idle>,
     [](Json& machine) { machine["leaving"] = true; }},
    {"/machines/{machine}/remove", "machine.remove", true, remove<for_good>,
     [](Json& machine) { machine["state"] = "removed"; }},
    {"/machines/{machine}/quarantine", "machine.quarantine", false, remove<from_work_alone>,
     [](Json& machine) { machine["state"] = "quarantined"; }},
    {"/machines/{machine}/resume", "machine.resume", true, readmit<true>, note_resumed},
    {"/machines/{machine}/pardon", "machine.pardon", false, readmit<false>,
     [](Json& machine) { machine["leaving"] = false; }}};

tl::expected<void, Problem> check_may(const MachineNow& machine, const Caller& caller,
                                      bool is_for_owners) {
  if (is_operator(caller) || (is_for_owners && is_his(machine, caller))) return {};
  return problem(ProblemKind::kForbidden,
                 is_for_owners ? "Only the machine's owner or an operator can do this."
                               : "Only operators can do this.");
}

Answer act_on(const ApiSources& sources, const Act& act, const std::string& id,
              const Caller& caller) {
  MUSTER_ANSWER(const auto now, pool_now(sources));
  MUSTER_ANSWER(const MachineNow machine, find_machine(sources, *now, id));
  MUSTER_ANSWER_DONE(check_may(machine, caller, act.is_for_owners));
  const bool as_owner = act.is_for_owners && is_his(machine, caller);
  MUSTER_ANSWER_DONE(
      act.carry_out(sources.accounts.acts(), id, as_owner ? caller.person.name : ""));
  MUSTER_ANSWER_DONE(sources.accounts.note(caller, act.name, id));
  MUSTER_ANSWER(Json json, detail_of(sources, *now, machine, caller));
  MUSTER_ANSWER(const auto known, sources.accounts.machines.find(id));
  json["removed_by_owner"] = known && known->removed_by_owner;
  act.note(json);
  return json_reply(json);
}

Answer pause_machine(const ApiSources& sources, const Request& request, const std::string& id,
                     const Caller& caller) {
  constexpr int64_t kMaxPauseS = int64_t{10} * 365 * 86'400;
  int64_t length_s = 0;
  if (!says_nothing(request.body)) {
    MUSTER_ANSWER(Body body, Body::read(request, {"seconds"}));
    length_s = body.number_if_any("seconds", 1, kMaxPauseS).value_or(0);
    MUSTER_ANSWER_CHECK(body);
  }
  const auto ask = [length_s](const PoolActs& pool, const std::string& machine,
                              const std::string& owner) {
    pb::RemoveMachine asked;
    asked.set_machine(machine);
    asked.set_acting_for(owner);
    asked.set_pause(true);
    asked.set_pause_s(static_cast<uint32_t>(length_s));
    return pool.remove_machine(asked);
  };
  const auto note = [&](Json& machine) {
    machine["paused"] = true;
    if (machine["state"] == "idle" || machine["state"] == "storing" ||
        machine["state"] == "computing")
      machine["state"] = "paused";
    machine.erase("paused_until_ms");
    if (length_s > 0) machine["paused_until_ms"] = sources.accounts.now_ms() + length_s * 1000;
  };
  return act_on(sources, {"", "machine.pause", true, ask, note}, id, caller);
}

Answer set_label(const ApiSources& sources, const Request& request, const std::string& id,
                 const Caller& caller) {
  MUSTER_ANSWER(Body body, Body::read(request, {"label"}));
  const std::string label = body.text("label", kLabelText);
  if (printable(label) != label) body.refuse("label", "Remove the control characters.");
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER(const auto now, pool_now(sources));
  MUSTER_ANSWER(const MachineNow machine, find_machine(sources, *now, id));
  MUSTER_ANSWER_DONE(check_may(machine, caller, true));
  MUSTER_ANSWER_DONE(sources.accounts.machines.set_label(id, label));
  MUSTER_ANSWER(const Json json, detail_of(sources, *now, machine, caller));
  return json_reply(json);
}

}  // namespace

void add_machine_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/machines/{machine}", [=](const Request& request, const Captured& captured) {
    return tell_machine(sources, request, captured);
  });
  routes.add("GET", "/machines/{machine}/days",
             [=](const Request& request, const Captured& captured) {
               return list_days(sources, request, captured);
             });
  routes.add("GET", "/jobs/{job}/runs/{run}/machines",
             [=](const Request& request, const Captured& captured) {
               return list_shares(sources, request, captured);
             });
  routes.add("GET", "/me/machines", [=](const Request& request, const Captured&) {
    return sources.accounts.answer(request, Right::kSessionOrToken, [&](const Caller& caller) {
      return list_own(sources, request, caller);
    });
  });
  routes.add("PATCH", "/machines/{machine}", [=](const Request& request, const Captured& captured) {
    return sources.accounts.answer(request, Right::kSessionOrToken, [&](const Caller& caller) {
      return set_label(sources, request, captured.at("machine"), caller);
    });
  });
  routes.add(
      "POST", "/machines/{machine}/pause", [=](const Request& request, const Captured& captured) {
        return sources.accounts.answer(request, Right::kSessionOrToken, [&](const Caller& caller) {
          return pause_machine(sources, request, captured.at("machine"), caller);
        });
      });
  for (const Act& act : kActs) {
    routes.add_bare("POST", act.path, [=, &act](const Request& request, const Captured& captured) {
      return sources.accounts.answer(request, Right::kSessionOrToken, [&](const Caller& caller) {
        return act_on(sources, act, captured.at("machine"), caller);
      });
    });
  }
}

}  // namespace muster::web
