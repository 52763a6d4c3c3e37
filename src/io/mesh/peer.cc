#include "io/mesh/peer.h"

#include <map>
#include <mutex>

#include "identity/certificate.h"
#include "wire/pool_role.h"
#include "wire/release.h"
#include "wire/role_flag.h"

namespace muster::io {
namespace {

// Every call shows its certificate, and OpenSSL 3 takes about a millisecond to parse one. The
// result depends only on the text; expiry and revocation are checked elsewhere.
Result<Peer> peer_with_certificate(const std::string& pem) {
  constexpr size_t kMaxCachedPeers = 256;
  struct Cache {
    std::mutex mutex;
    std::map<std::string, Peer> peers;
  };
  static auto* const cache = new Cache;  // gRPC's threads may use it while the program exits.
  std::unique_lock lock(cache->mutex);
  if (const auto known = cache->peers.find(pem); known != cache->peers.end()) return known->second;
  lock.unlock();
  const auto certificate = identity::read_certificate(pem);
  if (!certificate) return fail(Code::kPermission, certificate.error().message);
  lock.lock();
  if (cache->peers.size() >= kMaxCachedPeers) cache->peers.clear();
  return cache->peers[pem] = Peer{true, certificate->public_key, certificate->holder};
}

Status check_client_release(const grpc::CallbackServerContext& context) {
  const auto agent = context.client_metadata().find("user-agent");
  if (agent == context.client_metadata().end()) return {};
  const auto release = wire::release_in_user_agent({agent->second.data(), agent->second.size()});
  return release ? wire::check_release(*release, wire::kRelease - 1, wire::kRelease) : Status();
}

}  // namespace

Result<Peer> Peer::of(const grpc::CallbackServerContext& context, bool secure) {
  MUSTER_TRY_STATUS(check_client_release(context));
  if (!secure) {
    Peer anybody;
    anybody.holder.set_role(pb::POOL_ROLE_OPERATOR);
    return anybody;
  }
  const auto authentication = context.auth_context();
  if (!authentication || !authentication->IsPeerAuthenticated()) {
    return fail(Code::kPermission, "this server requires a certificate");
  }
  const auto shown = authentication->FindPropertyValues("x509_pem_cert");
  if (shown.size() != 1)
    return fail(Code::kPermission, "this server requires exactly one certificate");
  return peer_with_certificate(std::string(shown.front().data(), shown.front().size()));
}

Status Peer::check_node(const std::string& hello_key, pb::RoleFlag flag) const {
  if (!is_known) return {};
  if (hello_key != public_key) {
    return fail(Code::kPermission, "the machine's key does not match its certificate");
  }
  if (wire::may_connect(holder.role(), flag)) return {};
  return fail(Code::kPermission,
              "its certificate has the role " + std::string(wire::to_word(holder.role())) +
                  ", but it runs as a " +
                  (flag == pb::ROLE_FLAG_COORDINATOR ? "coordinator" : "worker") +
                  "; join with a token for that role");
}

}  // namespace muster::io
