#include "io/database/accounts/people.h"

#include <algorithm>

#include "io/database/accounts/audit_log.h"
#include "io/database/accounts/drawn_words.h"
#include "io/database/accounts/invitations.h"
#include "io/database/accounts/mail_rows.h"
#include "io/database/accounts/person_rows.h"
#include "io/database/schema/person_keys.h"
#include "io/database/schema/rows.h"

namespace muster::io {
namespace {

void note(soci::session& sql, const Asker& asker, const char* action, const std::string& target,
          const std::string& detail = "") {
  note_act(sql, {.at_ms = asker.now_ms,
                 .actor = asker.name,
                 .action = action,
                 .target = target,
                 .detail = detail,
                 .address = asker.address});
}

// `page`: the site's, whose button uses the link.
void post_link(soci::session& sql, Purpose purpose, const Person& person, const std::string& email,
               const Asker& asker) {
  const std::string word = insert_link(sql, purpose, {person.id, email}, asker.now_ms);
  const bool is_reset = purpose == Purpose::kReset;
  post_mail(sql, {.kind = is_reset ? "reset" : "verify",
                  .address = email,
                  .data = {{"name", person.name},
                           {"link", (is_reset ? "/reset#token=" : "/verify#token=") + word},
                           {"expires_ms", asker.now_ms + lifetime_ms(purpose)}},
                  .now_ms = asker.now_ms});
}

void post_known_address(soci::session& sql, const Person& holder, const Asker& asker) {
  post_mail(sql, {.kind = "known_address",
                  .address = holder.email,
                  .data = {{"name", holder.name}, {"link", "/forgot"}},
                  .now_ms = asker.now_ms});
}

// `what`: "password", "address", "token", "account".
void post_changed(soci::session& sql, const Person& person, const std::string& email,
                  const char* what, const Asker& asker) {
  post_mail(sql, {.kind = "changed",
                  .address = email,
                  .data = {{"name", person.name},
                           {"what", what},
                           {"at_ms", asker.now_ms},
                           {"address", asker.address},
                           {"link", "/account/sign-in"}},
                  .now_ms = asker.now_ms});
}

// Who registered, and has not shown yet that the address is his.
void drop_unverified(soci::session& sql, const std::optional<Person>& person) {
  if (!person || person->verified_ms != 0) return;
  sql << "DELETE FROM email_tokens WHERE user_id = :id", soci::use(person->id);
  sql << "DELETE FROM users WHERE user_id = :id", soci::use(person->id);
}

// By which somebody is kept who registered with the address of another: no address has two '@'.
std::string key_beside(const std::string& email_key) { return "@" + email_key; }

void drop_beside(soci::session& sql, const std::string& email_key, int64_t now_ms) {
  drop_unverified(sql, read_person(sql, "email_key", key_beside(email_key), now_ms));
}

// Somebody else has shown that this address is his.
bool is_anothers(const std::optional<Person>& holder, const Person& person) {
  return holder && holder->id != person.id && holder->verified_ms != 0;
}

// He did not use his link in time.
bool makes_room(const std::optional<Person>& person, int64_t now_ms) {
  return person && person->verified_ms == 0 && person->created_ms <= now_ms - People::kVerifyMs;
}

// The keys of all names under which somebody has come in, with an account or without.
std::set<std::string> read_owners(soci::session& sql) {
  std::set<std::string> keys;
  std::string owner;
  soci::statement owners =
      (sql.prepare << "SELECT owner FROM join_tokens UNION SELECT owner FROM machine_owners UNION "
                      "SELECT researcher FROM jobs",
       soci::into(owner));
  owners.execute();
  while (owners.fetch()) keys.insert(owner);
  // Otherwise a stranger could register under a reader's name.
  const pb::PoolRow pool = read_pool_row(sql);
  for (const std::string& reader : pool.gated_readers()) keys.insert(key_of(reader));
  return keys;
}

Person to_person(const People::Newcomer& newcomer, int64_t now_ms) {
  return {.id = "u" + drawn_id(),
          .name = newcomer.name,
          .email = newcomer.email,
          .password = newcomer.password,
          .role = newcomer.role,
          .created_ms = now_ms};
}

// Where else his name and his address are. Runs keep his name, which pages show of who has an
// account.
void forget(soci::session& sql, const Person& person) {
  const std::string by_address = "address:" + person.email, by_name = "person:" + person.name,
                    with_operators = "operators+" + person.name;
  sql << "DELETE FROM outbox WHERE state <> 'due' AND audience IN (:address, :name, :others)",
      soci::use(by_address), soci::use(by_name), soci::use(with_operators);
  sql << "UPDATE audit_log SET actor = '' WHERE actor = :name", soci::use(person.name);
  sql << "UPDATE audit_log SET target = :id WHERE target = :name", soci::use(person.id),
      soci::use(person.name);
}

std::string detail_of(const People::Change& change) {
  std::string detail;
  if (change.role) detail = "role " + std::string(to_word(*change.role));
  if (!change.is_disabled) return detail;
  return detail + (detail.empty() ? "" : ", ") + (*change.is_disabled ? "disabled" : "enabled");
}

void write_change(soci::session& sql, const Person& person, const People::Change& change,
                  int64_t now_ms) {
  const std::string role(to_word(change.role.value_or(person.role)));
  long long disabled = person.disabled_ms;
  if (change.is_disabled) {
    disabled = !*change.is_disabled ? 0 : disabled != 0 ? disabled : now_ms;
  }
  sql << "UPDATE users SET role = :role, disabled_ms = :disabled WHERE user_id = :id",
      soci::use(role), soci::use(disabled), soci::use(person.id);
  if (disabled != 0) end_sessions(sql, person.id, "");
}

// With a password go the links that were asked for while it held: else who had stolen it could
// still make the account's address his own.
void spend_with_password(soci::session& sql, const std::string& user, int64_t now_ms) {
  spend_links(sql, Purpose::kReset, user, now_ms);
  spend_links(sql, Purpose::kEmail, user, now_ms);
}

void verify(soci::session& sql, const std::string& user, int64_t now_ms) {
  const auto now = static_cast<long long>(now_ms);
  sql << "UPDATE users SET email_verified_ms = :now WHERE user_id = :id", soci::use(now),
      soci::use(user);
}

// False: another confirmed account has the address.
bool change_address(soci::session& sql, const Person& person, const std::string& email,
                    const Asker& asker) {
  const std::string key = key_of(email);
  const auto holder = read_person(sql, "email_key", key, asker.now_ms);
  if (is_anothers(holder, person)) return false;
  drop_unverified(sql, holder);
  spend_links(sql, Purpose::kEmail, person.id, asker.now_ms);
  sql << "UPDATE users SET email = :email, email_key = :key WHERE user_id = :id", soci::use(email),
      soci::use(key), soci::use(person.id);
  verify(sql, person.id, asker.now_ms);
  for (const std::string& address : {person.email, email}) {
    post_changed(sql, person, address, "address", asker);
  }
  return true;
}

// False: the user registered with the address of another account.
bool confirm_registration(soci::session& sql, const Person& person, int64_t now_ms) {
  const auto holder = read_person(sql, "email_key", key_of(person.email), now_ms);
  if (!holder || holder->id != person.id) return false;
  spend_links(sql, Purpose::kVerify, person.id, now_ms);
  verify(sql, person.id, now_ms);
  return true;
}

Result<Person> read_account(soci::session& sql, const std::string& id, int64_t now_ms) {
  auto person = read_person(sql, "user_id", id, now_ms);
  if (!person) return fail(Code::kNotFound, "no account has this id");
  return std::move(*person);
}

// As when it was checked, which takes a while: he may have set another one meanwhile.
bool has_same_password(soci::session& sql, const Person& checked, int64_t now_ms) {
  const auto person = read_person(sql, "user_id", checked.id, now_ms);
  return person && person->password == checked.password;
}

// `query`: of one number, of rows that have `value`; none: 0.
long long number_of(soci::session& sql, const char* query, const std::string& value) {
  long long number = 0;
  soci::indicator there = soci::i_null;
  sql << query, soci::use(value), soci::into(number, there);
  return sql.got_data() && there == soci::i_ok ? number : 0;
}

People::Listed read_listed(soci::session& sql, Person person) {
  const long long seen =
      number_of(sql, "SELECT MAX(seen_ms) FROM sessions WHERE user_id = :id", person.id);
  // A session is gone once he signs out.
  const long long came =
      number_of(sql, "SELECT MAX(at_ms) FROM audit_log WHERE action = 'sign-in' AND actor = :name",
                person.name);
  const long long runs =
      number_of(sql, "SELECT COUNT(*) FROM jobs WHERE researcher = :key", key_of(person.name));
  return {std::move(person), std::max(seen, came), runs};
}

}  // namespace

// ---- Who there is.

Result<std::optional<Person>> People::find(const std::string& id, int64_t now_ms) {
  return connection_.read([&](soci::session& sql) -> Result<std::optional<Person>> {
    return read_person(sql, "user_id", id, now_ms);
  });
}

Result<std::optional<Person>> People::find_by_login(const std::string& login, int64_t now_ms) {
  const char* column = login.find('@') == std::string::npos ? "name_key" : "email_key";
  return connection_.read([&](soci::session& sql) -> Result<std::optional<Person>> {
    return read_person(sql, column, key_of(login), now_ms);
  });
}

Result<std::optional<Person>> People::find_by_name(const std::string& name, int64_t now_ms) {
  return connection_.read([&](soci::session& sql) -> Result<std::optional<Person>> {
    return read_person(sql, "name_key", key_of(name), now_ms);
  });
}

Result<bool> People::is_only_operator(const Person& person) {
  return connection_.read([&](soci::session& sql) -> Result<bool> {
    return person.role == PersonRole::kOperator && !has_other_operator(sql, person.id);
  });
}

Result<std::string> People::why_not(const std::string& name, int64_t now_ms) {
  MUSTER_TRY(const auto holder, find_by_name(name, now_ms));
  if (holder && !makes_room(holder, now_ms)) return "This name is taken. Choose another.";
  MUSTER_TRY(const bool owns, owns_something(key_of(name), now_ms));
  return owns ? kOwnsSomething : "";
}

Result<bool> People::owns_something(const std::string& key, int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  if (now_ms - owners_read_ms_ >= kOwnersForMs) {
    MUSTER_TRY(owners_, connection_.read([](soci::session& sql) -> Result<std::set<std::string>> {
      return read_owners(sql);
    }));
    owners_read_ms_ = now_ms;
  }
  return owners_.contains(key);
}

Result<std::set<std::string>> People::with_account(const std::set<std::string>& keys) {
  if (keys.empty()) return std::set<std::string>();
  std::string places;
  for (size_t i = 0; i < keys.size(); ++i) places += (i == 0 ? ":k" : ", :k") + std::to_string(i);
  return connection_.read([&](soci::session& sql) -> Result<std::set<std::string>> {
    std::set<std::string> there;
    std::string key;
    auto query = (sql.prepare << "SELECT name_key FROM users WHERE deleted_ms = 0 AND name_key IN ("
                              << places << ")");
    for (const std::string& one : keys) query, soci::use(one);
    soci::statement statement = (query, soci::into(key));
    statement.execute();
    while (statement.fetch()) there.insert(key);
    return there;
  });
}

Result<std::vector<People::Listed>> People::list(const std::string& text, const std::string& after,
                                                 size_t most, int64_t now_ms,
                                                 bool only_unconfirmed) {
  const char* unconfirmed =
      only_unconfirmed ? "AND email_verified_ms = 0 AND disabled_ms = 0 " : "";
  const std::string pattern = pattern_of(key_of(text));
  return connection_.read([&](soci::session& sql) -> Result<std::vector<Listed>> {
    std::vector<std::string> keys;
    std::string name_key;
    soci::statement statement =
        (sql.prepare << "SELECT name_key FROM users WHERE deleted_ms = 0 AND name_key > :after AND "
                        "(name_key LIKE :text ESCAPE '\\' OR email_key LIKE :same ESCAPE '\\') "
                     << unconfirmed << "ORDER BY name_key LIMIT " << most,
         soci::use(after), soci::use(pattern), soci::use(pattern), soci::into(name_key));
    statement.execute();
    while (statement.fetch()) keys.push_back(name_key);
    std::vector<Listed> listed;
    for (const std::string& each : keys) {
      if (auto person = read_person(sql, "name_key", each, now_ms)) {
        listed.push_back(read_listed(sql, std::move(*person)));
      }
    }
    return listed;
  });
}

Result<std::optional<People::Listed>> People::find_listed(const std::string& id, int64_t now_ms) {
  return connection_.read([&](soci::session& sql) -> Result<std::optional<Listed>> {
    auto person = read_person(sql, "user_id", id, now_ms);
    if (!person) return std::optional<Listed>();
    return std::optional(read_listed(sql, std::move(*person)));
  });
}

// ---- Coming and going.

Result<People::Came> People::register_person(const Newcomer& newcomer, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<Came> {
    const std::string email_key = key_of(newcomer.email);
    const std::string name_key = key_of(newcomer.name);
    const auto by_name = read_person(sql, "name_key", name_key, asker.now_ms);
    const auto by_email = read_person(sql, "email_key", email_key, asker.now_ms);
    // The same person again: the latest word counts, since whoever reads the mail has the address.
    const bool is_again =
        by_name && by_name->verified_ms == 0 &&
        (key_of(by_name->email) == email_key || by_name->password == newcomer.password);
    const bool is_taken = by_name && !is_again && !makes_room(by_name, asker.now_ms);
    if (is_taken || read_owners(sql).contains(name_key)) return Came::kNameTaken;
    const bool is_known = by_email && by_email->verified_ms != 0;
    drop_unverified(sql, by_name);
    drop_unverified(sql, by_email);
    drop_beside(sql, email_key, asker.now_ms);
    const Person person = to_person(newcomer, asker.now_ms);
    const std::string key = is_known ? key_beside(email_key) : email_key;
    if (!insert_person(sql, person, key)) {
      // Somebody was faster, with this address or with this name.
      return read_person(sql, "email_key", key, asker.now_ms) ? Came::kAddressTaken
                                                              : Came::kNameTaken;
    }
    note(sql, asker, "register", person.name);
    if (is_known) {
      post_known_address(sql, *by_email, asker);
      return Came::kAddressTaken;
    }
    post_link(sql, Purpose::kVerify, person, person.email, asker);
    return Came::kNew;
  });
}

