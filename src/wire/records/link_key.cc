#include "wire/records/link_key.h"

#include <sodium.h>

#include <algorithm>

#include "base/digest.h"

namespace muster::wire {
namespace {

constexpr size_t kLinkKeyDigits = 32;

std::vector<std::string_view> split_link_keys(std::string_view keys) {
  std::vector<std::string_view> each;
  while (!keys.empty()) {
    const size_t end = std::min(keys.find(','), keys.size());
    each.push_back(keys.substr(0, end));
    keys.remove_prefix(std::min(end + 1, keys.size()));
  }
  return each;
}

bool is_same_link_key(std::string_view given, std::string_view wanted) {
  return !wanted.empty() && given.size() == wanted.size() &&
         sodium_memcmp(given.data(), wanted.data(), wanted.size()) == 0;
}

}  // namespace

std::string link_key(std::string_view link_secret, std::string_view job) {
  if (link_secret.empty()) return "";
  Hasher hasher;
  hasher.add_field(link_secret);
  hasher.add_field(job);
  return hasher.finish_sha256().hex().substr(0, kLinkKeyDigits);
}

bool has_link_key(std::string_view keys, std::string_view link_secret, std::string_view job) {
  const std::string wanted = link_key(link_secret, job);
  return std::ranges::any_of(split_link_keys(keys),
                             [&](std::string_view key) { return is_same_link_key(key, wanted); });
}

std::string token_link_key(std::string_view link_secret, std::string_view job, uint32_t run,
                           std::string_view token) {
  if (link_secret.empty() || token.empty()) return "";
  const std::string subject =
      std::string(job) + "." + std::to_string(run) + " " + std::string(token);
  return std::string(token) + link_key(link_secret, subject);
}

std::vector<std::string> tokens_of_link_keys(std::string_view keys, std::string_view link_secret,
                                             std::string_view job, uint32_t run) {
  std::vector<std::string> tokens;
  for (const std::string_view key : split_link_keys(keys)) {
    if (key.size() <= kLinkKeyDigits) continue;
    const std::string_view token = key.substr(0, key.size() - kLinkKeyDigits);
    if (is_same_link_key(key, token_link_key(link_secret, job, run, token)) &&
        std::ranges::count(tokens, token) == 0)
      tokens.emplace_back(token);
  }
  return tokens;
}

}  // namespace muster::wire
