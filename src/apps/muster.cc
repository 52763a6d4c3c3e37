// muster: every role and every command of the pool.
#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "apps/cluster/node_guard.h"
#include "apps/commands/commands.h"
#include "apps/commands/gguf_header_command.h"
#include "apps/commands/hub_download.h"
#include "apps/commands/keep_import.h"
#include "apps/daemon/data_source.h"
#include "apps/doctor/doctor_command.h"
#include "apps/setup/daemon_config.h"
#include "apps/setup/service_command.h"
#include "base/printable.h"
#include "cli/commands/ask_command.h"
#include "cli/commands/command.h"
#include "cli/commands/requests_command.h"
#include "cli/commands/results_command.h"
#include "cli/commands/run_command.h"
#include "cli/commands/serve_command.h"
#include "cli/output/help.h"
#include "identity/channels/server_credentials.h"

// Whoever began this may have closed standard streams: then what is opened first, a socket perhaps,
// would get their numbers, and all that is printed. To write to one fails, as it did.
static void hold_standard_streams() {
  int fd = -1;
  do {
    fd = ::open("/dev/null", O_RDONLY);
  } while (fd >= 0 && fd <= STDERR_FILENO);
  ::close(fd);
}

static void group_commands(CLI::App& app) {
  const auto group = [&](const char* heading, std::initializer_list<const char*> names) {
    for (const char* name : names) app.get_subcommand(name)->group(heading);
  };
  group(muster::cli::kForResearchers,
        {"run",     "ls",    "requests", "status", "jobs",    "cancel",  "why",
         "results", "score", "compare",  "rename", "private", "publish", "rm",
         "view",    "serve", "ask",      "report", "login",   "logout"});
  group(muster::cli::kForLenders, {"worker", "doctor", "health"});
  group(muster::cli::kForOperators, {"up", "service", "server", "coordinator", "website", "mailer",
                                     "token", "machine", "pardon", "user", "backup", "restore"});
  group(muster::cli::kForDevelopers, {"sim"});
}

static int run_with_config(CLI::App& app, muster::cli::Commands& commands, char* program,
                           std::vector<std::string> words) {
  auto complete = muster::apps::with_config_flags(std::move(words));
  if (!complete) {
    std::fprintf(stderr, "muster: %s\n", muster::printable(complete.error().message, 4000).c_str());
    return muster::exit_code(complete.error().code);
  }
  std::vector<char*> arguments = {program};
  for (std::string& word : *complete) arguments.push_back(word.data());
  return muster::cli::run_program(app, commands, static_cast<int>(arguments.size()),
                                  arguments.data());
}

int main(int argc, char** argv) {
  hold_standard_streams();
  if (argc == 3 && std::string(argv[1]) == "gguf-header")
    return muster::apps::print_gguf_header(argv[2]);
  std::signal(SIGXFSZ, SIG_IGN);  // A write beyond `ulimit -f` then fails as on a full disk.
  if (argc == 2 && std::string(argv[1]) == "node-guard") return muster::apps::guard_node();
  // What is worth saying about a line, muster says itself; gRPC names its source files.
  setenv("GRPC_VERBOSITY", "NONE", 0);
  muster::identity::prepare_grpc();
  CLI::App app{"muster evaluates language models, and tells you whether two of them differ.",
               "muster"};
  app.set_version_flag("--version", "muster " MUSTER_VERSION, "Print the version");
  app.formatter(std::make_shared<muster::cli::HelpFormatter>());
  app.require_subcommand(1);
  app.footer(
      "'muster help COMMAND' lists the flags of a command.\n\nExample:\n  muster run --local "
      "HuggingFaceTB/SmolLM2-135M-Instruct --tasks questions.csv --apply_chat_template");
  muster::cli::Commands commands;
  muster::apps::find_gguf_models_on_hub(app);
  muster::cli::add_run_command(app, commands, muster::apps::download_from_hub,
                               muster::apps::pin_on_hub, muster::apps::keep_imported_run);
  muster::cli::add_serve_command(app, commands, muster::apps::download_from_hub);
  muster::cli::add_ask_commands(app, commands, muster::apps::download_from_hub);
  muster::cli::add_ls_command(app, commands);
  muster::cli::add_pool_commands(app, commands);
  muster::cli::add_change_commands(app, commands);
  muster::cli::add_results_command(app, commands, muster::apps::download_from_hub);
  muster::cli::add_score_command(app, commands, muster::apps::download_from_hub,
                                 muster::apps::keep_imported_run);
  muster::cli::add_compare_command(app, commands);
  muster::apps::add_view_command(app, commands);
  muster::cli::add_machine_commands(app, commands);
  muster::cli::add_token_commands(app, commands);
  muster::cli::add_login_commands(app, commands);
  muster::cli::add_requests_command(app, commands, muster::apps::open_data_source,
                                    muster::apps::pin_on_hub);
  muster::apps::add_daemon_commands(app, commands);
  std::vector<std::string> words(argv + 1, argv + argc);
  muster::apps::add_service_commands(app, commands, muster::apps::take_service_flags(words));
  muster::apps::add_user_commands(app, commands);
  muster::apps::add_backup_commands(app, commands);
  muster::apps::add_doctor_command(app, commands);
  muster::apps::add_health_command(app, commands);
  muster::apps::add_sim_command(app, commands);
  group_commands(app);
  return run_with_config(app, commands, argv[0], std::move(words));
}