Result<People::Came> People::create(const Newcomer& newcomer, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<Came> {
    const auto by_name = read_person(sql, "name_key", key_of(newcomer.name), asker.now_ms);
    const auto by_email = read_person(sql, "email_key", key_of(newcomer.email), asker.now_ms);
    if (by_name && by_name->verified_ms != 0) return Came::kNameTaken;
    if (by_email && by_email->verified_ms != 0) return Came::kAddressTaken;
    drop_unverified(sql, by_name);
    drop_unverified(sql, by_email);
    Person person = to_person(newcomer, asker.now_ms);
    person.verified_ms = asker.now_ms;
    if (!insert_person(sql, person, key_of(person.email))) return Came::kNameTaken;
    note(sql, asker, "user.create", person.name, std::string(to_word(person.role)));
    return Came::kNew;
  });
}

Result<std::optional<People::Came>> People::accept_invitation(const std::string& token,
                                                              Newcomer newcomer,
                                                              const Asker& asker) {
  using Outcome = std::optional<Came>;
  return connection_.write([&](soci::session& sql) -> Result<Outcome> {
    const auto invitation = read_invitation(sql, token, asker.now_ms);
    if (!invitation) return Outcome();
    newcomer.email = invitation->email;
    newcomer.role = invitation->role;
    const std::string name_key = key_of(newcomer.name), email_key = key_of(newcomer.email);
    const auto by_name = read_person(sql, "name_key", name_key, asker.now_ms);
    const auto by_email = read_person(sql, "email_key", email_key, asker.now_ms);
    if (by_email && by_email->verified_ms != 0) return Outcome(Came::kAddressTaken);
    const bool is_free =
        !by_name || makes_room(by_name, asker.now_ms) || (by_email && by_email->id == by_name->id);
    if (!is_free || read_owners(sql).contains(name_key)) return Outcome(Came::kNameTaken);
    drop_unverified(sql, by_name);
    drop_unverified(sql, by_email);
    Person person = to_person(newcomer, asker.now_ms);
    person.verified_ms = asker.now_ms;
    if (!insert_person(sql, person, email_key)) return Outcome(Came::kNameTaken);
    drop_invitation(sql, *invitation);
    note(sql, asker, "invitation.accept", person.name, invitation->id);
    return Outcome(Came::kNew);
  });
}

