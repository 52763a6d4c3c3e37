#pragma once

#include <cstdint>

#include "wire/pb.h"

// What a token still does. `now_ms` is Unix time.
namespace muster::wire {

// Whether a further machine or login can join with it.
inline bool admits_more(const pb::TokenRow& token, int64_t now_ms) {
  return token.revoked_at_ms() == 0 && token.expires_at_ms() > now_ms &&
         (token.uses() == 0 || token.used() < token.uses());
}

// Those who have joined keep their access until the token is revoked, even if it is spent or has
// expired. TokenArchive::list_all() has this in SQL.
inline bool gives_access(const pb::TokenRow& token, int64_t now_ms) {
  return admits_more(token, now_ms) || (token.revoked_at_ms() == 0 && token.used() > 0);
}

}  // namespace muster::wire
