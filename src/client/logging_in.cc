#include "client/logging_in.h"

#include <ctime>

#include "identity/application.h"
#include "identity/certificate.h"
#include "identity/channels/knock.h"

namespace muster::client {
namespace {

Result<identity::Login> trade(const identity::Token& token, std::string secret_key,
                              dial::Dialer& dialer, const std::atomic<bool>& given_up) {
  MUSTER_TRY(auto request, identity::make_join_request(secret_key, pb::POOL_ROLE_UNSPECIFIED));
  request.set_token(token.word());
  MUSTER_TRY(auto pass, identity::knock(dialer, request, token.authority, given_up));
  return identity::Login{dialer.route().address, std::move(secret_key), std::move(pass.certificate),
                         std::move(pass.authority)};
}

}  // namespace

Result<identity::Login> log_in(const identity::Access& access, dial::Dialer& dialer,
                               const std::atomic<bool>& given_up) {
  MUSTER_TRY(const auto token, access.require_token("researcher", given_up));
  return trade(token, identity::make_login_key(), dialer, given_up);
}

Result<identity::Login> log_in_for_good(const identity::Access& access,
                                        const std::atomic<bool>& given_up) {
  const Path file = identity::login_file();
  MUSTER_TRY(const auto token, access.require_token("researcher", given_up));
  MUSTER_TRY(auto key, identity::keep_login_key(file));
  dial::Dialer dialer(access.route());
  MUSTER_TRY(auto login, trade(token, std::move(key), dialer, given_up));
  MUSTER_TRY_STATUS(identity::write_login(file, login));
  return login;
}

Result<identity::Login> renewed(const identity::Login& login, dial::Dialer& dialer,
                                const std::atomic<bool>& given_up) {
  MUSTER_TRY(const auto certificate, identity::read_certificate(login.certificate));
  const auto now = static_cast<int64_t>(std::time(nullptr));
  if (!identity::is_renewal_due(certificate, now)) return login;
  MUSTER_TRY(const Digest authority, identity::fingerprint(login.authority));
  MUSTER_TRY(auto request,
             identity::make_join_request(login.secret_key, pb::POOL_ROLE_UNSPECIFIED));
  request.set_certificate(login.certificate);
  auto pass = identity::knock(dialer, request, authority, given_up);
  if (!pass && identity::check_time(certificate, now)) return login;
  if (!pass) return fail(pass.error());
  identity::Login next = login;
  next.certificate = std::move(pass->certificate);
  next.authority = std::move(pass->authority);
  return next;
}

Result<identity::Login> renewed_and_kept(const identity::Login& login, dial::Dialer& dialer,
                                         const std::atomic<bool>& given_up,
                                         const std::function<void(const std::string&)>& on_news) {
  MUSTER_TRY(auto next, renewed(login, dialer, given_up));
  if (next.certificate == login.certificate) return next;
  if (const auto kept = identity::write_login(identity::login_file(), next); !kept) {
    on_news("the renewed login cannot be saved (" + kept.error().message +
            "), so each command will renew it again");
  }
  return next;
}

}  // namespace muster::client
