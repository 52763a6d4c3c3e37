#include <algorithm>

#include "base/printable.h"
#include "web/accounts/account_json.h"
#include "web/api/account_routes.h"
#include "web/http/json_reply.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"
#include "wire/most_asked.h"
#include "wire/records/token_access.h"

namespace muster::web {
namespace {

constexpr Rate kTokens{"tokens of", 1, 10};
constexpr size_t kMostTokens = 100;  // That are good at once, of a person and role.
constexpr int64_t kMostUsed = 1000;  // That ever let somebody in, of a person.
constexpr uint64_t kHour = 3600, kDay = 24 * kHour;
constexpr uint64_t kUntilRevoked = 3650 * kDay;  // As long as the server lets any be.
constexpr Length kTokenNameText{1, 64};

// Of which the website makes tokens for people, and how one is written.
struct Kind {
  pb::PoolRole role;
  const char *path, *list;
  Json (*json)(const pb::TokenRow& row, int64_t now_ms);
};
constexpr Kind kApi{pb::POOL_ROLE_RESEARCHER, "/me/tokens", "tokens of ",
                    [](const pb::TokenRow& row, int64_t) { return api_token_json(row); }};
constexpr Kind kJoin{pb::POOL_ROLE_WORKER, "/me/join-tokens", "join tokens of ", join_token_json};

Answer list_own_tokens(Accounts& accounts, const Request& request, const Caller& caller,
                       const Kind& kind) {
  Parameters parameters(request, {"limit", "cursor"});
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  const Cursors cursors(caller.person.id);
  std::optional<io::TokenArchive::Place> before;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(kind.list, *cursor, Json::array({0, ""})));
    before = {place.at(0).get<int64_t>(), place.at(1).get<std::string>()};
  }
  MUSTER_ANSWER(const auto rows,
                accounts.token_archive.list(caller.person.name, kind.role, before, size + 1));
  MUSTER_ANSWER(const auto uses, accounts.token_archive.last_uses(caller.person.name));
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const pb::TokenRow& row : rows) {
    if (page["items"].size() == size) {
      page["next"] = cursors.make(kind.list, Json::array({before->ms, before->id}));
      break;
    }
    Json token = kind.json(row, accounts.now_ms());
    // Of a join token there is none: no program asks by it.
    if (const auto use = uses.find(row.id()); use != uses.end()) token["used_at_ms"] = use->second;
    page["items"].push_back(std::move(token));
    before = {row.created_at_ms(), row.id()};
  }
  return json_reply(page);
}

// None: he has no such token.
tl::expected<pb::TokenRow, Problem> find_token(Accounts& accounts, const Caller& caller,
                                               const Kind& kind, const std::string& id) {
  auto row = accounts.token_archive.find(id);
  if (!row) return problem(row.error());
  const bool is_his =
      *row && io::is_same_name((*row)->owner(), caller.person.name) && (*row)->role() == kind.role;
  if (!is_his) return problem(ProblemKind::kNotFound, "You have no token with this id.");
  return **row;
}

Answer revoke_own_token(Accounts& accounts, const Caller& caller, const Kind& kind,
                        const std::string& id) {
  MUSTER_ANSWER(const auto row, find_token(accounts, caller, kind, id));
  if (auto revoked = accounts.acts().revoke_token(row.id()); !revoked) {
    return server_problem(revoked.error());
  }
  MUSTER_ANSWER_DONE(accounts.people.note_token(caller.person, "token.revoke", row.id(),
                                                row.label(), accounts.asker(caller)));
  return empty_reply(204);
}

// ---- Making one.

// One that let somebody in has its row for good: who has a certificate by it renews that even when
// it has expired, and only the row says that he may not.
tl::expected<void, Problem> check_used(Accounts& accounts, const Caller& caller) {
  const auto used = accounts.token_archive.count_used(caller.person.name);
  if (!used) return problem(used.error());
  if (*used < kMostUsed) return {};
  return problem(ProblemKind::kConflict,
                 "You have reached the limit of 1,000 used tokens. Ask an operator to create a "
                 "token for you.");
}

