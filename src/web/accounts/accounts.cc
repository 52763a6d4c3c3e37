#include "web/accounts/accounts.h"

#include <sodium.h>

#include <algorithm>

#include "base/lower_case.h"
#include "io/database/accounts/mailer_presence.h"
#include "web/accounts/session_cookie.h"
#include "web/request/body.h"

namespace muster::web {
namespace {

constexpr Rate kApiCalls{"api", 60, 120};
constexpr size_t kMostWord = 200;

bool changes(const Request& request) { return request.method != "GET" && request.method != "HEAD"; }

bool is_same(std::string_view said, const std::string& wanted) {
  return said.size() == wanted.size() &&
         sodium_memcmp(said.data(), wanted.data(), wanted.size()) == 0;
}

// Browsers say in one of these ways whose page a request is of, and no page can say it otherwise.
bool is_of_own_page(const Request& request) {
  const std::string_view site = request.field("sec-fetch-site");
  if (!site.empty()) return site == "same-origin";
  const std::string origin = lower(request.field("origin")), host = lower(request.field("host"));
  return !host.empty() && (origin == "https://" + host || origin == "http://" + host);
}

}  // namespace

Accounts::Accounts(Options options)
    : options_(std::move(options)),
      connection_(options_.database),
      people(connection_),
      invitations(connection_),
      sessions(connection_),
      preferences(connection_),
      audit(connection_),
      token_archive(connection_),
      mails(connection_),
      machines(connection_) {}

bool Accounts::has_mailer() {
  const auto is_running = [&](soci::session& sql) -> Result<bool> {
    return io::is_mailer_running(sql, now_ms());
  };
  return connection_.read(is_running).value_or(true);
}

Status Accounts::note(const Caller& caller, const std::string& action, const std::string& target,
                      const std::string& detail) {
  if (policy().is_local()) return {};
  return audit.note({.id = "",
                     .at_ms = now_ms(),
                     .actor = caller.person.name,
                     .action = action,
                     .target = target,
                     .detail = detail,
                     .address = caller.address});
}

tl::expected<std::optional<Caller>, Problem> Accounts::who(const Request& request) {
  const Client from = client(request);
  if (policy().is_local()) {  // admit() has checked the key, which no other site can know.
    Caller owner{.person = {}, .session = std::nullopt, .address = from.address};
    owner.person.role = io::PersonRole::kOperator;
    return std::optional(std::move(owner));
  }
  if (const auto field = request.field("authorization"); !field.empty()) {
    auto caller = find_by_token(field, from);
    if (!caller) return to_problem(std::move(caller).error());
    return std::optional(std::move(*caller));
  }
  const auto word = session_word(request, from.is_secure);
  if (!word || transport(request) == Transport::kOpenNetwork) return std::optional<Caller>();
  auto found = sessions.find(*word, now_ms());
  if (!found) return problem(found.error());
  if (!*found) return std::optional<Caller>();
  return std::optional(
      Caller{std::move((*found)->person), std::move((*found)->session), from.address});
}

tl::expected<Caller, Problem> Accounts::somebody(const Request& request) {
  auto caller = who(request);
  if (!caller) return to_problem(std::move(caller).error());
  if (!*caller) return problem(ProblemKind::kSignIn, "Sign in to do this.");
  return std::move(**caller);
}

tl::expected<Caller, Problem> Accounts::find_by_token(std::string_view field,
                                                      const Client& client) {
  constexpr std::string_view kBearer = "bearer ";
  const bool is_bearer =
      field.size() <= kMostWord && lower(field.substr(0, kBearer.size())) == kBearer;
  if (!is_bearer) {
    return problem(ProblemKind::kSignIn,
                   "Send the token in the header 'Authorization: Bearer TOKEN'.");
  }
  auto row = token_archive.find_good(field.substr(kBearer.size()), now_ms());
  if (!row) return problem(row.error());
  if (!*row || (*row)->role() != pb::POOL_ROLE_RESEARCHER) {
    return problem(ProblemKind::kSignIn,
                   "This token is not a researcher's token, has expired or was revoked. Create a "
                   "new API token.");
  }
  auto person = people.find_by_name((*row)->owner(), now_ms());
  if (!person) return problem(person.error());
  const bool may_come = *person && (*person)->disabled_ms == 0 && (*person)->verified_ms != 0;
  if (!may_come)
    return problem(ProblemKind::kSignIn,
                   "The owner of this token has no active account on this website.");
  // Where nothing can be written, on a full disk, programs still read.
  (void)token_archive.note_use((*row)->id(), now_ms());
  return Caller{std::move(**person), std::nullopt, client.address};
}

tl::expected<void, Problem> Accounts::check_page(const Request& request) {
  if (!says_json(request)) {
    const auto kind = request.body.empty() ? ProblemKind::kForbidden : ProblemKind::kMediaType;
    return problem(kind, "Send the header 'Content-Type: application/json'.");
  }
  if (is_of_own_page(request)) return {};
  return problem(
      ProblemKind::kForbidden,
      "Cross-site requests are refused. The Sec-Fetch-Site or Origin header names another site.");
}

tl::expected<void, Problem> Accounts::check_right(const Request& request, Right right,
                                                  const Caller& caller) const {
  if (!caller.session) {
    if (right == Right::kSessionOrToken) return {};
    return problem(ProblemKind::kSignIn, "An API token cannot do this. Sign in with a browser.");
  }
  if (changes(request)) {
    if (auto checked = check_page(request); !checked) return checked;
    if (!is_same(request.field("x-muster-csrf"), caller.session->csrf)) {
      return problem(ProblemKind::kForbidden,
                     "The X-Muster-CSRF header does not match this session. Reload the page.");
    }
  }
  const bool is_for_operators = right == Right::kOperatorsSession;
  if (!is_for_operators || caller.person.role == io::PersonRole::kOperator) return {};
  return problem(ProblemKind::kForbidden, "Only operators can do this.");
}

Answer Accounts::answer(const Request& request, Right right, const Then& then) {
  auto caller = somebody(request);
  if (!caller) return to_problem(std::move(caller).error());
  if (auto checked = check_right(request, right, *caller); !checked) {
    return to_problem(std::move(checked).error());
  }
  Answer answer = then(*caller);
  if (answer) make_private(*answer);
  return answer;
}

Answer Accounts::counted(const Request& request, const std::function<Answer()>& then) {
  if (policy().is_local()) return then();
  const std::string address = network_of(client(request).address);
  if (auto spent = spend(kApiCalls, address); !spent) return to_problem(std::move(spent).error());
  Answer answer = then();
  const bool was_free =
      answer ? answer->was_ready : answer.error().kind == ProblemKind::kUnavailable;
  if (was_free) limits_.give_back(kApiCalls, address);
  return answer;
}

tl::expected<std::string, Problem> owner_asked_for(const std::optional<Caller>& caller,
                                                   const std::optional<std::string>& owner) {
  if (!caller) return problem(ProblemKind::kSignIn, "Sign in to do this.");
  if (!owner) return caller->person.name;
  if (caller->person.role == io::PersonRole::kOperator) return *owner;
  return problem(ProblemKind::kForbidden, "Only operators can filter by owner.");
}

void make_private(Reply& reply) {
  auto& fields = reply.fields;
  std::erase_if(fields, [](const auto& field) { return field.first == "Cache-Control"; });
  fields.emplace_back("Cache-Control", "private, no-store");
}

}  // namespace muster::web
