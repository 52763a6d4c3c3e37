// What operators see of the pool, and the tokens that let others in.
#include <map>
#include <vector>

#include "base/printable.h"
#include "web/accounts/account_json.h"
#include "web/api/account_routes.h"
#include "web/http/json_reply.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"
#include "wire/full_disk.h"
#include "wire/most_asked.h"
#include "wire/pool_role.h"
#include "wire/runs/storage_words.h"
#include "wire/runs/troubles.h"
#include "wire/runs/waiting_words.h"
#include "wire/short_id.h"

namespace muster::web {
namespace {

// ---- Tokens.

Answer list_tokens(const ApiSources& sources, const Request& request, const Caller&) {
  Accounts& accounts = sources.accounts;
  Parameters parameters(request, {"all", "limit", "cursor"});
  const bool all = parameters.flag("all");
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  const Cursors cursors("tokens");
  const std::string list = all ? "all tokens" : "good tokens";
  std::optional<io::TokenArchive::Place> before;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, Json::array({0, ""})));
    before = {place.at(0).get<int64_t>(), place.at(1).get<std::string>()};
  }
  const auto good = all ? std::nullopt : std::optional(accounts.now_ms());
  MUSTER_ANSWER(const auto rows, accounts.token_archive.list_all(good, before, size + 1));
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const pb::TokenRow& row : rows) {
    if (page["items"].size() == size) {
      page["next"] = cursors.make(list, Json::array({before->ms, before->id}));
      break;
    }
    page["items"].push_back(join_token_json(row, accounts.now_ms()));
    before = {row.created_at_ms(), row.id()};
  }
  return json_reply(page);
}

pb::PoolRole role_of(const std::string& word) {
  if (word == "coordinator") return pb::POOL_ROLE_COORDINATOR;
  return word == "researcher" ? pb::POOL_ROLE_RESEARCHER : pb::POOL_ROLE_WORKER;
}

Answer make_token(const ApiSources& sources, const Request& request, const Caller& caller) {
  constexpr int64_t kMostHours = 8760;
  constexpr uint64_t kHour = 3600;
  Accounts& accounts = sources.accounts;
  MUSTER_ANSWER(Body body, Body::read(request, {"role", "owner", "uses", "hours", "name"}));
  pb::CreateToken asked;
  asked.set_role(role_of(body.word("role", {"worker", "coordinator", "researcher"})));
  asked.set_owner(body.text("owner", {0, io::kMostNameBytes}));
  asked.set_uses(static_cast<uint32_t>(body.number("uses", 0, wire::kMostTokenUses)));
  asked.set_ttl_s(static_cast<uint64_t>(body.number("hours", 1, kMostHours)) * kHour);
  if (body.has("name")) asked.set_label(body.text("name", {0, io::kMostNameBytes}));
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_field("name", check_token_name(asked.label())));
  // As his account spells him: that is what others read.
  MUSTER_ANSWER(const auto person, accounts.people.find_by_name(asked.owner(), accounts.now_ms()));
  if (person) asked.set_owner(person->name);
  asked.set_acting_for(caller.person.name);
  const auto made = accounts.acts().make_token(asked, request.field("host"));
  if (!made) return server_problem(made.error());
  const Status noted =
      accounts.note(caller, "token.create", made->row.id(),
                    std::string(wire::to_word(asked.role())) + " of '" + asked.owner() + "'");
  if (!noted) return take_back(accounts, *made, noted.error());
  Reply reply = json_reply(new_join_token_json(*made, accounts.now_ms()));
  reply.status = 201;
  reply.fields.emplace_back("Location", "/api/v1/operator/tokens/" + made->row.id());
  return reply;
}

Answer revoke_token(Accounts& accounts, const std::string& id, const Caller& caller) {
  MUSTER_ANSWER(const auto row, accounts.token_archive.find(id));
  if (!row) return problem(ProblemKind::kNotFound, "No token has this id.");
  if (const Status revoked = accounts.acts().revoke_token(id); !revoked) {
    return server_problem(revoked.error());
  }
  MUSTER_ANSWER_DONE(accounts.note(caller, "token.revoke", id, row->owner()));
  return empty_reply(204);
}

// ---- Health.

