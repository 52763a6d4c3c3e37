#pragma once

#include "io/database/schema/person_keys.h"
#include "web/accounts/accounts.h"
#include "web/api/api.h"
#include "web/request/body.h"

namespace muster::web {

// What people do with accounts, below /api/v1. What is named in `sources` outlives the routes.
void add_session_route(Routes& routes, const ApiSources& sources);
void add_sign_in_routes(Routes& routes, const ApiSources& sources);
void add_me_routes(Routes& routes, const ApiSources& sources);
void add_token_routes(Routes& routes, const ApiSources& sources);
void add_people_routes(Routes& routes, const ApiSources& sources);
void add_admission_routes(Routes& routes, const ApiSources& sources);
void add_mail_routes(Routes& routes, const ApiSources& sources);
void add_operator_routes(Routes& routes, const ApiSources& sources);

// What a mail program asks for its reader by one POST to /unsubscribe?token=..., beside the API
// (RFC 8058): it comes from no page, and needs no session.
Answer one_click(Accounts& accounts, const Request& request);

constexpr Length kPasswordText{1, Passwords::kMost};
constexpr Length kNewPasswordText{Passwords::kLeast, Passwords::kMost};
constexpr Length kAddressText{3, io::kMostAddressBytes};

// Tries at a password: by what was typed, a name or a mail address, and of a network's address.
constexpr Rate kSignInsByWord{"sign-in by", 5.0 / 60, 5};
constexpr Rate kSignInsOfAddress{"sign-in at", 20.0 / 60, 20};
// Of who has a session already, or the link of a mail: no stranger uses these up.
constexpr Rate kPasswordsOfPerson{"password of", 5.0 / 60, 5};
// Mails to an address, whoever asks for them.
constexpr Rate kMailsTo{"mail to", 3.0 / 3600, 3};

// 422, where the body's field is understood and cannot be taken.
tl::expected<void, Problem> check_field(const char* field, const Status& fits);
// The same of a password that is to be set.
tl::expected<void, Problem> check_new_password(const char* field, const std::string& password);
// 403, naming the field.
tl::unexpected<Problem> wrong_password(const char* field,
                                       const char* why = "The password is incorrect.");
// `wrong`, unless this is his password; 429 after some tries.
tl::expected<void, Problem> check_password(Accounts& accounts, const io::Person& person,
                                           const std::string& password,
                                           const tl::unexpected<Problem>& wrong);

// Of an owner, however his name is spelled in them, for this role: whom they let in is sent away.
Status revoke_tokens(Accounts& accounts, const std::string& owner, pb::PoolRole role);
Status check_token_name(const std::string& name);
// Tells the pool's server. A server that is down reads the account at its next start, so this fails
// only if a token of the user would keep working meanwhile.
Status report_account(Accounts& accounts, const std::string& name, pb::SetAccount::State state);
// With a password go the tokens of its person's programs: who had stolen it may have made some.
// Once the new one holds, since he could make others before. Machines stay. 503: the server did
// not end them.
tl::expected<void, Problem> revoke_with_password(Accounts& accounts, const std::string& owner);

// What the server says of a token is said to a person who can do nothing about the website's
// rights.
tl::unexpected<Problem> server_problem(const Error& error);
// Revokes a token that the server made, and whose word nobody will be told because of this error.
tl::unexpected<Problem> take_back(Accounts& accounts, const MadeToken& made, const Error& why);

Reply empty_reply(int status);

}  // namespace muster::web