// One person does not fill the server's table.
tl::expected<void, Problem> check_room(Accounts& accounts, const Caller& caller, const Kind& kind) {
  if (auto spent = accounts.spend(kTokens, caller.person.id); !spent) return spent;
  if (auto checked = check_used(accounts, caller); !checked) return checked;
  auto rows = accounts.token_archive.list(caller.person.name, kind.role, {}, 10 * kMostTokens);
  if (!rows) return problem(rows.error());
  const auto good = std::count_if(rows->begin(), rows->end(), [&](const pb::TokenRow& row) {
    return wire::admits_more(row, accounts.now_ms());
  });
  if (static_cast<size_t>(good) < kMostTokens) return {};
  return problem(ProblemKind::kConflict,
                 "You have 100 active tokens, which is the limit. Revoke one first.");
}

tl::expected<void, Problem> check_role(const Caller& caller, const Kind& kind) {
  const bool only_lends = caller.person.role == io::PersonRole::kLender;
  if (kind.role != pb::POOL_ROLE_RESEARCHER || !only_lends) return {};
  return problem(ProblemKind::kForbidden,
                 "Your account can only lend machines. Ask an operator for the researcher role to "
                 "evaluate models.");
}

// As he is by now: if he was signed out, or his role was changed, while the server made this token,
// his others were revoked without it.
tl::expected<void, Problem> check_still(Accounts& accounts, const Request& request,
                                        const Kind& kind) {
  MUSTER_ANSWER(const Caller caller, accounts.somebody(request));
  return check_role(caller, kind);
}

tl::expected<MadeToken, Problem> make_own_token(Accounts& accounts, const Request& request,
                                                const Caller& caller, const Kind& kind,
                                                pb::CreateToken asked) {
  MUSTER_ANSWER_DONE(check_role(caller, kind));
  if (auto checked = check_room(accounts, caller, kind); !checked) {
    return to_problem(std::move(checked).error());
  }
  asked.set_role(kind.role);
  asked.set_owner(caller.person.name);
  asked.set_acting_for(caller.person.name);
  auto made = accounts.acts().make_token(asked, request.field("host"));
  if (!made) return server_problem(made.error());
  if (auto still = check_still(accounts, request, kind); !still) {
    MUSTER_ANSWER_DONE(accounts.acts().revoke_token(made->row.id()));
    return to_problem(std::move(still).error());
  }
  const std::string detail =
      asked.label().empty() ? std::to_string(asked.uses()) + " uses" : asked.label();
  const Status noted = accounts.people.note_token(caller.person, "token.create", made->row.id(),
                                                  detail, accounts.asker(caller));
  if (!noted) return take_back(accounts, *made, noted.error());
  return std::move(*made);
}

Reply made_reply(const Kind& kind, const pb::TokenRow& row, const Json& json) {
  Reply reply = json_reply(json);
  reply.status = 201;
  reply.fields.emplace_back("Location", std::string("/api/v1") + kind.path + "/" + row.id());
  return reply;
}

Answer make_api_token(Accounts& accounts, const Request& request, const Caller& caller) {
  constexpr int64_t kMostDays = 366;
  MUSTER_ANSWER(Body body, Body::read(request, {"name", "days"}));
  pb::CreateToken asked;
  asked.set_label(body.text("name", kTokenNameText));
  const auto days = body.number_or_null("days", 1, kMostDays);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_field("name", check_token_name(asked.label())));
  asked.set_ttl_s(days ? static_cast<uint64_t>(*days) * kDay : kUntilRevoked);
  MUSTER_ANSWER(const MadeToken made,
                make_own_token(accounts, request, caller, kApi, std::move(asked)));
  Json json = api_token_json(made.row);
  json["secret"] = made.word;
  return made_reply(kApi, made.row, json);
}

Answer make_join_token(Accounts& accounts, const Request& request, const Caller& caller) {
  constexpr int64_t kMostHours = 720;
  MUSTER_ANSWER(Body body, Body::read(request, {"uses", "hours"}));
  pb::CreateToken asked;
  asked.set_uses(static_cast<uint32_t>(body.number("uses", 1, wire::kMostTokenUses)));
  asked.set_ttl_s(static_cast<uint64_t>(body.number("hours", 1, kMostHours)) * kHour);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER(const MadeToken made,
                make_own_token(accounts, request, caller, kJoin, std::move(asked)));
  return made_reply(kJoin, made.row, new_join_token_json(made, accounts.now_ms()));
}