// Something that a person has to look after.
void need(Json& health, const char* kind, const std::string& text, const std::string& link) {
  health["needs"].push_back({{"kind", kind}, {"text", text}, {"link", link}});
}
void add_part(Json& health, const std::string& part, bool ok, const std::string& says,
              const Json& version, const Json& machine = nullptr) {
  health["parts"].push_back(
      {{"part", part}, {"ok", ok}, {"says", says}, {"version", version}, {"machine", machine}});
}
std::string counted(int64_t count, const std::string& one) {
  return std::to_string(count) + " " + one + (count == 1 ? "" : "s");
}

void add_machines(Json& health, const PoolNow& now) {
  std::map<std::string, int64_t> versions;
  int64_t quarantined = 0, coordinators = 0, paused_coordinators = 0, refused = 0, workers = 0,
          paused = 0;
  for (const auto& [id, machine] : now.machines) {
    if (machine.machine.is_refused()) ++refused;
    const bool is_here =
        machine.state != MachineState::kAway && machine.state != MachineState::kRemoved;
    if (!is_here) continue;
    ++versions[machine.machine.version()];
    if (machine.state == MachineState::kQuarantined) ++quarantined;
    const bool coordinates = machine.state == MachineState::kCoordinating,
               is_paused = machine.machine.paused();
    ++(coordinates ? coordinators : workers);
    if (is_paused) ++(coordinates ? paused_coordinators : paused);
    if (!coordinates) continue;
    add_part(health, "coordinator " + wire::short_id(id), !is_paused,
             is_paused ? "paused, so it takes no job" : "connected", machine.machine.version(), id);
  }
  for (const auto& [version, machines] : versions) {
    if (health["versions"].size() < 20) {
      health["versions"].push_back({{"version", version}, {"machines", machines}});
    }
  }
  if (quarantined > 0) {
    need(health, "quarantined", counted(quarantined, "machine") + " quarantined",
         "/operator/machines?state=quarantined");
  }
  if (coordinators == 0) {
    need(health, "no-coordinator",
         "no coordinator is connected; start 'muster coordinator' to run jobs",
         "/operator/machines");
  } else if (paused_coordinators == coordinators) {
    need(health, "no-coordinator",
         std::string(wire::kCoordinatorIsPaused) + "; resume it to run jobs",
         "/operator/machines?state=coordinating");
  }
  if (paused > 0 && paused == workers)
    need(health, "paused", "every worker is paused, so jobs wait",
         "/operator/machines?state=paused");
  if (refused > 0) {
    need(health, "versions", counted(refused, "machine") + " refused for their version of muster",
         "/operator/machines?state=away");
  } else if (versions.size() > 1) {
    need(health, "versions",
         std::to_string(versions.size()) + " different versions of muster are connected",
         "/operator/health");
  }
}

void add_lost_machines(Json& health, const PoolNow& now) {
  std::vector<const pb::Machine*> lost;
  for (const auto& [id, machine] : now.machines) {
    if (wire::is_recently_lost(machine.machine, now.at_ms)) lost.push_back(&machine.machine);
  }
  if (lost.empty()) return;
  need(health, "machines-gone",
       lost.size() == 1 ? printable("machine " + wire::machine_with_host(*lost[0])) + " is gone"
                        : std::to_string(lost.size()) + " machines are gone",
       "/operator/machines?state=away");
}

void add_outage(Json& health, const PoolNow& now) {
  const pb::Outage& outage = now.outage;
  if (outage.to_ms() == 0) return;
  health["outage"] = {{"from_ms", outage.from_ms()},
                      {"to_ms", outage.to_ms()},
                      {"was_stopped", outage.was_stopped()}};
  if (!wire::is_recent_crash(outage, now.at_ms)) return;
  need(health, "outage",
       "the server ended unexpectedly and was down for " +
           wire::time_span_text(outage.to_ms() - outage.from_ms()),
       "/operator/health");
}

// With a mailer, users confirm their own accounts.
Status add_registrations(Json& health, Accounts& accounts) {
  constexpr size_t kMaxCounted = 20;
  if (accounts.has_mailer()) return {};
  MUSTER_TRY(const auto waiting, accounts.people.list("", "", kMaxCounted + 1, accounts.now_ms(),
                                                      /*only_unconfirmed=*/true));
  if (waiting.empty()) return {};
  const std::string count = waiting.size() > kMaxCounted ? "over " + std::to_string(kMaxCounted)
                                                         : std::to_string(waiting.size());
  need(health, "registrations",
       count + (waiting.size() == 1 ? " registration awaits" : " registrations await") +
           " your confirmation",
       "/operator/users?unconfirmed=true");
  return {};
}

