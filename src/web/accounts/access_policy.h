#pragma once

#include <string>
#include <string_view>

namespace muster::web {

// Who may create an account on the website: anyone, the holder of an invitation, or nobody.
enum class Registration { kOpen, kInvite, kClosed };

constexpr std::string_view to_word(Registration registration) {
  if (registration == Registration::kOpen) return "open";
  return registration == Registration::kInvite ? "invite" : "closed";
}

// What the website serves over plain HTTP.
enum class PlainHttp {
  kPublicPages,  // Secrets need TLS, unless they stay on the client's machine.
  kAll,
  kNothing,  // The operator has given it a certificate.
};

struct AccessPolicy {
  Registration registration = Registration::kOpen;
  bool requires_sign_in = false;  // Visitors see nothing of the pool until they sign in.
  // Set by `muster view`, which has neither a pool nor accounts. Every path begins with this key,
  // and its holder owns all runs.
  std::string view_key{};
  PlainHttp plain_http = PlainHttp::kPublicPages;

  [[nodiscard]] bool is_local() const { return !view_key.empty(); }
};

}  // namespace muster::web
