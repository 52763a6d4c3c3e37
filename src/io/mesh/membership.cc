#include "io/mesh/membership.h"

#include <cstdlib>
#include <ctime>
#include <utility>

#include "identity/application.h"
#include "identity/certificate.h"
#include "identity/channels/client_credentials.h"
#include "identity/openssl.h"

namespace muster::io {
namespace {

constexpr size_t kMostFileBytes = 32u << 10;
constexpr std::chrono::hours kForGood{1};
constexpr int64_t kRenewalIntervalSeconds =
    60;  // Between attempts, while the certificate is valid.
constexpr std::string_view kEnd = "-----END CERTIFICATE-----\n";

}  // namespace

Membership::Membership(identity::Access access, const Path& folder, const MachineKeys& keys,
                       pb::PoolRole role, std::string owner)
    : access_(std::move(access)),
      dialer_(access_.route()),
      file_(folder / "membership.pem"),
      keys_(keys),
      role_(role),
      owner_(std::move(owner)) {}

Result<Membership::Credentials> Membership::credentials() {
  const std::scoped_lock lock(mutex_);
  auto obtained = obtain();
  const std::scoped_lock problem_lock(problem_mutex_);
  problem_ = obtained ? "" : obtained.error().message;
  return obtained;
}

std::string Membership::problem() const {
  const std::scoped_lock lock(problem_mutex_);
  return problem_;
}

Result<Membership::Credentials> Membership::obtain() {
  if (access_.insecure) return identity::insecure_client_credentials();
  load();
  leave_another_pool();
  MUSTER_TRY_STATUS(check_pool());
  try_another_token();
  MUSTER_TRY_STATUS(pass_ ? renew_if_due() : join());
  return credentials_;
}

Status Membership::adopt(identity::Pass pass) {
  MUSTER_TRY(const auto key, identity::openssl::machine_key(keys_.secret_key()));
  MUSTER_TRY(certificate_, identity::read_certificate(pass.certificate));
  credentials_ = identity::client_credentials(
      pass.authority, {pass.certificate, identity::openssl::to_pem(key.get())});
  pass_ = std::move(pass);
  return {};
}

// One that cannot be read, or is of another key or role, is as none.
void Membership::load() {
  if (std::exchange(loaded_, true)) return;
  const auto text = read_file(file_, kMostFileBytes);
  const size_t end = text ? text->find(kEnd) : std::string::npos;
  if (end == std::string::npos) return;
  identity::Pass pass{text->substr(0, end + kEnd.size()), text->substr(end + kEnd.size())};
  const auto certificate = identity::read_certificate(pass.certificate);
  const bool is_mine = certificate && certificate->public_key == keys_.public_key() &&
                       certificate->holder.role() == role_ &&
                       identity::check_issuer(pass.certificate, pass.authority);
  if (is_mine) (void)adopt(std::move(pass));
}

// A token that was given says which pool is meant; so does that of a server here, which may have
// begun another pool.
void Membership::leave_another_pool() {
  if (!pass_) return;
  const auto token = access_.find_token();
  const auto authority = identity::fingerprint(pass_->authority);
  if (token && authority && token->authority != *authority) pass_.reset();
}

// To gRPC a server of another pool is one that is none.
Status Membership::check_pool() {
  if (!pass_ || !is_doubted_) return {};
  MUSTER_TRY(const Digest authority, identity::fingerprint(pass_->authority));
  const dial::Patience patience(identity::kKnockWait, given_up_);
  MUSTER_TRY(auto socket, reach(patience));
  const Status checked =
      identity::check_pool(std::move(socket), access_.address, authority, patience);
  is_doubted_ = !checked;
  return unless_stale(unless_brief(checked));
}

// Whoever began a server anew where one was may yet restore its backup.
Status Membership::unless_brief(Status checked) {
  if (checked) foreign_since_.reset();
  if (checked || checked.error().code != Code::kPermission) return checked;
  const auto now = std::chrono::steady_clock::now();
  if (!foreign_since_) foreign_since_ = now;
  if (now - *foreign_since_ < kForGood) checked.error().code = Code::kUnavailable;
  return checked;
}

// What it has may be worth nothing any more; if it is not, it serves on.
void Membership::try_another_token() {
  if (!pass_ || tried_token_) return;
  const bool is_other = access_.token ? access_.token->id != certificate_.holder.token()
                                      : access_.local_port != 0 && !owner_.empty() &&
                                            owner_ != certificate_.holder.owner();
  const Status joined = is_other ? join() : Status();
  tried_token_ = joined || joined.error().code == Code::kPermission;
}

Status Membership::join() {
  const char* role = role_ == pb::POOL_ROLE_COORDINATOR ? "coordinator" : "worker";
  MUSTER_TRY(const identity::Token token, access_.require_token(role, given_up_));
  MUSTER_TRY(auto request, identity::make_join_request(keys_.secret_key(), role_));
  request.set_owner(owner_);
  request.set_token(token.word());
  auto pass = request_pass(request, token.authority);
  if (!pass) return unless_stale(fail(pass.error()));
  MUSTER_TRY_STATUS(write_file_atomically(file_, pass->certificate + pass->authority));
  return adopt(*std::move(pass));
}

// What a server here says no to may have been left by the one before: soon there is another token.
Status Membership::unless_stale(Status answered) const {
  const bool finds_token = !access_.token && access_.local_port != 0;
  const bool is_stale = !answered && finds_token && answered.error().code == Code::kPermission;
  if (is_stale) answered.error().code = Code::kUnavailable;
  return answered;
}

Status Membership::renew_if_due() {
  const int64_t now = std::time(nullptr);
  if (!identity::is_renewal_due(certificate_, now)) return {};
  const bool is_valid = identity::check_time(certificate_, now).has_value();
  if (is_valid && std::abs(now - renewal_tried_at_) < kRenewalIntervalSeconds) return {};
  MUSTER_TRY(const Digest authority, identity::fingerprint(pass_->authority));
  MUSTER_TRY(auto request, identity::make_join_request(keys_.secret_key(), role_));
  request.set_certificate(pass_->certificate);
  auto pass = request_pass(request, authority);
  if (!pass && (!is_valid || dialer_.trouble())) return fail(pass.error());
  renewal_tried_at_ = now;
  if (!pass) {
    on_warning("cannot renew this machine's certificate: " + pass.error().message);
    return {};
  }
  // A full disk must not stop the node. The old file still allows a renewal after a restart.
  (void)write_file_atomically(file_, pass->certificate + pass->authority);
  return adopt(*std::move(pass));
}

Result<identity::Pass> Membership::request_pass(const pb::JoinRequest& request,
                                                const Digest& authority) {
  const dial::Patience patience(identity::kKnockWait, given_up_);
  MUSTER_TRY(auto socket, reach(patience));
  MUSTER_TRY(auto pass,
             identity::knock_on(std::move(socket), access_.address, request, authority, patience));
  MUSTER_TRY(const auto fresh, identity::read_certificate(pass.certificate));
  if (const auto warning = identity::clock_warning(fresh, std::time(nullptr))) on_warning(*warning);
  return pass;
}

// A proxy's no is not the pool's, and proxies change.
Result<Descriptor> Membership::reach(const dial::Patience& patience) {
  auto socket = dialer_.dial(patience);
  if (!socket && socket.error().code == Code::kPermission) {
    socket.error().code = Code::kUnavailable;
  }
  return socket;
}

}  // namespace muster::io