Result<People::Gone> People::remove(const Person& person, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<Gone> {
    if (!has_same_password(sql, person, asker.now_ms)) return Gone::kOtherPassword;
    const bool is_operator = person.role == PersonRole::kOperator;
    if (is_operator && !has_other_operator(sql, person.id)) return Gone::kOnlyOperator;
    end_sessions(sql, person.id, "");
    sql << "DELETE FROM email_tokens WHERE user_id = :id", soci::use(person.id);
    sql << "DELETE FROM notification_prefs WHERE user_id = :id", soci::use(person.id);
    // What is left says that there was somebody, and not who.
    const std::string key = "deleted " + person.id;
    const auto now = static_cast<long long>(asker.now_ms);
    sql << "UPDATE users SET name = '', name_key = :name, email = '', email_key = :email, "
           "password = '', zone = '', deleted_ms = :now WHERE user_id = :id",
        soci::use(key), soci::use(key), soci::use(now), soci::use(person.id);
    drop_beside(sql, key_of(person.email), asker.now_ms);
    post_changed(sql, person, person.email, "account", asker);
    note(sql, asker, "delete", person.id);
    forget(sql, person);
    return Gone::kDone;
  });
}

// ---- Links of mails.

Result<std::optional<Person>> People::find_by_verify_link(const std::string& word, int64_t now_ms) {
  return connection_.read([&](soci::session& sql) -> Result<std::optional<Person>> {
    auto link = read_link(sql, Purpose::kVerify, word, now_ms);
    if (!link) link = read_link(sql, Purpose::kEmail, word, now_ms);
    if (!link) return std::optional<Person>();
    return read_person(sql, "user_id", link->user, now_ms);
  });
}

