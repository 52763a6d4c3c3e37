#pragma once

#include <cstdio>
#include <set>
#include <string>

#include "base/printable.h"
#include "cli/output/terminal.h"

namespace muster::cli {

// Prints "muster: NOTE" on stderr, but only once, because each variant of a sweep reads the flags
// and files again.
inline void print_run_note(const std::string& note) {
  static std::set<std::string> printed;
  if (!printed.insert(note).second) return;
  std::fputs(erase_progress(), stderr);
  print_message("muster: " + printable(note, 2000));
}

}  // namespace muster::cli
