#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/database/accounts/person.h"
#include "io/database/schema/shared_connection.h"

namespace muster::io {

// The accounts of a pool's people, beside the server. Each call is a transaction, with the mail
// and the line of the audit log that belong to it. Names and addresses are compared by key_of(),
// and were checked (person_keys.h). Of the word in a mail's link only the digest is kept. Errors
// are SharedConnection's; what may happen is a value.
//
// What needs somebody's password takes him as he was read when it was checked. If he has another by
// now, nothing is done: false, none, or kOtherPassword.
class People {
 public:
  // How long a link is good, counted anew when its mail goes out.
  static constexpr int64_t kResetMs = 3'600'000, kVerifyMs = 24 * kResetMs;
  static constexpr size_t kMostLinks = 5;  // That are good at once, of a person and purpose.

  // The connection outlives the object.
  explicit People(SharedConnection& connection) : connection_(connection) {}

  // ---- Who there is. Deleted ones are not.

  Result<std::optional<Person>> find(const std::string& id, int64_t now_ms);
  // By his name, or by his address: the one with an '@'.
  Result<std::optional<Person>> find_by_login(const std::string& login, int64_t now_ms);
  Result<std::optional<Person>> find_by_name(const std::string& name, int64_t now_ms);
  // He, and nobody else, may operate the pool.
  Result<bool> is_only_operator(const Person& person);
  // Empty: the name may be taken. Otherwise why not: somebody has it, or somebody without an
  // account owns machines, tokens or jobs under it, whose they would become. A machine that has
  // answered nothing yet only the pool's server knows. Who owns something is read anew once in
  // kOwnersForMs, since anybody may ask this; register_person() looks itself.
  Result<std::string> why_not(const std::string& name, int64_t now_ms);
  static constexpr int64_t kOwnersForMs = 60'000;
  static constexpr const char* kOwnsSomething =
      "Machines, tokens or jobs in this pool already use this name. If they are yours, ask an "
      "operator for an account.";

  // Of these names, by key_of(), those of somebody with an account.
  Result<std::set<std::string>> with_account(const std::set<std::string>& keys);

  struct Listed {
    Person person;
    int64_t seen_ms = 0;  // 0: he never signed in.
    int64_t runs = 0;
  };
  Result<std::optional<Listed>> find_listed(const std::string& id, int64_t now_ms);
  // In order of their keys, behind `after`; with `text` in the name or the address. A disabled
  // account does not count as unconfirmed.
  Result<std::vector<Listed>> list(const std::string& text, const std::string& after, size_t most,
                                   int64_t now_ms = 0, bool only_unconfirmed = false);

  // ---- Coming and going.

  struct Newcomer {
    std::string name, email, password;  // The last as in Person.
    PersonRole role = PersonRole::kResearcher;
  };
  enum class Came { kNew, kNameTaken, kAddressTaken };
  // He is sent a link that shows that the address is his. Who did not use it in time makes room.
  // So does at once who has the very same hash: it is he, and he had mistyped his address.
  // kAddressTaken: it belongs to somebody, who is told so by mail. The newcomer is kept just as if
  // there was a link, and there is none: else names would tell which addresses have an account.
  // Of two who register with one address at the same instant the second hears this, too, and is not
  // kept.
  Result<Came> register_person(const Newcomer& newcomer, const Asker& asker);
  // As the command line does: at once, and without a mail. It may give somebody the name under
  // which he owned things before.
  Result<Came> create(const Newcomer& newcomer, const Asker& asker);
  // Creates a confirmed account with the invitation's address and role, and deletes the invitation.
  // None: the token is unknown, used, revoked or expired. Otherwise only kNew uses it up.
  Result<std::optional<Came>> accept_invitation(const std::string& token, Newcomer newcomer,
                                                const Asker& asker);
  enum class Gone { kDone, kOnlyOperator, kOtherPassword };
  // Signs him out everywhere. His jobs and results stay. Needs his password.
  Result<Gone> remove(const Person& person, const Asker& asker);

  // ---- Links of mails.

  // kNotGood: unknown, used, or too old.
  enum class Link { kDone, kNotGood, kAddressTaken, kOtherPassword };
  // Whose link of register_person() or ask_email() it is; none: it is not good.
  Result<std::optional<Person>> find_by_verify_link(const std::string& word, int64_t now_ms);
  // Needs his password: whoever reads the mail may not be who has registered.
  Result<Link> use_verify_link(const std::string& word, const Person& person, const Asker& asker);
  // Nobody has this address: no mail is sent, and it takes as long.
  Status ask_reset(const std::string& email, const Asker& asker);
  // Whose password it may set; none: it is not good.
  Result<std::optional<Person>> find_by_reset_link(const std::string& word, int64_t now_ms);
  // Signs him out everywhere, and ends all his links but those that verify; that the mail was read
  // shows that the address is his.
  Result<Link> use_reset_link(const std::string& word, const std::string& password,
                              const Asker& asker);

  // ---- What an operator does in place of an email.

  // Confirms a new account, or else the new address that the user has asked for. Returns the
  // changed account. kUnsupported: nothing awaits confirmation, or another account has the address.
  // kNotFound: no account has this id.
  Result<Person> confirm(const std::string& id, const Asker& asker);
  // The path of a link that sets a new password, valid for kResetMs. kUnsupported: the account is
  // disabled or not confirmed. kNotFound: no account has this id.
  Result<std::string> create_reset_link(const std::string& id, const Asker& asker);

  // ---- Changes.

  // Ends his sessions, and his links as use_reset_link() does. The session with this digest goes on
  // under another word, which is returned: who has a copy of its cookie is out, too. Needs his
  // password.
  Result<std::optional<std::string>> set_password(const Person& person, const std::string& password,
                                                  const std::string& keep, const Asker& asker);
  // His address is the new one once the link in a mail to it is used. Who registered with it, and
  // has not confirmed it by then, makes room. Somebody's already: he is told so by mail, and no
  // link is sent; whoever asks sees no difference. Needs his password.
  Result<bool> ask_email(const Person& person, const std::string& email, const Asker& asker);
  Status set_zone(const Person& person, const std::string& zone);
  struct Change {
    std::optional<PersonRole> role;
    std::optional<bool> is_disabled;  // Signed out everywhere, and not let in.
  };
  enum class Changed { kDone, kNotFound, kOnlyOperator };
  Result<Changed> change(const std::string& id, const Change& change, const Asker& asker);
  // That a token was made, for him and the audit log.
  Status note_token(const Person& person, const std::string& action, const std::string& token,
                    const std::string& detail, const Asker& asker);

 private:
  Result<bool> owns_something(const std::string& key, int64_t now_ms);

  SharedConnection& connection_;
  std::mutex mutex_;              // Guards what follows.
  std::set<std::string> owners_;  // By their keys.
  int64_t owners_read_ms_ = -kOwnersForMs;
};

}  // namespace muster::io
