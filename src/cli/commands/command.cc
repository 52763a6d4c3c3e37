#include "cli/commands/command.h"

#include <sys/stat.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <vector>

#include "base/printable.h"
#include "cli/flags/arguments.h"
#include "cli/flags/pasted.h"
#include "cli/local/cluster_flags.h"
#include "cli/local/reply_journals.h"
#include "cli/output/help.h"
#include "cli/output/invocation.h"
#include "cli/output/shell_word.h"
#include "cli/output/terminal.h"
#include "cli/output/usage_error.h"
#include "results/ranking/ranking.h"

namespace muster::cli {
namespace {

// Whether all that was printed has arrived, on a full disk, say, or in a pipe.
Status all_printed() {
  std::cout.flush();
  const bool printed = std::fflush(stdout) == 0 && std::ferror(stdout) == 0 && std::cout.good();
  if (printed) return {};
  // A reader such as `head` closes its pipe on purpose, so only the exit code reports that.
  struct stat output {};
  const bool is_pipe = ::fstat(fileno(stdout), &output) == 0 && S_ISFIFO(output.st_mode);
  return fail(Code::kDisk, is_pipe ? "" : "the output could not be written; check the disk");
}

// The exit code, and on stderr why.
int told(const Status& status) {
  if (status) return 0;
  if (!status.error().message.empty()) {
    // It may quote a peer or a file.
    print_message("muster: " + printable(without_tokens(status.error().message), 4000));
  }
  return exit_code(status.error().code);
}

// `muster` or `muster token`, with nothing after it.
bool lacks_subcommand(const CLI::App& command, const std::vector<std::string>& words) {
  return !command.get_subcommands({}).empty() &&
         (words.empty() || command.check_name(words.back()));
}

Invocation invocation_of(const CLI::App& command) {
  const auto is_given = [&](const std::string& flag) {
    return command.get_option_no_throw(flag) != nullptr && command.count(flag) > 0;
  };
  Invocation asked{.is_brief = command.get_option_no_throw("--verbose") != nullptr &&
                               !is_given("--verbose") && !is_given("--json"),
                   .is_local = is_given("--local")};
  if (asked.is_local || std::ranges::any_of(kClusterFlags, is_given)) {
    asked.pool_flags = " --local";
    return asked;
  }
  for (const std::string flag : {"--ip", "--port", "--token_file", "--proxy"}) {
    if (!is_given(flag)) continue;
    const std::string& value = command.get_option(flag)->results().back();
    const bool has_password = flag == "--proxy" && value.find('@') != std::string::npos;
    if (!has_password) asked.pool_flags += " " + flag + " " + shell_word(without_tokens(value));
  }
  if (is_given("--insecure")) asked.pool_flags += " --insecure";
  return asked;
}

// As in lm-eval, the last value counts.
void warn_of_repeated_flags(const CLI::App& command) {
  for (const CLI::Option* option : command.get_options()) {
    const CLI::results_t& values = option->results();
    const std::string key = option->get_single_name();
    // The command of a container's image already has --status_port.
    if (option->get_multi_option_policy() != CLI::MultiOptionPolicy::TakeLast ||
        key == "status_port" || values.empty() ||
        std::ranges::count(values, values.back()) == std::ssize(values))
      continue;
    const bool can_vary = command.get_option_no_throw("--vary") != nullptr &&
                          std::ranges::any_of(results::kVariedSettings,
                                              [&](const char* known) { return key == known; });
    const std::string advice = can_vary ? "; to run each, use --vary " + key + "=VALUE" : "";
    std::fprintf(stderr, "muster: warning: --%s is given %zu times, and only the last counts%s\n",
                 key.c_str(), values.size(), advice.c_str());
  }
}

// CLI11 2.4 silently skips a variable whose value is invalid. This throws its error instead.
void check_skipped_variables(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    const char* value = std::getenv(option->get_envname().c_str());
    if (option->count() == 0 && value != nullptr && *value != '\0')
      option->add_result(std::string(value))->run_callback();
  }
}

}  // namespace

// CLI11 does so for a command that wants to be told when it is parsed.
void read_own_variables(CLI::App& command) {
  command.parse_complete_callback([&command] { check_skipped_variables(command); });
}

int run_program(CLI::App& app, Commands& commands, int argc, char** argv) {
  // Words go into messages and files, which are UTF-8; told here rather than by a server's silence.
  for (int i = 1; i < argc; ++i) {
    if (is_utf8(argv[i])) continue;
    std::fprintf(stderr, "muster: '%s' is not valid UTF-8\n",
                 printable(without_tokens(argv[i])).c_str());
    return 2;
  }
  ::signal(SIGPIPE, SIG_IGN);  // A reader that is gone is a write that fails, told at the end.
  std::vector<std::string> words = canonical_arguments({argv + 1, argv + argc});
  const auto command = find_command(app, words);
  if (!command) return told(fail(command.error()));
  if (lacks_subcommand(**command, words)) {
    std::cout << short_help(**command);
    return exit_code(Code::kInvalidArgument);
  }
  const bool wants_all_help = std::ranges::count(words, std::string("--help")) > 0;
  try {
    std::reverse(words.begin(), words.end());  // CLI11 takes them in reverse.
    app.parse(std::move(words));
  } catch (const CLI::CallForHelp&) {
    std::cout << (wants_all_help ? app.help() : short_help(**command));
    return told(all_printed());
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() != 0) return told(fail(usage_error(**command, error)));
    app.exit(error);  // Prints the version.
    return told(all_printed());
  }
  invocation() = invocation_of(**command);
  warn_of_repeated_flags(**command);
  const Status status = commands.at(app.get_subcommands().front()->get_name())();
  if (!status) return told(status);
  remove_reply_journals();
  return told(all_printed());
}

}  // namespace muster::cli
