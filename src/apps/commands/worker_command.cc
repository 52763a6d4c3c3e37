#include <spdlog/spdlog.h>

#include <charconv>
#include <optional>

#include "apps/cluster/lend_cluster.h"
#include "apps/cluster/lifetime_watch.h"
#include "apps/cluster/node_worker.h"
#include "apps/commands/commands.h"
#include "apps/daemon/ability_probe.h"
#include "apps/daemon/daemon.h"
#include "apps/daemon/hardware.h"
#include "apps/daemon/lender_report.h"
#include "apps/daemon/node.h"
#include "apps/daemon/worker_options.h"
#include "base/address.h"
#include "base/engines.h"
#include "base/gpu/visible_cards.h"
#include "base/printable.h"
#include "cli/flags/lending_hours.h"
#include "cli/local/daemon_process.h"
#include "cli/output/terminal.h"
#include "engine/cores/gpus.h"
#include "host/engine_program.h"
#include "io/engine/engine_process.h"
#include "io/hub/disk_budget.h"
#include "io/hub/local_models.h"
#include "io/hub/model_prefetcher.h"
#include "io/mesh/weights_client.h"
#include "io/records/record_store.h"
#include "io/weights/shared_models.h"
#include "roles/storage/storage.h"
#include "roles/worker/worker.h"
#include "wire/authority.h"
#include "wire/role_flag.h"
#include "wire/yielding.h"

