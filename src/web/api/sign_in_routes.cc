#include <algorithm>

#include "web/accounts/account_json.h"
#include "web/accounts/session_cookie.h"
#include "web/api/account_routes.h"
#include "web/http/json_reply.h"
#include "web/request/parameters.h"

namespace muster::web {
namespace {

constexpr Rate kNewAccounts{"register at", 5.0 / 3600, 5};
constexpr Rate kLinks{"link at", 20.0 / 60, 20};
constexpr Rate kNames{"name at", 5, 60};
constexpr Length kNameText{1, io::kMostNameBytes}, kLoginText{1, io::kMostAddressBytes},
    kLinkText{16, 128};

io::Asker stranger(const Accounts& accounts, const Request& request) {
  return {"", accounts.client(request).address, accounts.now_ms()};
}

Reply private_json(const Json& json) {
  Reply reply = json_reply(json);
  make_private(reply);
  return reply;
}

// Who is signed in: 200 for nobody, too.
Answer tell_session(const ApiSources& sources, const Request& request) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto caller, sources.accounts.who(request));
  const AccessPolicy& policy = sources.accounts.policy();
  Json json = session_json(caller);
  json["site"] = {{"registration", to_word(policy.registration)},
                  {"requires_sign_in", policy.requires_sign_in},
                  {"has_mailer", sources.accounts.has_mailer()}};
  return private_json(json);
}

// ---- Making an account.

// Of those that have answered nothing yet, too, which the database does not know.
bool has_machine(const ApiSources& sources, const std::string& name) {
  const auto now = sources.now();
  const std::string key = io::key_of(name);
  return now && std::any_of(now->machines.begin(), now->machines.end(), [&](const auto& entry) {
           return io::key_of(entry.second.machine.owner()) == key;
         });
}

Answer tell_name(const ApiSources& sources, const Request& request, const Captured& captured) {
  Accounts& accounts = sources.accounts;
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER_DONE(accounts.spend(kNames, network_of(accounts.client(request).address)));
  const std::string& name = captured.at("name");
  std::string why;
  if (const Status fits = io::check_name(name); !fits) {
    why = fits.error().message;
  } else {
    MUSTER_ANSWER(why, accounts.people.why_not(name, accounts.now_ms()));
    if (why.empty() && has_machine(sources, name)) why = io::People::kOwnsSomething;
  }
  return private_json({{"free", why.empty()}, {"reason", why}});
}

Answer taken() {
  constexpr const char* kWhy = "This name is taken. Choose another.";
  return to_problem(
      Problem{.kind = ProblemKind::kConflict, .detail = kWhy, .errors = {{"/name", kWhy}}});
}

// Of who has this name, has yet to confirm, and knows his password it is the hash that he has: by
// that he is known again, with another address.
tl::expected<std::string, Problem> hash_for(Accounts& accounts, const std::string& name,
                                            const std::string& password) {
  MUSTER_ANSWER(const auto holder, accounts.people.find_by_name(name, accounts.now_ms()));
  if (holder && holder->verified_ms == 0) {
    MUSTER_ANSWER(const bool fits, accounts.passwords.fits(holder->password, password));
    if (fits) return holder->password;
  }
  MUSTER_ANSWER(std::string hash, accounts.passwords.hash(password));
  return hash;
}

tl::unexpected<Problem> registration_refused(Registration registration) {
  return problem(
      ProblemKind::kForbidden,
      registration == Registration::kInvite
          ? "This pool accepts new users only by invitation. Ask an operator to invite you."
          : "Registration is closed. Ask an operator to create an account for you.");
}

// The password is hashed whoever the address belongs to: that takes as long.
Answer register_person(const ApiSources& sources, const Request& request) {
  Accounts& accounts = sources.accounts;
  MUSTER_ANSWER_DONE(Accounts::check_page(request));
  const Registration registration = accounts.policy().registration;
  if (registration != Registration::kOpen) return registration_refused(registration);
  MUSTER_ANSWER(Body body, Body::read(request, {"name", "email", "password"}));
  io::People::Newcomer newcomer{.name = body.text("name", kNameText),
                                .email = body.text("email", kAddressText)};
  const std::string password = body.text("password", kNewPasswordText);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_field("name", io::check_name(newcomer.name)));
  MUSTER_ANSWER_DONE(check_field("email", io::check_address(newcomer.email)));
  MUSTER_ANSWER_DONE(check_new_password("password", password));
  const io::Asker asker = stranger(accounts, request);
  MUSTER_ANSWER_DONE(accounts.spend(kNewAccounts, network_of(asker.address)));
  if (has_machine(sources, newcomer.name)) return taken();
  MUSTER_ANSWER_DONE(accounts.spend(kMailsTo, io::key_of(newcomer.email)));
  MUSTER_ANSWER(newcomer.password, hash_for(accounts, newcomer.name, password));
  MUSTER_ANSWER(const auto came, accounts.people.register_person(newcomer, asker));
  if (came == io::People::Came::kNameTaken) return taken();
  if (!accounts.has_mailer()) {
    accounts.log("'" + newcomer.name +
                 "' has registered and awaits confirmation, because no mailer runs; use 'muster "
                 "user confirm' or the page /operator/users");
  }
  return empty_reply(202);
}

