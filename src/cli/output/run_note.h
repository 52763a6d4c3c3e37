#pragma once

#include <cstdio>
#include <set>
#include <string>
#include <vector>

#include "base/printable.h"
#include "cli/output/terminal.h"

namespace muster::cli {

// Prints "muster: NOTE" on stderr, but only once, because each variant of a sweep reads the flags
// and files again.
inline void print_run_note(const std::string& note) {
  static std::set<std::string> printed;
  if (!printed.insert(note).second) return;
  const std::string text = "muster: " + printable(note, 2000);
  const size_t columns = shows_summary() ? terminal_columns() : 0;
  for (const std::string& line : columns > 0 ? lines_of_words(text, columns) : std::vector{text})
    std::fprintf(stderr, "%s%s\n", erase_progress(), line.c_str());
}

}  // namespace muster::cli
