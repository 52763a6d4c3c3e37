#include "identity/access.h"

#include <chrono>

#include "dial/patience.h"
#include "identity/local_token.h"

namespace muster::identity {
namespace {

constexpr std::chrono::seconds kLocalProbeTimeout{2};

std::string missing_token_advice(std::string_view role) {
  const bool is_person = role == "researcher";
  return "its operator creates one with " + token_commands(role) +
         (is_person ? "; operators use --role operator. Then pass a token with 'muster login', "
                    : ". Then pass a token with ") +
         "--token_file or MUSTER_TOKEN";
}

}  // namespace

std::string token_commands(std::string_view role) {
  return "'muster token create --role " + std::string(role) +
         "' on the server's machine, preceded by 'kubectl exec deploy/server --' on Kubernetes or "
         "by 'docker-compose exec server' with Compose";
}

Result<Token> Access::find_token() const {
  if (token) return *token;
  if (local_port == 0) return fail(Code::kNotFound, "no token was given");
  auto found = find_local_token(local_port);
  if (found || found.error().code == Code::kNotFound) return found;
  return fail(Code::kUnavailable, "cannot use the local token of the server at " + address + ": " +
                                      found.error().message);
}

Result<Token> Access::require_token(std::string_view role,
                                    const std::atomic<bool>& given_up) const {
  auto found = find_token();
  if (found || found.error().code != Code::kNotFound) return found;
  if (local_port != 0) {
    const auto socket = dial::dial(route(), dial::Patience(kLocalProbeTimeout, given_up));
    if (!socket) return fail(socket.error());
  }
  return fail(local_port == 0 ? Code::kPermission : Code::kUnavailable,
              "the pool at " + address + " requires a token; " + missing_token_advice(role));
}

}  // namespace muster::identity