// ---- Signing in and out.

tl::expected<void, Problem> check_enabled(const io::Person& person) {
  if (person.disabled_ms == 0) return {};
  return problem(ProblemKind::kForbidden, "This account is disabled. Contact the pool's operator.");
}

// Of somebody whose password was checked; `wrong`: what is said if he has another by now.
Answer begin_session(Accounts& accounts, const Request& request, const io::Person& person,
                     const tl::unexpected<Problem>& wrong) {
  const Client client = accounts.client(request);
  MUSTER_ANSWER(auto begun,
                accounts.sessions.begin(person, agent_in_words(request.field("user-agent")),
                                        {person.name, client.address, accounts.now_ms()}));
  if (!begun) return wrong;
  // The one that this browser had ends: it never goes on as somebody else's.
  if (const auto before = session_word(request, client.is_secure)) {
    MUSTER_ANSWER_DONE(accounts.sessions.end_word(*before));
  }
  Reply reply = private_json(
      session_json(Caller{std::move(begun->person), std::move(begun->session), client.address}));
  reply.fields.emplace_back("Set-Cookie", session_cookie(begun->word, client.is_secure));
  return reply;
}

bool is_by_address(const std::string& login) { return login.find('@') != std::string::npos; }

// One sentence, after one hash, whether there is nobody of this name or the password is another.
// With an address it is the same, too, if somebody has yet to confirm that it is his: he may have
// registered to find out whether it has an account.
tl::unexpected<Problem> no_fit(const std::string& login) {
  return problem(
      ProblemKind::kSignIn,
      is_by_address(login)
          ? "The email address or password is incorrect, or the address has not been confirmed yet."
          : "The name or password is incorrect.");
}

Answer find_person(Accounts& accounts, const Request& request, const std::string& login,
                   const std::string& password, io::Person& person) {
  const std::string address = network_of(accounts.client(request).address);
  MUSTER_ANSWER_DONE(accounts.spend(kSignInsOfAddress, address));
  // Of each word alone: counted by person, tries at an address would tell by a name whose it is,
  // and whoever knows a name could keep its person out by his address, too.
  MUSTER_ANSWER_DONE(accounts.spend(kSignInsByWord, io::key_of(login)));
  MUSTER_ANSWER(auto found, accounts.people.find_by_login(login, accounts.now_ms()));
  MUSTER_ANSWER(const bool fits, accounts.passwords.fits(found ? found->password : "", password));
  if (!fits || (is_by_address(login) && found->verified_ms == 0)) return no_fit(login);
  person = std::move(*found);
  MUSTER_ANSWER_DONE(check_enabled(person));
  if (person.verified_ms != 0) return Reply{};
  if (!accounts.has_mailer()) {
    return problem(ProblemKind::kForbidden,
                   "Your account is not confirmed yet. Email is not set up for this pool, so ask "
                   "an operator to confirm it.");
  }
  return problem(ProblemKind::kForbidden,
                 "Your email address is not confirmed yet. Use the link in the confirmation email, "
                 "or register again to get a new link.");
}

Answer sign_in(const ApiSources& sources, const Request& request) {
  Accounts& accounts = sources.accounts;
  MUSTER_ANSWER_DONE(Accounts::check_page(request));
  MUSTER_ANSWER(Body body, Body::read(request, {"login", "password"}));
  const std::string login = body.text("login", kLoginText),
                    password = body.text("password", kPasswordText);
  MUSTER_ANSWER_CHECK(body);
  io::Person person;
  MUSTER_ANSWER_DONE(find_person(accounts, request, login, password, person));
  return begin_session(accounts, request, person, no_fit(login));
}

