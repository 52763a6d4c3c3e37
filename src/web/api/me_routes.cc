#include <algorithm>

#include "mail/kind.h"
#include "web/accounts/account_json.h"
#include "web/accounts/session_cookie.h"
#include "web/api/account_routes.h"
#include "web/http/json_reply.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"

namespace muster::web {
namespace {

constexpr Length kZoneText{1, 64};
// Else whoever has an account writes to anybody by it.
constexpr Rate kAddressesOf{"new address of", 3.0 / 3600, 3};

Answer tell_me(const Caller& caller) { return json_reply(user_json(caller.person)); }

// As the tz database writes them; whether there is one of this name is for the mailer to find.
bool is_zone(const std::string& zone) {
  constexpr std::string_view kLetters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/";
  return zone.find_first_not_of(kLetters) == std::string::npos && !zone.starts_with('/');
}

Answer patch_me(Accounts& accounts, const Request& request, const Caller& caller) {
  MUSTER_ANSWER(Body body, Body::read(request, {"zone"}));
  io::Person person = caller.person;
  if (body.has("zone")) person.zone = body.text_or_null("zone", kZoneText).value_or("");
  MUSTER_ANSWER_CHECK(body);
  if (!is_zone(person.zone)) {
    return to_problem(check_field("zone", fail(Code::kInvalidArgument,
                                               "Enter a time zone name such as Europe/Berlin."))
                          .error());
  }
  MUSTER_ANSWER_DONE(accounts.people.set_zone(person, person.zone));
  return json_reply(user_json(person));
}

Answer change_password(Accounts& accounts, const Request& request, const Caller& caller) {
  MUSTER_ANSWER(Body body, Body::read(request, {"old", "new"}));
  const std::string old = body.text("old", kPasswordText),
                    fresh = body.text("new", kNewPasswordText);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_new_password("new", fresh));
  MUSTER_ANSWER_DONE(check_password(accounts, caller.person, old, wrong_password("old")));
  MUSTER_ANSWER(const auto hash, accounts.passwords.hash(fresh));
  MUSTER_ANSWER(const auto word,
                accounts.people.set_password(caller.person, hash, caller.session->id,
                                             accounts.asker(caller)));
  if (!word) return wrong_password("old");
  // Whatever the pool's server says, the page goes on with the new cookie.
  const auto revoked = revoke_with_password(accounts, caller.person.name);
  Reply reply = revoked ? empty_reply(204) : to_reply(revoked.error(), request.id);
  const bool is_secure = accounts.client(request).is_secure;
  reply.fields.emplace_back("Set-Cookie", session_cookie(*word, is_secure));
  return reply;
}

Answer change_email(Accounts& accounts, const Request& request, const Caller& caller) {
  MUSTER_ANSWER(Body body, Body::read(request, {"email", "password"}));
  const std::string email = body.text("email", kAddressText),
                    password = body.text("password", kPasswordText);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_field("email", io::check_address(email)));
  MUSTER_ANSWER_DONE(check_password(accounts, caller.person, password, wrong_password("password")));
  MUSTER_ANSWER_DONE(accounts.spend(kAddressesOf, caller.person.id));
  MUSTER_ANSWER_DONE(accounts.spend(kMailsTo, io::key_of(email)));
  MUSTER_ANSWER(const bool is_asked,
                accounts.people.ask_email(caller.person, email, accounts.asker(caller)));
  if (!is_asked) return wrong_password("password");
  return empty_reply(202);
}

// ---- Going.

// Whoever was let in by them is sent away. One that is away already is no hindrance; a server that
// does not answer is, and then nothing else is done either.
Status revoke_all(Accounts& accounts, const std::string& owner) {
  for (const pb::PoolRole role :
       {pb::POOL_ROLE_RESEARCHER, pb::POOL_ROLE_WORKER, pb::POOL_ROLE_COORDINATOR}) {
    MUSTER_TRY_STATUS(revoke_tokens(accounts, owner, role));
  }
  return {};
}

Answer delete_me(Accounts& accounts, const Request& request, const Caller& caller) {
  MUSTER_ANSWER(Body body, Body::read(request, {"password"}));
  const std::string password = body.text("password", kPasswordText);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_password(accounts, caller.person, password, wrong_password("password")));
  const auto only = [] {
    return problem(ProblemKind::kConflict,
                   "You are the pool's only operator. Make another user an operator first.");
  };
  MUSTER_ANSWER(const bool is_only, accounts.people.is_only_operator(caller.person));
  if (is_only) return only();
  MUSTER_ANSWER_DONE(revoke_all(accounts, caller.person.name));
  MUSTER_ANSWER(const auto gone, accounts.people.remove(caller.person, accounts.asker(caller)));
  if (gone == io::People::Gone::kOnlyOperator) return only();
  if (gone == io::People::Gone::kOtherPassword) return wrong_password("password");
  MUSTER_ANSWER_DONE(revoke_all(accounts, caller.person.name));  // Of what was made meanwhile.
  MUSTER_ANSWER_DONE(report_account(accounts, caller.person.name, pb::SetAccount::STATE_DELETED));
  Reply reply = empty_reply(202);
  const bool is_secure = accounts.client(request).is_secure;
  reply.fields.emplace_back("Set-Cookie", session_cookie("", is_secure));
  return reply;
}

