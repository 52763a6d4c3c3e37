#include <map>

#include "web/accounts/account_json.h"
#include "web/api/account_routes.h"
#include "web/http/json_reply.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"

namespace muster::web {
namespace {

constexpr size_t kMostActor = 96, kMostTarget = 300, kMostAction = 64;

// How many each owner has here, by his io::key_of().
std::map<std::string, int64_t> count_machines(const ApiSources& sources) {
  std::map<std::string, int64_t> counts;
  const auto now = sources.now();
  if (!now) return counts;
  for (const auto& [id, machine] : now->machines) {
    const bool is_gone =
        machine.state == MachineState::kAway || machine.state == MachineState::kRemoved;
    if (!is_gone) ++counts[io::key_of(machine.machine.owner())];
  }
  return counts;
}

Answer list_users(const ApiSources& sources, const Request& request, const Caller&) {
  Parameters parameters(request, {"q", "unconfirmed", "limit", "cursor"});
  const std::string text = parameters.text("q", kMostText).value_or("");
  const bool unconfirmed = parameters.flag("unconfirmed");
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  const Cursors cursors("users");
  const std::string list = (unconfirmed ? "unconfirmed " : "users ") + text;
  std::string after;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, ""));
    after = place.get<std::string>();
  }
  MUSTER_ANSWER(
      const auto users,
      sources.accounts.people.list(text, after, size + 1, sources.accounts.now_ms(), unconfirmed));
  auto machines = count_machines(sources);
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const auto& user : users) {
    if (page["items"].size() == size) {
      page["next"] = cursors.make(list, after);
      break;
    }
    const std::string key = io::key_of(user.person.name);
    page["items"].push_back(operator_user_json(user, machines[key]));
    after = key;
  }
  return json_reply(page);
}

// A user's tokens follow the account. This runs before the row is written, so that nothing changes
// while the server is unavailable, and again afterwards, for what happened in between.
Status change_tokens(Accounts& accounts, const io::Person& person,
                     const io::People::Change& change) {
  if (change.is_disabled) {
    MUSTER_TRY_STATUS(report_account(
        accounts, person.name,
        *change.is_disabled ? pb::SetAccount::STATE_DISABLED : pb::SetAccount::STATE_ENABLED));
  }
  if (change.role != io::PersonRole::kLender) return {};
  return revoke_tokens(accounts, person.name, pb::POOL_ROLE_RESEARCHER);
}

tl::expected<io::People::Change, Problem> read_change(const Request& request) {
  auto body = Body::read(request, {"role", "disabled"});
  if (!body) return to_problem(std::move(body).error());
  io::People::Change change;
  if (body->has("role")) {
    change.role = io::to_person_role(body->word("role", {"lender", "researcher", "operator"}));
  }
  if (body->has("disabled")) change.is_disabled = body->flag("disabled");
  if (auto checked = body->check(); !checked) return to_problem(std::move(checked).error());
  return change;
}

Answer patch_user(const ApiSources& sources, const Request& request, const Captured& captured,
                  const Caller& caller) {
  Accounts& accounts = sources.accounts;
  MUSTER_ANSWER(const auto change, read_change(request));
  MUSTER_ANSWER(const auto person, accounts.people.find(captured.at("id"), accounts.now_ms()));
  if (!person) return problem(ProblemKind::kNotFound, "No account has this id.");
  const auto only = [] {
    return problem(ProblemKind::kConflict,
                   "This user is the pool's only operator. Make another user an operator first.");
  };
  const bool goes = change.is_disabled.value_or(false) ||
                    (change.role && *change.role != io::PersonRole::kOperator);
  MUSTER_ANSWER(const bool is_only, accounts.people.is_only_operator(*person));
  if (goes && is_only) return only();
  MUSTER_ANSWER_DONE(change_tokens(accounts, *person, change));
  MUSTER_ANSWER(const auto changed,
                accounts.people.change(person->id, change, accounts.asker(caller)));
  if (changed == io::People::Changed::kOnlyOperator) {
    MUSTER_ANSWER_DONE(change_tokens(accounts, *person, {.role = {}, .is_disabled = false}));
    return only();
  }
  MUSTER_ANSWER_DONE(change_tokens(accounts, *person, change));
  MUSTER_ANSWER(const auto listed, accounts.people.find_listed(person->id, accounts.now_ms()));
  if (!listed) return problem(ProblemKind::kNotFound, "This account has just been deleted.");
  auto machines = count_machines(sources);
  return json_reply(operator_user_json(*listed, machines[io::key_of(listed->person.name)]));
}

Answer list_audit(const ApiSources& sources, const Request& request, const Caller&) {
  Parameters parameters(request, {"actor", "target", "action", "limit", "cursor"});
  const io::AuditLog::Filter filter{.actor = parameters.text("actor", kMostActor).value_or(""),
                                    .target = parameters.text("target", kMostTarget).value_or(""),
                                    .action = parameters.text("action", kMostAction).value_or("")};
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  const Cursors cursors("audit");
  const std::string list =
      "audit " + Json::array({filter.actor, filter.target, filter.action}).dump();
  std::optional<io::AuditLog::Place> before;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, Json::array({0, ""})));
    before = {place.at(0).get<int64_t>(), place.at(1).get<std::string>()};
  }
  MUSTER_ANSWER(const auto acts, sources.accounts.audit.list(filter, before, size + 1));
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const io::Act& act : acts) {
    if (page["items"].size() == size) {
      page["next"] = cursors.make(list, Json::array({before->ms, before->id}));
      break;
    }
    page["items"].push_back(act_json(act));
    before = {act.at_ms, act.id};
  }
  return json_reply(page);
}

}  // namespace

void add_people_routes(Routes& routes, const ApiSources& sources) {
  using List = Answer (*)(const ApiSources&, const Request&, const Caller&);
  const auto add = [&](const char* path, List list) {
    routes.add("GET", path, [=](const Request& request, const Captured&) {
      return sources.accounts.answer(request, Right::kOperatorsSession, [&](const Caller& caller) {
        return list(sources, request, caller);
      });
    });
  };
  add("/operator/users", list_users);
  add("/operator/audit", list_audit);
  routes.add(
      "PATCH", "/operator/users/{id}", [=](const Request& request, const Captured& captured) {
        return sources.accounts.answer(
            request, Right::kOperatorsSession,
            [&](const Caller& caller) { return patch_user(sources, request, captured, caller); });
      });
}

}  // namespace muster::web
