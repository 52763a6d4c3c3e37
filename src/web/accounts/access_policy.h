#pragma once

#include <string_view>

namespace muster::web {

// Who may create an account on the website: anyone, the holder of an invitation, or nobody.
enum class Registration { kOpen, kInvite, kClosed };

constexpr std::string_view to_word(Registration registration) {
  if (registration == Registration::kOpen) return "open";
  return registration == Registration::kInvite ? "invite" : "closed";
}

struct AccessPolicy {
  Registration registration = Registration::kOpen;
  bool requires_sign_in = false;  // Visitors see nothing of the pool until they sign in.
};

}  // namespace muster::web