void add_storage(Json& health, const PoolNow& now) {
  const int64_t copies = now.connected_copies(), wanted = now.copies_wanted;
  health["storage"] = {{"view", now.view.number()},
                       {"copies", copies},
                       {"copies_wanted", wanted},
                       {"joining", now.view.joiners_size()},
                       {"notices", wire::storage_notices(now.view, now.copy, now.at_ms)}};
  if (wire::is_recent_loss(now.view, now.at_ms) && now.view.loss().live_runs() > 0)
    need(health, "copies", "answers were lost with a storage node", "/operator/health");
  for (const auto& member : now.view.members()) {
    const auto machine = now.machines.find(member.machine());
    const bool is_here =
        machine != now.machines.end() && machine->second.state != MachineState::kAway;
    add_part(health, "store " + wire::short_id(member.machine()), is_here,
             is_here ? "has a copy of every record" : "not connected", nullptr, member.machine());
  }
  if (copies < wanted) {
    need(health, "copies",
         "storage has " + std::to_string(copies) + " of " + std::to_string(wanted) + " copies",
         "/operator/health");
  }
}

void add_disk(Json& health, const PoolNow& now) {
  if (now.disk_used == 0) return;
  const std::string percent = std::to_string(now.disk_used) + " %";
  const bool is_full = now.disk_used >= wire::kFullDisk;
  add_part(health, "disk", !is_full, percent + " of the server's disk is used", nullptr);
  if (is_full) need(health, "disk", "disk usage is " + percent, "/operator/health");
}

Answer tell_health(const ApiSources& sources, const Request& request, const Caller&) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  Json health{{"needs", Json::array()},
              {"parts", Json::array()},
              {"storage", {{"view", 0}, {"copies", 0}, {"copies_wanted", 0}, {"joining", 0}}},
              {"versions", Json::array()},
              {"oldest_due_ms", nullptr}};
  const std::string silence = sources.silence();
  const auto now = sources.now();
  add_part(health, "server", silence.empty() && now, silence.empty() ? "responding" : silence,
           now ? Json(now->version) : Json());
  const auto dead = sources.accounts.mails.count_lately_dead(sources.accounts.now_ms());
  add_part(health, "database", dead.has_value(), dead ? "responding" : dead.error().message,
           nullptr);
  add_part(health, "website", true, "responding", MUSTER_VERSION);
  if (!silence.empty()) need(health, "database", silence, "/operator/health");
  if (now) {
    add_disk(health, *now);
    add_storage(health, *now);
    add_machines(health, *now);
    add_lost_machines(health, *now);
    add_outage(health, *now);
  }
  if (!dead) return json_reply(health);
  MUSTER_ANSWER_DONE(add_registrations(health, sources.accounts));
  if (*dead > 0) {
    need(health, "mail-undeliverable",
         counted(*dead, "email") + " could not be delivered in the last 7 days",
         "/operator/mail?state=dead");
  }
  MUSTER_ANSWER(const int64_t late, sources.accounts.mails.count_late(sources.accounts.now_ms()));
  if (late > 0) {
    need(health, "mail-late",
         counted(late, "email") + " over 1 hour late; check that 'muster mailer' is running",
         "/operator/mail?state=due");
  }
  MUSTER_ANSWER(const int64_t oldest, sources.accounts.mails.oldest_due(sources.accounts.now_ms()));
  if (oldest > 0) health["oldest_due_ms"] = oldest;
  return json_reply(health);
}

}  // namespace

void add_operator_routes(Routes& routes, const ApiSources& sources) {
  using Mine = Answer (*)(const ApiSources&, const Request&, const Caller&);
  const auto add = [&](const char* method, const char* path, Mine answer) {
    routes.add(method, path, [=](const Request& request, const Captured&) {
      return sources.accounts.answer(request, Right::kOperatorsSession, [&](const Caller& caller) {
        return answer(sources, request, caller);
      });
    });
  };
  add("GET", "/operator/tokens", list_tokens);
  add("POST", "/operator/tokens", make_token);
  add("GET", "/operator/health", tell_health);
  routes.add_bare("DELETE", "/operator/tokens/{id}",
                  [=](const Request& request, const Captured& captured) {
                    return sources.accounts.answer(
                        request, Right::kOperatorsSession, [&](const Caller& caller) {
                          return revoke_token(sources.accounts, captured.at("id"), caller);
                        });
                  });
}

}  // namespace muster::web
