#include <spdlog/spdlog.h>

#include "apps/commands/commands.h"
#include "apps/commands/hub_download.h"
#include "apps/daemon/daemon.h"
#include "apps/daemon/data_source.h"
#include "apps/daemon/hardware.h"
#include "apps/daemon/node.h"
#include "cli/flags/server_address.h"
#include "eval/bundle.h"
#include "host/lm_eval/lm_eval.h"
#include "host/lm_eval/reply_cache.h"
#include "io/mesh/pages_client.h"
#include "io/tasks/freezer.h"
#include "io/tasks/model_lookup.h"
#include "roles/coordinator/coordinator.h"

namespace muster::apps {
namespace {

struct CoordinatorOptions {
  DaemonFlags daemon;
  cli::ServerAddress server;
  DrainFlag drain;
  cli::DataFlags data;
  bool caches_replies = false;
  std::string hub_outage;
};

std::vector<pb::Feature> missing_coordinator_features(const host::LmEvalSettings& lm_eval) {
  std::vector<pb::Feature> missing;
  if (const Status rows = eval::check_bundle(); !rows) {
    spdlog::warn("{}", rows.error().message);
    missing.push_back(pb::FEATURE_BUNDLED_ROWS);
  }
  if (lm_eval.program.empty()) missing.push_back(pb::FEATURE_LM_EVAL);
  return missing;
}

Status coordinate(const CoordinatorOptions& options) {
  MUSTER_TRY(const auto server, options.server.access());
  MUSTER_TRY(auto hub, io::HubSettings::from_environment());
  hub.proxy = options.server.proxy;
  set_hub_outage_rule(options.hub_outage, hub);
  MUSTER_TRY(auto local_data, data_settings(options.data));
  io::DataSets data(hub, std::move(local_data));
  if (!options.data.irt_file.empty()) {  // Later, a wrong file would only cost jobs their estimate.
    if (const auto file = data.irt_file(); !file) return fail(file.error().in("--irt_file"));
  }
  MUSTER_TRY(const auto node, Node::begin(options.daemon, server, pb::POOL_ROLE_COORDINATOR));
  const host::LmEvalSettings lm_eval{
      .program = host::find_lm_eval(),
      .data_dir = expanded(options.data.data_dir),
      .proxy = options.server.proxy,
      .stock_only = true,
      .is_stopped = [&data] { return data.is_stopped(); },
      .reply_cache = options.caches_replies ? host::user_reply_cache() : Path()};
  io::PagesClient pages(node->membership());
  io::Freezer freezer(node->loop(), pages, data, lm_eval);
  const io::StopSignal::Ending ending_freezer(node->signal(), "a job's requests to be built");
  io::ModelLookup lookup(node->loop(), hub, data, lm_eval);
  const io::StopSignal::Ending ending_lookup(node->signal(), "a model lookup on the Hub");
  const io::DataSets::Stopper stop_downloads(data);
  std::vector<Node::Hosted> roles;
  roles.push_back({pb::ROLE_COORDINATOR, std::make_unique<roles::coordinator::Coordinator>(
                                             node->keys(), io::random_seed())});
  Status ended = node->run({.role_flag = pb::ROLE_FLAG_COORDINATOR,
                            .version = MUSTER_VERSION,
                            .hardware = this_hardware(),
                            .missing_features = missing_coordinator_features(lm_eval)},
                           {.hub = &lookup, .compute = &freezer}, std::move(roles), "coordinator",
                           options.drain.at_most());
  pages.stop();
  return ended;
}

}  // namespace

void add_coordinator_command(CLI::App& app, cli::Commands& commands) {
  auto options = std::make_shared<CoordinatorOptions>();
  auto* command = app.add_subcommand(
      "coordinator",
      "Start a coordinator, which assigns items to workers and compares their answers");
  cli::add_server_flags(*command, options->server);
  add_drain_flag(*command, options->drain);
  cli::add_data_dir_flag(*command, options->data);
  cli::add_irt_file_flag(*command, options->data);
  add_daemon_flags(*command, options->daemon);
  command->add_flag("--cache_replies", options->caches_replies)->group("");
  command->add_option("--hub_outage", options->hub_outage)->group("");
  command->footer("Example:\n  muster coordinator --ip 127.0.0.1 --port 30000");
  commands["coordinator"] = [options] {
    return told_in_log(options->daemon, "coordinator", coordinate(*options));
  };
}

}  // namespace muster::apps
