#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>

#include "base/digest.h"
#include "base/file.h"
#include "base/result.h"
#include "dial/dialer.h"
#include "wire/join.h"

namespace muster::identity {

// What somebody gets at the door.
struct Pass {
  std::string certificate;      // The caller's; PEM.
  std::string authority;        // The pool's; PEM.
  int64_t server_now_ms = 0;    // Unix time, instead of a certificate, after a check_only request.
  uint32_t server_release = 0;  // Likewise.
};

// How long a visit at the door takes at most, with the way there.
constexpr std::chrono::seconds kKnockWait{10};

// Asks the server for a certificate, once it has proven to be that of the pool whose authority has
// this fingerprint. Blocks for kKnockWait at most, and for a fifth of a second when `given_up`
// becomes true. kUnavailable: nobody is there, or he says nothing, or is no muster server, or his
// certificate does not hold by this machine's clock; kPermission: it is another pool's server, or
// it says no, in its own words; and what dial() says.
Result<Pass> knock(dial::Dialer& dialer, const pb::JoinRequest& request, const Digest& fingerprint,
                   const std::atomic<bool>& given_up);

// The same on a connection of dial() to that address.
Result<Pass> knock_on(Descriptor socket, const std::string& address, const pb::JoinRequest& request,
                      const Digest& fingerprint, const dial::Patience& patience);

// Whether the server there, on such a connection, is that of the pool whose authority has this
// fingerprint; nothing is asked of it. Errors as above.
Status check_pool(Descriptor socket, const std::string& address, const Digest& fingerprint,
                  const dial::Patience& patience);

}  // namespace muster::identity