Answer sign_out(const ApiSources& sources, const Request& request) {
  Accounts& accounts = sources.accounts;
  return accounts.answer(request, Right::kSession, [&](const Caller& caller) -> Answer {
    MUSTER_ANSWER_DONE(accounts.sessions.end(caller.person.id, caller.session->id));
    Reply reply = empty_reply(204);
    const bool is_secure = accounts.client(request).is_secure;
    reply.fields.emplace_back("Set-Cookie", session_cookie("", is_secure));
    return reply;
  });
}

// ---- Confirming an address.

Answer gone(const char* lifetime) {
  return problem(ProblemKind::kGone,
                 std::string("This link has already been used or is older than ") + lifetime +
                     ". Request a new one.");
}

// A stranger may have registered with her address: without this she would confirm an account that
// has his password.
tl::unexpected<Problem> another_password() {
  return wrong_password("password",
                        "The password does not match this account. If you did not create the "
                        "account, register again.");
}

Answer verify(const ApiSources& sources, const Request& request) {
  Accounts& accounts = sources.accounts;
  MUSTER_ANSWER_DONE(Accounts::check_page(request));
  MUSTER_ANSWER(Body body, Body::read(request, {"token", "password"}));
  const std::string word = body.text("token", kLinkText),
                    password = body.text("password", kPasswordText);
  MUSTER_ANSWER_CHECK(body);
  const io::Asker asker = stranger(accounts, request);
  MUSTER_ANSWER_DONE(accounts.spend(kLinks, network_of(asker.address)));
  MUSTER_ANSWER(const auto person, accounts.people.find_by_verify_link(word, asker.now_ms));
  if (!person) return gone("24 hours");
  MUSTER_ANSWER_DONE(check_password(accounts, *person, password, another_password()));
  MUSTER_ANSWER_DONE(check_enabled(*person));
  MUSTER_ANSWER(const auto used, accounts.people.use_verify_link(word, *person, asker));
  if (used == io::People::Link::kNotGood) return gone("24 hours");
  if (used == io::People::Link::kOtherPassword) return another_password();
  if (used == io::People::Link::kAddressTaken) {
    return problem(ProblemKind::kConflict, "Another account now uses this email address.");
  }
  // The link opens another tab: in the one that asked for it he goes on with the session it has.
  MUSTER_ANSWER(const auto caller, accounts.who(request));
  const bool is_in = caller && caller->session && caller->person.id == person->id;
  if (is_in) return private_json(session_json(caller));
  return begin_session(accounts, request, *person, another_password());
}

// ---- Accepting an invitation.

Answer invitation_gone() {
  return problem(ProblemKind::kGone,
                 "This invitation has been used, was revoked or is older than 7 days. Ask an "
                 "operator for a new one.");
}

Answer accept_invitation(const ApiSources& sources, const Request& request) {
  Accounts& accounts = sources.accounts;
  MUSTER_ANSWER_DONE(Accounts::check_page(request));
  const Registration registration = accounts.policy().registration;
  if (registration == Registration::kClosed) return registration_refused(registration);
  MUSTER_ANSWER(Body body, Body::read(request, {"token", "name", "password"}));
  const std::string token = body.text("token", kLinkText), name = body.text("name", kNameText),
                    password = body.text("password", kNewPasswordText);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_field("name", io::check_name(name)));
  MUSTER_ANSWER_DONE(check_new_password("password", password));
  const io::Asker asker = stranger(accounts, request);
  MUSTER_ANSWER_DONE(accounts.spend(kLinks, network_of(asker.address)));
  // The token is checked first, because hashing the password costs more.
  MUSTER_ANSWER(const auto invitation, accounts.invitations.find(token, asker.now_ms));
  if (!invitation) return invitation_gone();
  if (has_machine(sources, name)) return taken();
  MUSTER_ANSWER(const std::string hash, accounts.passwords.hash(password));
  MUSTER_ANSWER(const auto came, accounts.people.accept_invitation(
                                     token, {.name = name, .email = "", .password = hash}, asker));
  if (!came) return invitation_gone();
  if (*came == io::People::Came::kNameTaken) return taken();
  if (*came == io::People::Came::kAddressTaken) {
    return problem(ProblemKind::kConflict,
                   "The invited email address already has an account. Sign in instead.");
  }
  MUSTER_ANSWER(const auto person, accounts.people.find_by_name(name, asker.now_ms));
  if (!person) return no_fit(name);
  return begin_session(accounts, request, *person, no_fit(name));
}

