#include "web/accounts/account_json.h"

#include "wire/pool_role.h"
#include "wire/records/token_access.h"

namespace muster::web {
namespace {

constexpr size_t kMostMachines = 100;

Json text_or_null(const std::string& text) { return text.empty() ? Json(nullptr) : Json(text); }
Json person_or_null(const std::string& name) {
  return name.empty() ? Json(nullptr) : Json{{"name", name}};
}

std::string token_state(const pb::TokenRow& row, int64_t now_ms) {
  if (row.revoked_at_ms() != 0) return "revoked";
  if (row.uses() != 0 && row.used() >= row.uses()) return "used";
  return row.expires_at_ms() <= now_ms ? "expired" : "open";
}

}  // namespace

Json ms_or_null(int64_t ms) { return ms == 0 ? Json(nullptr) : Json(ms); }

Json session_json(const std::optional<Caller>& caller) {
  const bool is_in = caller.has_value(), has_session = is_in && caller->session;
  Json json{{"user", is_in ? user_json(caller->person) : Json(nullptr)},
            {"csrf", has_session ? Json(caller->session->csrf) : Json(nullptr)},
            {"expires_at_ms", has_session ? Json(caller->session->expires_ms) : Json(nullptr)}};
  return json;
}

Json user_json(const io::Person& person) {
  return {{"id", person.id},
          {"name", person.name},
          {"email", person.email},
          {"email_verified", person.verified_ms != 0},
          {"email_pending", text_or_null(person.pending_email)},
          {"role", io::to_word(person.role)},
          {"zone", text_or_null(person.zone)},
          {"created_at_ms", person.created_ms}};
}

Json session_row_json(const io::Sessions::Session& session, const std::string& current) {
  return {{"id", session.id},
          {"agent", session.agent},
          {"address", session.address},
          {"created_at_ms", session.created_ms},
          {"seen_at_ms", session.seen_ms},
          {"expires_at_ms", session.expires_ms},
          {"current", session.id == current}};
}

Json operator_user_json(const io::People::Listed& listed, int64_t machines) {
  const io::Person& person = listed.person;
  return {{"id", person.id},
          {"name", person.name},
          {"email", person.email},
          {"email_verified", person.verified_ms != 0},
          {"email_pending", text_or_null(person.pending_email)},
          {"role", io::to_word(person.role)},
          {"created_at_ms", person.created_ms},
          {"seen_at_ms", ms_or_null(listed.seen_ms)},
          {"disabled_at_ms", ms_or_null(person.disabled_ms)},
          {"machines", machines},
          {"jobs", listed.runs}};
}

Json act_json(const io::Act& act) {
  return {{"id", act.id},          {"at_ms", act.at_ms},   {"actor", person_or_null(act.actor)},
          {"action", act.action},  {"target", act.target}, {"detail", act.detail},
          {"address", act.address}};
}

Json api_token_json(const pb::TokenRow& row) {
  return {{"id", row.id()},
          {"name", row.label()},
          {"prefix", io::TokenArchive::beginning_of(row.id())},
          {"used", row.used()},
          {"used_at_ms", nullptr},
          {"created_at_ms", row.created_at_ms()},
          {"expires_at_ms", row.expires_at_ms()},
          {"revoked_at_ms", ms_or_null(row.revoked_at_ms())}};
}

Json join_token_json(const pb::TokenRow& row, int64_t now_ms) {
  Json machines = Json::array();
  for (const std::string& machine : row.machines()) {
    if (machines.size() < kMostMachines) machines.push_back(machine);
  }
  return {{"id", row.id()},
          {"prefix", io::TokenArchive::beginning_of(row.id())},
          {"name", row.label()},
          {"gives_access", wire::gives_access(row, now_ms)},
          {"suspended", row.is_suspended()},
          {"role", wire::to_word(row.role())},
          {"owner", person_or_null(row.owner())},
          {"uses", row.uses()},
          {"used", row.used()},
          {"machines", std::move(machines)},
          {"created_at_ms", row.created_at_ms()},
          {"expires_at_ms", row.expires_at_ms()},
          {"revoked_at_ms", ms_or_null(row.revoked_at_ms())},
          {"state", token_state(row, now_ms)}};
}

Json new_join_token_json(const MadeToken& made, int64_t now_ms) {
  Json json = join_token_json(made.row, now_ms);
  json["secret"] = made.word;
  json["commands"] = Json::array();
  for (const MadeToken::Command& command : made.commands) {
    json["commands"].push_back({{"kind", command.kind}, {"command", command.line}});
  }
  return json;
}

}  // namespace muster::web