// ---- Sessions.

// All of them are on the first page: Sessions::kMostOfAPerson is fewer than a page may have.
Answer list_sessions(Accounts& accounts, const Request& request, const Caller& caller) {
  Parameters parameters(request, {"limit", "cursor"});
  const auto size = static_cast<size_t>(page_size(parameters));
  if (parameters.text("cursor", kMostCursor))
    parameters.refuse("cursor", "This list has only one page. Omit the cursor.");
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto sessions, accounts.sessions.list(caller.person.id, accounts.now_ms()));
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const auto& session : sessions) {
    if (page["items"].size() < size) {
      page["items"].push_back(session_row_json(session, caller.session->id));
    }
  }
  return json_reply(page);
}

Answer end_others(Accounts& accounts, const Caller& caller) {
  MUSTER_ANSWER_DONE(accounts.sessions.end_others(caller.person.id, caller.session->id));
  return empty_reply(204);
}

Answer end_session(Accounts& accounts, const Caller& caller, const std::string& id) {
  MUSTER_ANSWER(const bool was_there, accounts.sessions.end(caller.person.id, id));
  if (!was_there) return problem(ProblemKind::kNotFound, "You have no session with this id.");
  return empty_reply(204);
}

// ---- Mails.

bool may_have(const io::PersonRole role, const mail::Kind& kind) {
  return static_cast<int>(kind.from) <= static_cast<int>(role);
}
static_assert(static_cast<int>(mail::Reader::kOperator) ==
              static_cast<int>(io::PersonRole::kOperator));

Answer tell_notifications(Accounts& accounts, const Request& request, const Caller& caller) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto chosen, accounts.preferences.read(caller.person.id));
  Json items = Json::array();
  for (const mail::Kind& kind : mail::kKinds) {
    if (!may_have(caller.person.role, kind)) continue;
    const auto how = chosen.find(std::string(kind.name));
    items.push_back({{"kind", kind.name},
                     {"how", how == chosen.end() ? std::string(kind.by_default) : how->second}});
  }
  return json_reply({{"items", std::move(items)}});
}

// Reads one of them into `chosen`.
void read_notification(Body& body, const Json& item, size_t index, io::PersonRole role,
                       io::Preferences::HowByKind& chosen) {
  const std::string at = "items/" + std::to_string(index);
  const Json &kind = get_or_null(item, "kind"), &how = get_or_null(item, "how");
  if (item.size() != 2 || !kind.is_string() || !how.is_string()) {
    return body.refuse(at, "Give exactly two string fields, kind and how.");
  }
  const mail::Kind* known = mail::find_kind(kind.get<std::string>());
  if (known == nullptr || !may_have(role, *known)) {
    return body.refuse(at + "/kind", "This kind of email is not available for your account.");
  }
  if (how != "at-once" && how != "daily" && how != "off") {
    return body.refuse(at + "/how", "Use one of: at-once, daily, off.");
  }
  if (!chosen.emplace(known->name, how.get<std::string>()).second) {
    body.refuse(at + "/kind", "This kind is listed twice.");
  }
}

Answer put_notifications(Accounts& accounts, const Request& request, const Caller& caller) {
  constexpr size_t kMostItems = 20;
  MUSTER_ANSWER(Body body, Body::read(request, {"items"}));
  io::Preferences::HowByKind chosen;
  size_t index = 0;
  for (const Json& item : body.objects("items", kMostItems)) {
    read_notification(body, item, index++, caller.person.role, chosen);
  }
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(accounts.preferences.write(caller.person.id, chosen));
  return tell_notifications(accounts, request, caller);
}

}  // namespace

void add_me_routes(Routes& routes, const ApiSources& sources) {
  using Mine = Answer (*)(Accounts&, const Request&, const Caller&);
  Accounts& accounts = sources.accounts;
  const auto add = [&](const char* method, const char* path, Mine answer) {
    routes.add(method, path, [&accounts, answer](const Request& request, const Captured&) {
      return accounts.answer(request, Right::kSession, [&](const Caller& caller) {
        return answer(accounts, request, caller);
      });
    });
  };
  routes.add("GET", "/me", [&accounts](const Request& request, const Captured&) -> Answer {
    const Parameters parameters(request, {});
    MUSTER_ANSWER_CHECK(parameters);
    return accounts.answer(request, Right::kSessionOrToken, tell_me);
  });
  add("PATCH", "/me", patch_me);
  add("POST", "/me/password", change_password);
  add("POST", "/me/email", change_email);
  add("POST", "/me/delete", delete_me);
  add("GET", "/me/sessions", list_sessions);
  routes.add_bare("DELETE", "/me/sessions", [&accounts](const Request& request, const Captured&) {
    return accounts.answer(request, Right::kSession,
                           [&](const Caller& caller) { return end_others(accounts, caller); });
  });
  routes.add_bare("DELETE", "/me/sessions/{id}",
                  [&accounts](const Request& request, const Captured& captured) {
                    return accounts.answer(request, Right::kSession, [&](const Caller& caller) {
                      return end_session(accounts, caller, captured.at("id"));
                    });
                  });
  add("GET", "/me/notifications", tell_notifications);
  add("PUT", "/me/notifications", put_notifications);
}

}  // namespace muster::web