Result<People::Link> People::use_verify_link(const std::string& word, const Person& person,
                                             const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<Link> {
    if (!has_same_password(sql, person, asker.now_ms)) return Link::kOtherPassword;
    if (read_link(sql, Purpose::kVerify, word, asker.now_ms)) {
      spend_links(sql, Purpose::kVerify, person.id, asker.now_ms);
      verify(sql, person.id, asker.now_ms);
      return Link::kDone;
    }
    const auto link = read_link(sql, Purpose::kEmail, word, asker.now_ms);
    if (!link) return Link::kNotGood;
    if (!change_address(sql, person, link->email, asker)) return Link::kAddressTaken;
    note(sql, {person.name, asker.address, asker.now_ms}, "email", person.name);
    return Link::kDone;
  });
}

Status People::ask_reset(const std::string& email, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Status {
    const auto person = read_person(sql, "email_key", key_of(email), asker.now_ms);
    if (!person || person->disabled_ms != 0) {
      // To nobody: without a write the answer would come sooner, and tell that there is no account.
      insert_link(sql, Purpose::kReset, {}, asker.now_ms);
      return {};
    }
    post_link(sql, Purpose::kReset, *person, person->email, asker);
    note(sql, asker, "forgot", person->name);
    return {};
  });
}

Result<std::optional<Person>> People::find_by_reset_link(const std::string& word, int64_t now_ms) {
  return connection_.read([&](soci::session& sql) -> Result<std::optional<Person>> {
    const auto link = read_link(sql, Purpose::kReset, word, now_ms);
    if (!link) return std::optional<Person>();
    return read_person(sql, "user_id", link->user, now_ms);
  });
}

