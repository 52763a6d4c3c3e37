#pragma once

#include <openssl/rand.h>

#include <algorithm>

#include "base/rng.h"

namespace muster::fuzz {

// From here on OpenSSL draws the same bytes in each process, and none of them is a secret.
inline void make_chance_known() {
  static RAND_METHOD method{};
  method.status = [] { return 1; };
  method.bytes = [](unsigned char* bytes, int count) {
    static Rng rng(1);
    std::generate_n(bytes, count, [] { return static_cast<unsigned char>(rng.below(256)); });
    return 1;
  };
  // What has come in its place is a whole provider.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  RAND_set_rand_method(&method);
#pragma GCC diagnostic pop
}

}  // namespace muster::fuzz