void add_kind(Routes& routes, Accounts& accounts, const Kind& kind, Right right) {
  routes.add("GET", kind.path, [&accounts, kind, right](const Request& request, const Captured&) {
    return accounts.answer(request, right, [&](const Caller& caller) {
      return list_own_tokens(accounts, request, caller, kind);
    });
  });
  routes.add_bare("DELETE", std::string(kind.path) + "/{id}",
                  [&accounts, kind, right](const Request& request, const Captured& captured) {
                    return accounts.answer(request, right, [&](const Caller& caller) {
                      return revoke_own_token(accounts, caller, kind, captured.at("id"));
                    });
                  });
}

}  // namespace

Status check_token_name(const std::string& name) {
  if (name.size() <= io::kMostNameBytes && printable(name) == name) return {};
  return fail(Code::kInvalidArgument, "Use at most 64 bytes of UTF-8 and no control characters.");
}

tl::unexpected<Problem> server_problem(const Error& error) {
  if (error.code != Code::kPermission) return refusal(error);
  return problem(ProblemKind::kUnavailable,
                 "This website cannot create or revoke tokens. Ask the operator to start it with "
                 "an operator token (--token_file).");
}

tl::unexpected<Problem> take_back(Accounts& accounts, const MadeToken& made, const Error& why) {
  const Status revoked = accounts.acts().revoke_token(made.row.id());
  return revoked ? problem(why) : server_problem(revoked.error());
}

Status revoke_tokens(Accounts& accounts, const std::string& owner, pb::PoolRole role) {
  MUSTER_TRY(const auto rows, accounts.token_archive.list(owner, role, {}, wire::kMostPoolTokens));
  for (const pb::TokenRow& row : rows) {
    if (row.revoked_at_ms() == 0) MUSTER_TRY_STATUS(accounts.acts().revoke_token(row.id()));
  }
  return {};
}

Status report_account(Accounts& accounts, const std::string& name, pb::SetAccount::State state) {
  pb::SetAccount account;
  account.set_name(name);
  account.set_state(state);
  Status told = accounts.acts().set_account ? accounts.acts().set_account(account) : Status();
  if (told) return {};
  MUSTER_TRY(const auto tokens, accounts.token_archive.unrevoked_ids(name));
  return tokens.empty() ? Status() : told;
}

tl::expected<void, Problem> revoke_with_password(Accounts& accounts, const std::string& owner) {
  if (revoke_tokens(accounts, owner, pb::POOL_ROLE_RESEARCHER)) return {};
  return problem(ProblemKind::kUnavailable,
                 "Your password was changed, but the pool's server did not revoke your API tokens. "
                 "Revoke them later, or ask an operator.");
}

void add_token_routes(Routes& routes, const ApiSources& sources) {
  using Mine = Answer (*)(Accounts&, const Request&, const Caller&);
  Accounts& accounts = sources.accounts;
  const auto add = [&](const char* path, Right right, Mine answer) {
    routes.add("POST", path, [&accounts, right, answer](const Request& request, const Captured&) {
      return accounts.answer(
          request, right, [&](const Caller& caller) { return answer(accounts, request, caller); });
    });
  };
  add_kind(routes, accounts, kApi, Right::kSession);
  add(kApi.path, Right::kSession, make_api_token);
  add_kind(routes, accounts, kJoin, Right::kSessionOrToken);
  add(kJoin.path, Right::kSessionOrToken, make_join_token);
  routes.add_bare("GET", std::string(kJoin.path) + "/{id}",
                  [&accounts](const Request& request, const Captured& captured) {
                    const auto then = [&](const Caller& caller) -> Answer {
                      MUSTER_ANSWER(const auto row,
                                    find_token(accounts, caller, kJoin, captured.at("id")));
                      return json_reply(join_token_json(row, accounts.now_ms()));
                    };
                    return accounts.answer(request, Right::kSessionOrToken, then);
                  });
}

}  // namespace muster::web