Result<People::Link> People::use_reset_link(const std::string& word, const std::string& password,
                                            const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<Link> {
    const auto link = read_link(sql, Purpose::kReset, word, asker.now_ms);
    if (!link) return Link::kNotGood;
    const auto person = read_person(sql, "user_id", link->user, asker.now_ms);
    // An address that was changed since is not shown to be his by this.
    if (!person || key_of(person->email) != key_of(link->email)) return Link::kNotGood;
    spend_with_password(sql, person->id, asker.now_ms);
    sql << "UPDATE users SET password = :password WHERE user_id = :id", soci::use(password),
        soci::use(person->id);
    if (person->verified_ms == 0) verify(sql, person->id, asker.now_ms);
    end_sessions(sql, person->id, "");
    post_changed(sql, *person, person->email, "password", asker);
    note(sql, {person->name, asker.address, asker.now_ms}, "reset", person->name);
    return Link::kDone;
  });
}

// ---- What an operator does in place of an email.

Result<Person> People::confirm(const std::string& id, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<Person> {
    MUSTER_TRY(const Person person, read_account(sql, id, asker.now_ms));
    const bool is_new = person.verified_ms == 0;
    const std::string& email = is_new ? person.email : person.pending_email;
    if (email.empty()) {
      return fail(
          Code::kUnsupported,
          person.name +
              " is already confirmed, and has not asked for a new address in the last 24 hours");
    }
    const bool is_done = is_new ? confirm_registration(sql, person, asker.now_ms)
                                : change_address(sql, person, email, asker);
    if (!is_done) {
      return fail(Code::kUnsupported, email + " belongs to another account; ask " + person.name +
                                          " to enter another address");
    }
    note(sql, asker, "user.confirm", person.name, is_new ? "account" : "new address");
    return read_account(sql, id, asker.now_ms);
  });
}

