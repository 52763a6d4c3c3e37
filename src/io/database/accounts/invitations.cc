#include "io/database/accounts/invitations.h"

#include <utility>

#include "io/database/accounts/audit_log.h"
#include "io/database/accounts/drawn_words.h"
#include "io/database/accounts/mail_rows.h"
#include "io/database/accounts/mailer_presence.h"
#include "io/database/accounts/person_rows.h"
#include "io/database/schema/person_keys.h"

namespace muster::io {
namespace {

// `condition` has one placeholder, for `value`.
std::vector<Invitation> open_invitations(soci::session& sql, const std::string& condition,
                                         const std::string& value, int64_t now_ms) {
  std::vector<Invitation> invitations;
  Invitation row;
  std::string role;
  long long created = 0, expires = 0;
  soci::statement rows =
      (sql.prepare
           << "SELECT invitation, email, role, created_ms, expires_ms FROM invitations WHERE "
           << condition << " AND expires_ms > " << now_ms
           << " ORDER BY created_ms DESC, invitation",
       soci::use(value), soci::into(row.id), soci::into(row.email), soci::into(role),
       soci::into(created), soci::into(expires));
  rows.execute();
  while (rows.fetch()) {
    row.role = to_person_role(role).value_or(PersonRole::kLender);
    row.created_ms = created;
    row.expires_ms = expires;
    invitations.push_back(row);
  }
  return invitations;
}

std::vector<Invitation> invitations_except(soci::session& sql, const std::string& email_key,
                                           int64_t now_ms) {
  return open_invitations(sql, "email_key <> :key", email_key, now_ms);
}

std::string invitation_mail_id(const Invitation& invitation) {
  return "invitation." + invitation.id;
}

void insert_invitation(soci::session& sql, const Invitation& invitation, const std::string& token) {
  const std::string hash = digest_of(token), key = key_of(invitation.email),
                    role(to_word(invitation.role));
  const long long created = invitation.created_ms, expires = invitation.expires_ms;
  for (const Invitation& earlier : open_invitations(sql, "email_key = :key", key, 0)) {
    drop_invitation(sql, earlier);
  }
  sql << "DELETE FROM invitations WHERE expires_ms <= :now", soci::use(created);
  sql << "INSERT INTO invitations (invitation, token_hash, email, email_key, role, created_ms, "
         "expires_ms) VALUES (:id, :hash, :email, :key, :role, :created, :expires)",
      soci::use(invitation.id), soci::use(hash), soci::use(invitation.email), soci::use(key),
      soci::use(role), soci::use(created), soci::use(expires);
}

void post_invitation(soci::session& sql, const Invitations::Created& created, const Asker& asker) {
  const Invitation& invitation = created.invitation;
  const Json data{
      {"inviter", asker.name}, {"link", created.link}, {"expires_ms", invitation.expires_ms}};
  write_row(sql, {invitation_mail_id(invitation), "invitation", "address:" + invitation.email,
                  data.dump(-1, ' ', false, Json::error_handler_t::replace), "", asker.now_ms,
                  asker.now_ms});
}

// The log names the invitation and not the address, which must be gone once an account is deleted.
void audit_invitation(soci::session& sql, const char* action, const Invitation& invitation,
                      const Asker& asker) {
  note_act(sql, {.id = "",
                 .at_ms = asker.now_ms,
                 .actor = asker.name,
                 .action = action,
                 .target = invitation.id,
                 .detail = std::string(to_word(invitation.role)),
                 .address = asker.address});
}

}  // namespace

Result<Invitations::Created> Invitations::create(const std::string& email, PersonRole role,
                                                 const Asker& asker) {
  const std::string token = drawn_word(), key = key_of(email);
  return connection_.write([&](soci::session& sql) -> Result<Created> {
    const auto holder = read_person(sql, "email_key", key, asker.now_ms);
    if (holder && holder->verified_ms != 0) {
      return fail(Code::kUnsupported, email + " already belongs to the account " + holder->name);
    }
    if (invitations_except(sql, key, asker.now_ms).size() >= kMaxOpen) {
      return fail(Code::kUnsupported,
                  std::to_string(kMaxOpen) + " invitations are already open; revoke one first");
    }
    Created created{{drawn_id(), email, role, asker.now_ms, asker.now_ms + kLifetimeMs},
                    "/register#invitation=" + token,
                    is_mailer_running(sql, asker.now_ms)};
    insert_invitation(sql, created.invitation, token);
    if (created.is_emailed) post_invitation(sql, created, asker);
    audit_invitation(sql, "invitation.create", created.invitation, asker);
    return created;
  });
}

Result<std::vector<Invitation>> Invitations::list(int64_t now_ms) {
  return connection_.read([&](soci::session& sql) -> Result<std::vector<Invitation>> {
    return invitations_except(sql, "", now_ms);
  });
}

Result<std::optional<Invitation>> Invitations::find(const std::string& token, int64_t now_ms) {
  return connection_.read([&](soci::session& sql) -> Result<std::optional<Invitation>> {
    return read_invitation(sql, token, now_ms);
  });
}

Result<bool> Invitations::revoke(const std::string& id_or_email, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<bool> {
    const auto found =
        open_invitations(sql, ":key IN (invitation, email_key)", key_of(id_or_email), asker.now_ms);
    if (found.empty()) return false;
    drop_invitation(sql, found.front());
    audit_invitation(sql, "invitation.revoke", found.front(), asker);
    return true;
  });
}

std::optional<Invitation> read_invitation(soci::session& sql, const std::string& token,
                                          int64_t now_ms) {
  auto found = open_invitations(sql, "token_hash = :hash", digest_of(token), now_ms);
  if (found.empty()) return std::nullopt;
  return std::move(found.front());
}

void drop_invitation(soci::session& sql, const Invitation& invitation) {
  const std::string mail = invitation_mail_id(invitation);
  sql << "DELETE FROM invitations WHERE invitation = :id", soci::use(invitation.id);
  sql << "DELETE FROM outbox WHERE message_id = :id AND state <> 'sent'", soci::use(mail);
}

}  // namespace muster::io
