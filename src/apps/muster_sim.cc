// muster-sim: `muster sim` without the rest of muster, so that ./dev sim builds only the simulator.
#include <CLI/CLI.hpp>

#include "apps/commands/commands.h"

int main(int argc, char** argv) {
  CLI::App app("", "muster");
  app.require_subcommand(1);
  muster::cli::Commands commands;
  muster::apps::add_sim_command(app, commands);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  return commands.at("sim")() ? 0 : 1;
}
