#pragma once

#include "identity/authority.h"
#include "identity/certificate.h"
#include "identity/token.h"
#include "known_chance.h"

namespace muster::fuzz {

// A pool that is the same in each process, as are the certificates that it issues, in their order:
// else seeds, corpus and findings would all be of another pool, and be refused at the first look.
struct KnownPool {
  static constexpr int64_t kNow = 1'800'000'000;

  static identity::Authority make_authority() {
    make_chance_known();
    return *identity::Authority::make(kNow);
  }

  const identity::Authority authority = make_authority();
  const std::string pem = authority.certificate();
  const identity::Token token{"0123456789abcdef", std::string(16, 's'),
                              *identity::fingerprint(pem)};
};

}  // namespace muster::fuzz
