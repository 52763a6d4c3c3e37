#pragma once

#include <string>

// What the command line of this process means for all of its messages.
namespace muster::cli {

struct Invocation {
  // The command has --verbose, and neither that nor --json was given. It then omits explanations.
  bool is_brief = false;
  bool is_local = false;  // --local was given.
  // The flags with which another command reaches the same runs, each after a space.
  std::string pool_flags{};
  bool has_named_next_step = false;

  [[nodiscard]] bool hides_pool() const { return is_brief && is_local; }
  // Whether its runs are in a pool that ends with the command.
  [[nodiscard]] bool has_own_pool() const { return pool_flags == " --local"; }
};

// run_program() fills it in before the command starts.
inline Invocation& invocation() {
  static Invocation current;
  return current;
}

// "'muster cancel 3fa9c2d1 --port 30002'" for the words "cancel 3fa9c2d1".
inline std::string quoted_command(const std::string& words) {
  return "'muster " + words + invocation().pool_flags + "'";
}

}  // namespace muster::cli
