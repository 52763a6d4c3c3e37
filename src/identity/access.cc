#include "identity/access.h"

#include "base/cause.h"
#include "identity/local_token.h"

namespace muster::identity {

Result<Token> Access::find_token() const {
  if (token) return *token;
  if (local_port == 0) {
    return fail(
        Code::kPermission,
        "the pool at " + address +
            " requires a token; get one from its operator ('muster token create' on the server's "
            "machine) and pass it with 'muster login', --token_file or MUSTER_TOKEN");
  }
  auto found = find_local_token(local_port);
  if (found) return found;
  return fail(
      Code::kUnavailable,
      found.error().code == Code::kNotFound
          ? "no muster server answers at " + address +
                ", or another user started it and you are not logged in; start a pool with "
                "'muster up', check --ip and --port, or pass a token with 'muster login', "
                "--token_file or MUSTER_TOKEN"
          : "cannot use the local token of the server at " + address + ": " + found.error().message,
      found.error().code == Code::kNotFound ? Cause::kNoServer : Cause::kNone);
}

}  // namespace muster::identity
