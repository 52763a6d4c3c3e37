#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <map>
#include <string>

#include "base/result.h"

namespace muster::cli {

// The commands of the program: each add_*_command() puts its flags on `app` and what it does here,
// under its name.
using Commands = std::map<std::string, std::function<Status()>>;

void add_pool_commands(CLI::App& app, Commands& commands);    // status, jobs, cancel, why, pardon
void add_change_commands(CLI::App& app, Commands& commands);  // rename, private, rm
void add_ls_command(CLI::App& app, Commands& commands);
void add_compare_command(CLI::App& app, Commands& commands);
void add_machine_commands(CLI::App& app, Commands& commands);
void add_token_commands(CLI::App& app, Commands& commands);
void add_login_commands(CLI::App& app, Commands& commands);

// For a command with options that variables may give (envname): they are read, and what is wrong
// with them is told, when it is this one that is run. Else a wrong word for the website ends the
// server, too.
void read_own_variables(CLI::App& command);

// Parses the command line and runs one command. Returns the process exit code; errors go to
// stderr as one sentence.
int run_program(CLI::App& app, Commands& commands, int argc, char** argv);

}  // namespace muster::cli
