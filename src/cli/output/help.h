#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace muster::cli {

// The headings of `muster --help`, in order. A command joins one with CLI::App::group().
inline constexpr const char *kForResearchers = "Commands for researchers",
                            *kForLenders = "Commands for lenders",
                            *kForOperators = "Commands for operators",
                            *kForDevelopers = "Commands for developers";

// Formats --help in two columns, wrapped at 100 characters.
//
// A flag's value is shown by its type_name() if it has one. Otherwise it is shown as its choices
// ("text|json"), as N for a whole number, or as the last word of the flag (--state_dir DIR).
// Captured defaults, environment variables and "required" follow the description.
class HelpFormatter final : public CLI::FormatterBase {
 public:
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override;
};

// The text of -h, which fits a screen: the examples, and then the rows of short_help.h.
std::string short_help(const CLI::App& command);

// "muster token create"
std::string command_path(const CLI::App& command);

}  // namespace muster::cli
