#pragma once

#include <condition_variable>
#include <mutex>
#include <string>
#include <string_view>

#include "base/result.h"

namespace muster::web {

// Passwords, as argon2id hashes (RFC 9106) of libsodium's form, which says its own parameters: one
// costs kBytes of memory and some 60 ms of a core, whether it fits or not. kAtOnce are computed at
// once and one waits, so that whoever tries many leaves threads, and memory, to those who read;
// the next is told to come again (kTryLater). Thread-safe.
//
// Compared in Unicode's composed form (NFC): keyboards differ in how they make an umlaut.
class Passwords {
 public:
  static constexpr size_t kBytes = 32 << 20, kAtOnce = 2, kMostWaiting = 1;
  static constexpr size_t kLeast = 12, kMost = 1024;  // Characters.

  Passwords();

  Result<std::string> hash(std::string_view password);
  // Empty `hash`: nobody's, which costs as much and never fits.
  Result<bool> fits(const std::string& hash, std::string_view password);

  // kInvalidArgument: why it is too easily guessed.
  static Status check(std::string_view password);

 private:
  class Turn;
  std::mutex mutex_;  // Guards what follows.
  std::condition_variable freed_;
  size_t computing_ = 0, waiting_ = 0;
};

// Whether it is among some hundreds of which everybody who guesses begins; letters without case.
bool is_guessed_first(std::string_view password);

}  // namespace muster::web
