#include <spdlog/spdlog.h>

#include <cstdint>

#include "apps/commands.h"
#include "apps/daemon.h"
#include "apps/hardware.h"
#include "apps/node.h"
#include "base/address.h"
#include "cli/flag_checks.h"
#include "cli/server_address.h"
#include "host/engine_program.h"
#include "io/engine_process.h"
#include "io/local_models.h"
#include "io/mesh/weights_client.h"
#include "io/record_store.h"
#include "io/weights/shared_models.h"
#include "roles/storage/storage.h"
#include "roles/worker/worker.h"
#include "wire/authority.h"
#include "wire/role_flag.h"

namespace muster::apps {
namespace {

struct WorkerOptions {
  DaemonFlags daemon;
  cli::ServerAddress server;
  DrainFlag drain;
  std::string role = "auto", device = "auto", engine = "auto", owner, model_dir, storage_ip;
  bool safetensors_only = false;
  int threads = 0, storage_port = 0;
  uint64_t kv_cache_bytes = 0;
};

bool has_role(const WorkerOptions& options, pb::Role role) {
  return wire::may_speak_as(role, wire::to_role_flag(options.role));
}

// Null: it does not store.
Result<std::unique_ptr<io::RecordStore>> open_store(const WorkerOptions& options, Node& node) {
  if (!has_role(options, pb::ROLE_STORAGE)) return nullptr;
  MUSTER_TRY(auto store, io::RecordStore::open(node.folder(), node.loop()));
  if (!store->set_aside().empty()) {
    spdlog::warn("the stored records were damaged and have been moved to {}; starting a new store",
                 store->set_aside().string());
  }
  if (store->is_copy()) {
    spdlog::warn(
        "the stored records were copied from another location; starting a new store that contains "
        "them");
  }
  return store;
}

Result<io::NodeIdentity> identity_of(const WorkerOptions& options, const io::RecordStore* store) {
  io::NodeIdentity identity{.role_flag = wire::to_role_flag(options.role),
                            .store_id = store != nullptr ? store->state().store_id : "",
                            .owner = options.owner,
                            .version = MUSTER_VERSION,
                            .hardware = this_hardware()};
  if (options.storage_ip.empty()) return identity;
  MUSTER_TRY(Address storage, parse_address(options.storage_ip));
  if (options.storage_port > 0) storage.port = options.storage_port;
  identity.storage_address = storage.text();
  return identity;
}

std::vector<Node::Hosted> roles_of(const WorkerOptions& options, const Node& node,
                                   const io::RecordStore* store) {
  std::vector<Node::Hosted> roles;
  if (has_role(options, pb::ROLE_WORKER)) {
    roles.push_back({pb::ROLE_WORKER, std::make_unique<roles::worker::Worker>(node.keys())});
  }
  if (store != nullptr) {
    roles.push_back({pb::ROLE_STORAGE, std::make_unique<roles::storage::Storage>(
                                           node.machine(), store->state(), node.keys())});
  }
  return roles;
}

Status work(const WorkerOptions& options) {
  MUSTER_TRY(const auto server, options.server.access());
  MUSTER_TRY(auto hub, io::HubSettings::from_environment());
  hub.proxy = options.server.proxy;
  MUSTER_TRY(const auto node, Node::begin(options.daemon, "worker"));
  MUSTER_TRY(auto abilities, this_abilities(options.engine, options.device));
  abilities.set_safetensors_only(options.safetensors_only);
  MUSTER_TRY(const auto store, open_store(options, *node));
  const io::StopSignal::Ending ending_store(node->signal(), "the disk of the record store");
  io::Models own_models(expanded(options.model_dir), hub);
  io::WeightsClient weights(server, node->credentials(), node->machine());
  io::SharedModels models(own_models, weights, node->folder() / "shared-weights", {});
  io::EngineProcess engine({.program = host::engine_program(),
                            .threads = options.threads,
                            .device = options.device,
                            .abilities = abilities,
                            .kv_cache_bytes = options.kv_cache_bytes},
                           models, node->loop());
  node->daemon().count_tokens([&engine] { return engine.computed_tokens(); });
  const io::StopSignal::Ending ending_engine(node->signal(), "the engine or a model download");
  MUSTER_TRY(auto identity, identity_of(options, store.get()));
  identity.abilities = std::move(abilities);
  return node->run(server, identity, {.engine = &engine, .records = store.get()},
                   roles_of(options, *node, store.get()), options.role, options.drain.at_most());
}

}  // namespace

void add_worker_command(CLI::App& app, cli::Commands& commands) {
  auto options = std::make_shared<WorkerOptions>();
  auto* command =
      app.add_subcommand("worker", "Lend this machine to a pool, to compute or to store answers");
  cli::add_server_flags(*command, options->server);
  command
      ->add_option("--role", options->role,
                   "What the pool may use this machine for; with auto, the server decides")
      ->check(CLI::IsMember({"auto", "compute", "storage"}))
      ->capture_default_str();
  command
      ->add_option("--owner", options->owner, "The machine's owner, if its token does not name one")
      ->check(cli::line_of_text(cli::kMostNameBytes));
  command
      ->add_option("--threads", options->threads,
                   "The number of engine threads (default: this worker's share of the cores)")
      ->check(CLI::Range(1, 1024));
  command
      ->add_option("--device", options->device,
                   "Where to compute; auto uses a GPU if a usable one is present")
      ->check(CLI::IsMember({"auto", "cpu", "cuda"}))
      ->capture_default_str();
  command
      ->add_option("--engine", options->engine,
                   "Engine to use; auto takes transformers on a GPU and for models that the native "
                   "engine cannot run")
      ->check(CLI::IsMember({"auto", "native", "transformers"}))
      ->capture_default_str();
  command
      ->add_option("--kv_cache", options->kv_cache_bytes,
                   "Bound on the native engine's KV cache, such as 512MB or 2GiB (default: it "
                   "keeps 1GiB, and one long input may use more)")
      ->transform(CLI::AsSizeValue(true).description(""))
      ->check(CLI::Range(uint64_t{1'000'000}, uint64_t{1} << 60).description(""))
      ->type_name("SIZE");
  command->add_flag("--safetensors_only", options->safetensors_only,
                    "Refuse models whose weights are in PyTorch's pickle format");
  command->add_option("--model_dir", options->model_dir,
                      "A directory whose subdirectories are local models");
  command
      ->add_option("--storage_ip", options->storage_ip,
                   "For compatibility; only shown in 'muster status --json'")
      ->check(cli::host_with_port());
  command
      ->add_option("--storage_port", options->storage_port,
                   "For compatibility; only shown in 'muster status --json'")
      ->check(CLI::Range(0, 65535));
  add_drain_flag(*command, options->drain);
  add_daemon_flags(*command, options->daemon, 0);
  command->footer("Example:\n  muster worker --ip 127.0.0.1 --port 30000 --owner lab-3");
  commands["worker"] = [options] { return told_in_log(options->daemon, "worker", work(*options)); };
}

}  // namespace muster::apps