namespace muster::apps {
namespace {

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
  identity.hardware.set_lent_threads(static_cast<uint32_t>(options.threads));
  identity.hardware.set_lent_memory_bytes(options.memory_bytes);
  if (options.storage_ip.empty()) return identity;
  MUSTER_TRY(Address storage, parse_address(options.storage_ip));
  if (options.storage_port > 0) storage.port = options.storage_port;
  identity.storage_address = storage.text();
  return identity;
}

// Also has the node keep `report` up to date while it runs these roles.
std::vector<Node::Hosted> roles_of(const WorkerOptions& options, Node& node,
                                   const io::RecordStore* store, LenderReport& report) {
  std::vector<Node::Hosted> roles;
  const roles::worker::Worker* worker = nullptr;
  if (has_role(options, pb::ROLE_WORKER)) {
    auto role = std::make_unique<roles::worker::Worker>(node.keys());
    worker = role.get();
    roles.push_back({pb::ROLE_WORKER, std::move(role)});
  }
  node.report_usage = [&report, worker](bool is_connected) {
    report.update(worker != nullptr ? worker->activity() : roles::worker::Activity(), is_connected);
    return report.usage();
  };
  if (store != nullptr) {
    roles.push_back({pb::ROLE_STORAGE, std::make_unique<roles::storage::Storage>(
                                           node.machine(), store->state(), node.keys())});
  }
  return roles;
}

// Logs the GPUs at the first call, and when they or their problems change.
io::AbilityWatch::Probe logging_probe(AbilityProbe probe) {
  return [probe = std::move(probe), last = pb::Abilities()](const std::stop_token& stop) mutable {
    const AbilityProbe::Report report = probe.run(stop);
    if (stop.stop_requested()) return last;
    const std::string& notice = report.abilities.notice();
    const bool has_changed = notice != last.notice();
    if (has_changed && !notice.empty()) spdlog::warn("{}", notice);
    if (!report.cards.empty() && (has_changed || last.gpu_memory_bytes() == 0)) {
      spdlog::info("computing on {}", report.cards);
    }
    last = report.abilities;
    return last;
  };
}

// Its wheel runs only on NVIDIA's cards. The extras include those that a chat task needs.
void advise_vllm() {
  constexpr int kVllmCudaVersion = 13;  // That of driver 580.
  const auto gpus = engine::find_gpus();
  if (!gpus) return;
  std::string advice = vllm_engine_advice();
  int cuda_version = 0;
  std::from_chars(gpus->cuda_version.data(), gpus->cuda_version.data() + gpus->cuda_version.size(),
                  cuda_version);
  if (cuda_version < kVllmCudaVersion) {
    advice = "upgrade the NVIDIA driver to 580 or later before you install it";
  } else if (advice == kInstallVllmEngine) {
    advice =
        "install it with './dev install --extras lm-eval,serve,transformers,vllm', or with these "
        "extras of the wheel";
  }
  spdlog::warn("warning: without vLLM, long texts run in much smaller batches; {}", advice);
}

Result<io::EngineProcess::Options> engine_options(const WorkerOptions& options) {
  MUSTER_TRY(const bool low_priority, options.has_low_priority());
  MUSTER_TRY(const AbilityProbe probe, AbilityProbe::create(options));
  io::EngineProcess::Options engine{.children = {.program = host::engine_program(),
                                                 .threads = options.threads,
                                                 .kv_cache_bytes = options.kv_cache_bytes,
                                                 .safetensors_only = options.safetensors_only,
                                                 .limits = {low_priority, options.memory_bytes}},
                                    .probe = logging_probe(probe),
                                    .unload_after = options.idle_time(low_priority)};
  engine.children.cuts_texts = options.is_local;
  engine.keeps_slow_model = options.unload_after.empty();
  engine.max_models = options.max_models;
  engine.warn = [](const std::string& text) { spdlog::warn("{}", text); };
  // A local run shows only its worker's warnings.
  const auto level = options.is_local ? spdlog::level::warn : spdlog::level::info;
  engine.on_setup = [level, names_cpu = options.names_cpu](const std::string& setup, bool on_gpu) {
    if (on_gpu || names_cpu) spdlog::log(level, "computing with {}", setup);
  };
  if (find_engine(options.engine) == nullptr) engine.on_missing_vllm = advise_vllm;
  MUSTER_TRY(engine.probe_interval, probe_interval());
  engine.abilities = engine.probe({});
  if (!probe.may_change()) engine.probe = nullptr;
  if (options.hours.empty()) return engine;
  MUSTER_TRY(const auto hours, cli::LendingHours::parse(options.hours));
  engine.check_available = [hours]() -> Status {
    if (hours.contains_now()) return {};
    return fail(Code::kUnavailable, wire::yielding("it is outside its lending hours (--hours)"),
                Cause::kYielding);
  };
  spdlog::info("computing only during {}, local time", options.hours);
  return engine;
}

Error refused_as_node(Error error) {
  tell_borrower({cli::NodeSays::kRefused, error.message});
  return error;
}

Status work(WorkerOptions options, const LendFlags& cluster) {
  MUSTER_TRY(options.device, select_device(options.device));
  std::optional<BorrowedNode> borrowed;
  if (options.is_on_borrowed_node) {
    MUSTER_TRY(borrowed,
               BorrowedNode::prepare(options, cluster.remote_python).map_error(refused_as_node));
  }
  MUSTER_TRY(const auto server, options.server.access());
  MUSTER_TRY(auto hub, io::HubSettings::from_environment());
  hub.proxy = options.server.proxy;
  // The job has its commit by then, so no warning is due.
  if (options.is_local || borrowed) hub.on_outage = io::HubSettings::OnOutage::kUseCache;
  MUSTER_TRY(const auto node,
             Node::begin(options.daemon, server, pb::POOL_ROLE_WORKER, options.owner));
  if (options.is_local) spdlog::set_pattern(std::string(cli::erase_progress()) + "muster: %v");
  MUSTER_TRY(auto engine_settings, engine_options(options));
  pb::Abilities abilities = engine_settings.abilities;
  if (borrowed) MUSTER_TRY_STATUS(borrowed->report(abilities).map_error(refused_as_node));
  MUSTER_TRY(const auto store, open_store(options, *node));
  LenderReport report(options, {node->folder(), hub.cache, node->machine(), server.address});
  engine_settings.is_paused = [&report] { return report.is_paused(); };
  const io::StopSignal::Ending ending_store(node->signal(), "the disk of the record store");
  io::Models own_models(expanded(options.model_dir), hub);
  io::WeightsClient weights(node->membership(), node->machine());
  io::SharedModels models(own_models, weights, node->folder() / "shared-weights", {});
  const bool has_disk_limit = options.disk_bytes > 0;
  const Path downloads = node->folder() / "downloads";
  io::DiskBudget budget(options.disk_bytes, downloads, hub, models);
  if (has_disk_limit) engine_settings.children.limits.cache_folder = downloads;
  BorrowedNodeModels node_models(budget);
  io::ModelSource& source =
      borrowed && cluster.is_temporary_pool ? static_cast<io::ModelSource&>(node_models) : budget;
  io::EngineProcess engine(std::move(engine_settings), source, node->loop());
  const cli::HintReceiver expected_model([&engine](const std::string& hint) {
    if (pb::ModelPin model; model.ParseFromString(hint)) engine.preload(model);
  });
  io::Models next_models(expanded(options.model_dir), hub);
  io::ModelPrefetcher prefetcher(next_models, [](const std::string& name) {
    spdlog::info("fetched {} for the next job", printable(name));
  });
  node->daemon().count_tokens([&engine] { return engine.computed_tokens(); });
  const io::StopSignal::Ending ending_engine(node->signal(), "the engine or a model download");
  MUSTER_TRY(auto identity, identity_of(options, store.get()));
  identity.abilities = std::move(abilities);
  if (borrowed && cluster.is_temporary_pool) identity.hardware.set_host(unique_host_name());
  const auto limits = lifetime_limits(options);
  identity.short_lived = limits.any();
  const auto report_stage = [&](cli::WorkerStage stage) {
    if (borrowed) tell_borrower({cli::NodeSays::kStage, std::string(1, static_cast<char>(stage))});
    cli::WorkerSlot{node->folder()}.report(stage);
  };
  if (limits.any()) watch_lifetime(*node, limits, report_stage);
  if (borrowed) node->on_first_admission = [&] { report_stage(cli::WorkerStage::kConnected); };
  // A disk budget may have room for only one model.
  return node->run(identity,
                   {.engine = &engine,
                    .records = store.get(),
                    .prefetcher = has_disk_limit ? nullptr : &prefetcher},
                   roles_of(options, *node, store.get(), report), options.role,
                   options.drain.at_most());
}

}  // namespace

void add_worker_command(CLI::App& app, cli::Commands& commands) {
  auto options = std::make_shared<WorkerOptions>();
  auto* command =
      app.add_subcommand("worker", "Lend this machine to a pool, to compute and to store answers");
  add_worker_flags(*command, *options);
  auto cluster = std::make_shared<LendFlags>();
  cli::add_cluster_flags(*command, *cluster, "Instead, run workers with these flags on");
  command->add_flag("--temporary_pool", cluster->is_temporary_pool)->group("");
  command->footer("Example:\n  muster worker --ip 127.0.0.1 --port 30000 --owner lab-3");
  commands["worker"] = [options, cluster, command]() -> Status {
    if (!options->is_on_borrowed_node)
      MUSTER_TRY_STATUS(cli::check_cluster_flags(*command, *cluster));
    return told_in_log(options->daemon, "worker",
                       cluster->workers() > 0 ? lend_cluster(*command, *options, *cluster)
                                              : work(*options, *cluster));
  };
}

}  // namespace muster::apps