// ---- A password that was forgotten.

Answer forgot(const ApiSources& sources, const Request& request) {
  Accounts& accounts = sources.accounts;
  MUSTER_ANSWER_DONE(Accounts::check_page(request));
  MUSTER_ANSWER(Body body, Body::read(request, {"email"}));
  const std::string email = body.text("email", kAddressText);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_field("email", io::check_address(email)));
  const io::Asker asker = stranger(accounts, request);
  MUSTER_ANSWER_DONE(accounts.spend(kLinks, network_of(asker.address)));
  MUSTER_ANSWER_DONE(accounts.spend(kMailsTo, io::key_of(email)));
  MUSTER_ANSWER_DONE(accounts.people.ask_reset(email, asker));
  return empty_reply(202);
}

// Whether the link is good is asked first: a hash costs more than that.
Answer reset(const ApiSources& sources, const Request& request) {
  Accounts& accounts = sources.accounts;
  MUSTER_ANSWER_DONE(Accounts::check_page(request));
  MUSTER_ANSWER(Body body, Body::read(request, {"token", "password"}));
  const std::string word = body.text("token", kLinkText),
                    password = body.text("password", kNewPasswordText);
  MUSTER_ANSWER_CHECK(body);
  MUSTER_ANSWER_DONE(check_new_password("password", password));
  const io::Asker asker = stranger(accounts, request);
  MUSTER_ANSWER_DONE(accounts.spend(kLinks, network_of(asker.address)));
  MUSTER_ANSWER(const auto person, accounts.people.find_by_reset_link(word, asker.now_ms));
  if (!person) return gone("1 hour");
  MUSTER_ANSWER(const auto hash, accounts.passwords.hash(password));
  MUSTER_ANSWER(const auto used, accounts.people.use_reset_link(word, hash, asker));
  if (used != io::People::Link::kDone) return gone("1 hour");
  MUSTER_ANSWER_DONE(revoke_with_password(accounts, person->name));
  Reply reply = empty_reply(204);
  const bool is_secure = accounts.client(request).is_secure;
  reply.fields.emplace_back("Set-Cookie", session_cookie("", is_secure));
  return reply;
}

}  // namespace

tl::expected<void, Problem> check_field(const char* field, const Status& fits) {
  if (fits) return {};
  return to_problem(Problem{.kind = ProblemKind::kUnprocessable,
                            .detail = fits.error().message,
                            .errors = {{std::string("/") + field, fits.error().message}}});
}

tl::expected<void, Problem> check_new_password(const char* field, const std::string& password) {
  return check_field(field, Passwords::check(password));
}

tl::unexpected<Problem> wrong_password(const char* field, const char* why) {
  return to_problem(Problem{
      .kind = ProblemKind::kForbidden, .detail = why, .errors = {{std::string("/") + field, why}}});
}

tl::expected<void, Problem> check_password(Accounts& accounts, const io::Person& person,
                                           const std::string& password,
                                           const tl::unexpected<Problem>& wrong) {
  if (auto spent = accounts.spend(kPasswordsOfPerson, person.id); !spent) return spent;
  const auto fits = accounts.passwords.fits(person.password, password);
  if (!fits) return problem(fits.error());
  if (*fits) return {};
  return wrong;
}

Reply empty_reply(int status) {
  Reply reply{.status = status};
  make_private(reply);
  return reply;
}

void add_session_route(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/session", [=](const Request& request, const Captured&) {
    return tell_session(sources, request);
  });
}

void add_sign_in_routes(Routes& routes, const ApiSources& sources) {
  using Simple = Answer (*)(const ApiSources&, const Request&);
  const auto add = [&](const char* method, const char* path, Simple answer) {
    routes.add(method, path,
               [=](const Request& request, const Captured&) { return answer(sources, request); });
  };
  add("POST", "/auth/register", register_person);
  add("POST", "/auth/accept-invitation", accept_invitation);
  add("POST", "/auth/verify", verify);
  add("POST", "/auth/sign-in", sign_in);
  add("POST", "/auth/forgot", forgot);
  add("POST", "/auth/reset", reset);
  routes.add_bare("POST", "/auth/sign-out", [=](const Request& request, const Captured&) {
    return sign_out(sources, request);
  });
  routes.add("GET", "/auth/names/{name}", [=](const Request& request, const Captured& captured) {
    return tell_name(sources, request, captured);
  });
}

}  // namespace muster::web
