#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace muster::cli {

// Whether whoever started this wants no colours and no drawing: NO_COLOR is set (no-color.org), or
// the terminal says that it can do nothing (TERM is "dumb" or not set).
bool is_plain_terminal();

// Whether a person reads stdout: it is a terminal, CI is not set, and TERM is not "dumb".
bool is_interactive();

// Whether the command ends with a summary in place of its tables, and erases its progress.
bool shows_summary();

// What a line on stderr must begin with, so that it replaces any progress that is drawn there.
const char* erase_progress();

// Whether stderr is a terminal on which a progress bar can be drawn.
bool can_draw_progress();

// The width of the terminal on stderr; 0: there is none, or it does not say.
size_t terminal_columns();
// The same for stdout. A terminal that reports no width counts as 100 columns wide.
size_t stdout_columns();

// The columns that a printable text takes.
size_t display_columns(const std::string& text);

// Breaks a printable text between words. A link or a command stays whole, even if it is wider.
// There is at least one line.
std::vector<std::string> lines_of_words(const std::string& text, size_t columns);

// Prints a printable text on stderr. If shows_summary(), it replaces the progress and breaks
// between words. Otherwise it is one line.
void print_message(const std::string& text);

// As much of one line of text as has room in so many columns, cut between characters; East Asian
// characters are taken for two columns wide.
std::string cut_to_columns(const std::string& text, size_t columns);

}  // namespace muster::cli
