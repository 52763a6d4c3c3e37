#include "apps/commands/late_server.h"

namespace muster::apps {
namespace {

// What tells one right of access from another. It has no secret.
std::string credential_of(const identity::Access& access) {
  if (access.login) return access.login->certificate;
  const auto token = access.find_token();
  return token ? token->id : "";
}

}  // namespace

Status LateServer::check() {
  const std::scoped_lock lock(mutex_);
  Status connected = connect();
  return connected || connected.error().code == Code::kNotFound ? Status() : connected;
}

Result<pb::PoolStatus> LateServer::status() {
  const std::scoped_lock lock(mutex_);
  MUSTER_TRY_STATUS(connect());
  auto reply = pool_->status(true);
  if (reply || reply.error().code != Code::kPermission || !take_new_token()) return reply;
  return pool_->status(true);
}

std::string LateServer::found_at() const {
  const std::scoped_lock lock(mutex_);
  return found_at_;
}

Result<std::unique_ptr<client::PoolClient>> LateServer::new_client() {
  const std::scoped_lock lock(mutex_);
  MUSTER_TRY_STATUS(connect());
  Status entered = pool_->log_in_now();
  if (!entered && entered.error().code == Code::kPermission && take_new_token())
    entered = pool_->log_in_now();
  MUSTER_TRY_STATUS(entered);
  // A new client would repeat a password that the proxy has refused.
  if (pool_->is_refused_by_proxy()) MUSTER_TRY_STATUS(pool_->brief_status());
  return pool_->clone();
}

Status LateServer::connect() {
  if (pool_) return {};
  MUSTER_TRY(const auto access, address_.access_of_person());
  use(access);
  return {};
}

bool LateServer::take_new_token() {
  const auto access = address_.access_of_person();
  if (!access || credential_of(*access) == credential_) return false;
  use(*access);
  return true;
}

void LateServer::use(const identity::Access& access) {
  found_at_ = access.address;
  credential_ = credential_of(access);
  pool_ = std::make_unique<client::PoolClient>(access);
  pool_->on_news = on_news_;
}

}  // namespace muster::apps
