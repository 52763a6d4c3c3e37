#include "wire/records/link_key.h"

#include <sodium.h>

#include <algorithm>

#include "base/digest.h"

namespace muster::wire {

std::string link_key(std::string_view link_secret, std::string_view job) {
  constexpr size_t kKeyDigits = 32;
  if (link_secret.empty()) return "";
  Hasher hasher;
  hasher.add_field(link_secret);
  hasher.add_field(job);
  return hasher.finish_sha256().hex().substr(0, kKeyDigits);
}

bool has_link_key(std::string_view keys, std::string_view link_secret, std::string_view job) {
  const std::string wanted = link_key(link_secret, job);
  while (!wanted.empty() && !keys.empty()) {
    const size_t end = std::min(keys.find(','), keys.size());
    if (end == wanted.size() && sodium_memcmp(keys.data(), wanted.data(), end) == 0) return true;
    keys.remove_prefix(std::min(end + 1, keys.size()));
  }
  return false;
}

}  // namespace muster::wire
