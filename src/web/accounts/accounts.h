#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "io/database/accounts/audit_log.h"
#include "io/database/accounts/invitations.h"
#include "io/database/accounts/mail_archive.h"
#include "io/database/accounts/people.h"
#include "io/database/accounts/preferences.h"
#include "io/database/accounts/sessions.h"
#include "io/database/machines/machine_archive.h"
#include "io/database/machines/token_archive.h"
#include "io/database/schema/shared_connection.h"
#include "web/accounts/access_policy.h"
#include "web/accounts/passwords.h"
#include "web/accounts/pool_acts.h"
#include "web/accounts/rate_limits.h"
#include "web/accounts/transport.h"
#include "web/http/client.h"
#include "web/http/request.h"
#include "web/request/problem.h"

namespace muster::web {

// Somebody who asks, and by what right.
struct Caller {
  io::Person person;
  std::optional<io::Sessions::Session> session;  // None: a token.
  std::string address;
  std::string link_keys{};  // Unchecked. See with_link_keys() in api/find_run.h.
};

// Who may ask something of his own. A browser comes with a session, a program with a token of the
// pool; what a program must not do (change a password, make tokens) is for sessions alone.
enum class Right { kSession, kSessionOrToken, kOperatorsSession };

// Who people are: what they ask of the database, and who of those that ask is whom. Its parts may
// be used on several threads; the database is asked on one connection, behind the readers' own.
class Accounts {
 public:
  struct Options {
    io::DatabaseAddress database;
    PoolActs acts;
    std::vector<std::string> trusted_proxies;  // As client_of() reads them.
    std::function<int64_t()> now_ms;           // Unix time.
    AccessPolicy policy;
    std::function<void(const std::string&)> on_news = [](const std::string&) {};  // For the log.
  };
  explicit Accounts(Options options);
  Accounts(const Accounts&) = delete;
  Accounts& operator=(const Accounts&) = delete;

  // Who asks; nobody: none. 401: the token is good for nothing (any more).
  tl::expected<std::optional<Caller>, Problem> who(const Request& request);

  // The same; 401 for nobody, too.
  tl::expected<Caller, Problem> somebody(const Request& request);

  // Answers what `then` does, if whoever asks has this right: 401 for nobody, 403 for somebody
  // without it, or whose request that changes something may be another site's. The answer is for
  // him alone.
  using Then = std::function<Answer(const Caller& caller)>;
  Answer answer(const Request& request, Right right, const Then& then);

  // What `then` answers, unless this address has asked too often (429). What was ready for
  // everybody costs it nothing, and neither does being told to come again.
  Answer counted(const Request& request, const std::function<Answer()>& then);

  // 415, 403: a request that changes something, of whoever is not signed in, has to be JSON from a
  // page of this website, too. One without a body says so as well: no form can.
  static tl::expected<void, Problem> check_page(const Request& request);
  // 429 when he has asked too often.
  tl::expected<void, Problem> spend(const Rate& rate, const std::string& whom) {
    return limits_.spend(rate, whom, now_ms());
  }

  [[nodiscard]] Client client(const Request& request) const {
    return client_of(request, options_.trusted_proxies);
  }
  [[nodiscard]] Transport transport(const Request& request) const {
    return transport_of(request, policy(), options_.trusted_proxies);
  }
  [[nodiscard]] int64_t now_ms() const { return options_.now_ms(); }
  [[nodiscard]] io::Asker asker(const Caller& caller) const {
    return {caller.person.name, caller.address, now_ms()};
  }
  // A line of the audit log, of what the pool's server did for him.
  Status note(const Caller& caller, const std::string& action, const std::string& target,
              const std::string& detail = "");
  void log(const std::string& news) const { options_.on_news(news); }
  [[nodiscard]] const PoolActs& acts() const { return options_.acts; }
  [[nodiscard]] const AccessPolicy& policy() const { return options_.policy; }
  // Whether a mailer is running. True while the database is unavailable.
  [[nodiscard]] bool has_mailer();

 private:
  tl::expected<Caller, Problem> find_by_token(std::string_view field, const Client& client);
  tl::expected<void, Problem> check_right(const Request& request, Right right,
                                          const Caller& caller) const;

  const Options options_;
  io::SharedConnection connection_;
  RateLimits limits_;

 public:
  io::People people;
  io::Invitations invitations;
  io::Sessions sessions;
  io::Preferences preferences;
  io::AuditLog audit;
  io::TokenArchive token_archive;
  io::MailArchive mails;
  io::MachineArchive machines;
  Passwords passwords;
};

// Whose machines or jobs whoever asks wants, and may see. Without a name: his own. 401 for nobody,
// 403 for who gives a name and is no operator.
tl::expected<std::string, Problem> owner_asked_for(const std::optional<Caller>& caller,
                                                   const std::optional<std::string>& owner);

// What a reply says that is for one person alone.
void make_private(Reply& reply);

}  // namespace muster::web