Result<std::string> People::create_reset_link(const std::string& id, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<std::string> {
    MUSTER_TRY(const Person person, read_account(sql, id, asker.now_ms));
    if (person.disabled_ms != 0) {
      return fail(Code::kUnsupported, person.name + " is disabled; enable the account first");
    }
    if (person.verified_ms == 0) {
      return fail(Code::kUnsupported, person.name + " is not confirmed; confirm the account first");
    }
    note(sql, asker, "user.reset", person.name);
    return "/reset#token=" +
           insert_link(sql, Purpose::kReset, {person.id, person.email}, asker.now_ms);
  });
}

// ---- Changes.

Result<std::optional<std::string>> People::set_password(const Person& person,
                                                        const std::string& password,
                                                        const std::string& keep,
                                                        const Asker& asker) {
  const std::string word = drawn_word(), hash = digest_of(word);
  return connection_.write([&](soci::session& sql) -> Result<std::optional<std::string>> {
    if (!has_same_password(sql, person, asker.now_ms)) return std::optional<std::string>();
    sql << "UPDATE users SET password = :password WHERE user_id = :id", soci::use(password),
        soci::use(person.id);
    spend_with_password(sql, person.id, asker.now_ms);
    end_sessions(sql, person.id, keep);
    sql << "UPDATE sessions SET token_hash = :hash WHERE token_hash = :keep", soci::use(hash),
        soci::use(keep);
    post_changed(sql, person, person.email, "password", asker);
    note(sql, asker, "password", person.name);
    return std::optional(word);
  });
}

Result<bool> People::ask_email(const Person& person, const std::string& email, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<bool> {
    if (!has_same_password(sql, person, asker.now_ms)) return false;
    const auto holder = read_person(sql, "email_key", key_of(email), asker.now_ms);
    if (is_anothers(holder, person)) {
      // Its word is told to nobody. That he waits for it he sees of himself, as of any address.
      insert_link(sql, Purpose::kEmail, {person.id, email}, asker.now_ms);
      post_known_address(sql, *holder, asker);
    } else {
      post_link(sql, Purpose::kEmail, person, email, asker);
    }
    return true;
  });
}

Status People::set_zone(const Person& person, const std::string& zone) {
  return connection_.write([&](soci::session& sql) -> Status {
    sql << "UPDATE users SET zone = :zone WHERE user_id = :id", soci::use(zone),
        soci::use(person.id);
    return {};
  });
}

Result<People::Changed> People::change(const std::string& id, const Change& change,
                                       const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Result<Changed> {
    const auto person = read_person(sql, "user_id", id, asker.now_ms);
    if (!person) return Changed::kNotFound;
    const bool goes = (change.role && *change.role != PersonRole::kOperator) ||
                      change.is_disabled.value_or(false);
    if (goes && person->role == PersonRole::kOperator && !has_other_operator(sql, id)) {
      return Changed::kOnlyOperator;
    }
    write_change(sql, *person, change, asker.now_ms);
    note(sql, asker, "user.change", person->name, detail_of(change));
    return Changed::kDone;
  });
}

Status People::note_token(const Person& person, const std::string& action, const std::string& token,
                          const std::string& detail, const Asker& asker) {
  return connection_.write([&](soci::session& sql) -> Status {
    if (action == "token.create") post_changed(sql, person, person.email, "token", asker);
    note(sql, asker, action.c_str(), token, detail);
    return {};
  });
}

}  // namespace muster::io
