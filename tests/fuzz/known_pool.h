#pragma once

#define OPENSSL_SUPPRESS_DEPRECATED  // What has come in the place of RAND_METHOD is a provider.
#include <openssl/rand.h>

#include <algorithm>

#include "base/rng.h"
#include "identity/authority.h"
#include "identity/certificate.h"
#include "identity/token.h"

namespace muster::fuzz {

// A pool that is the same in each process, as are the certificates that it issues, in their order:
// else seeds, corpus and findings would all be of another pool, and be refused at the first look.
// From the first one on nothing that OpenSSL draws in this process is a secret.
struct KnownPool {
  static constexpr int64_t kNow = 1'800'000'000;

  static identity::Authority make_authority() {
    static RAND_METHOD method{};
    method.status = [] { return 1; };
    method.bytes = [](unsigned char* bytes, int count) {
      static Rng rng(1);
      std::generate_n(bytes, count, [] { return static_cast<unsigned char>(rng.below(256)); });
      return 1;
    };
    RAND_set_rand_method(&method);
    return *identity::Authority::make(kNow);
  }

  const identity::Authority authority = make_authority();
  const std::string pem = authority.certificate();
  const identity::Token token{"0123456789abcdef", std::string(16, 's'),
                              *identity::fingerprint(pem)};
};

}  // namespace muster::fuzz
