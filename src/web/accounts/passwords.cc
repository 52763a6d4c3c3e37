#include "web/accounts/passwords.h"

#include <sodium.h>

#include "base/check.h"
#include "eval/text.h"
#include "io/database/schema/person_keys.h"

namespace muster::web {
namespace {

constexpr unsigned long long kPasses = 2;

Result<std::string> new_hash(const std::string& composed) {
  char out[crypto_pwhash_STRBYTES];
  if (crypto_pwhash_str_alg(out, composed.data(), composed.size(), kPasses, Passwords::kBytes,
                            crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return fail(Code::kTryLater,
                "The server does not have enough memory to hash the password. Try again.");
  }
  return std::string(out);
}

}  // namespace

// One of those who compute.
class Passwords::Turn {
 public:
  explicit Turn(Passwords& passwords) : passwords_(passwords) {
    std::unique_lock lock(passwords_.mutex_);
    if (passwords_.computing_ >= kAtOnce) {
      if (passwords_.waiting_ >= kMostWaiting) return;
      ++passwords_.waiting_;
      passwords_.freed_.wait(lock, [&] { return passwords_.computing_ < kAtOnce; });
      --passwords_.waiting_;
    }
    ++passwords_.computing_;
    is_mine_ = true;
  }
  ~Turn() {
    if (!is_mine_) return;
    {
      const std::lock_guard lock(passwords_.mutex_);
      --passwords_.computing_;
    }
    passwords_.freed_.notify_one();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;
  [[nodiscard]] Status check() const {
    if (is_mine_) return {};
    return fail(Code::kTryLater, "Too many sign-ins are in progress. Try again in a second.");
  }

 private:
  Passwords& passwords_;
  bool is_mine_ = false;
};

Passwords::Passwords() { MUSTER_CHECK(sodium_init() >= 0); }

Result<std::string> Passwords::hash(std::string_view password) {
  const Turn turn(*this);
  MUSTER_TRY_STATUS(turn.check());
  return new_hash(io::composed(password));
}

Result<bool> Passwords::fits(const std::string& hash, std::string_view password) {
  const Turn turn(*this);
  MUSTER_TRY_STATUS(turn.check());
  const std::string composed = io::composed(password);
  if (hash.empty()) {
    // This takes as long as a check, so the time does not reveal that the name is unknown.
    (void)new_hash(composed);
    return false;
  }
  return crypto_pwhash_str_verify(hash.c_str(), composed.data(), composed.size()) == 0;
}

Status Passwords::check(std::string_view password) {
  const auto count = static_cast<size_t>(eval::length(io::composed(password)));
  if (count < kLeast) {
    return fail(Code::kInvalidArgument, "Use at least 12 characters.");
  }
  if (count > kMost) return fail(Code::kInvalidArgument, "Use at most 1,024 characters.");
  if (!is_guessed_first(password)) return {};
  return fail(Code::kInvalidArgument,
              "This password is too common. Choose another, such as several unrelated words.");
}

}  // namespace muster::web
