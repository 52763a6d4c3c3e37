#include "apps/daemon/worker_options.h"

#include <cstdlib>

#include "base/engines.h"
#include "base/gpu/visible_cards.h"
#include "base/printable.h"
#include "cli/flags/duration.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/lending_hours.h"

namespace muster::apps {
namespace {

void add_size_flag(CLI::App& command, const char* name, uint64_t& bytes, const char* help) {
  command.add_option(name, bytes, help)
      ->transform(CLI::AsSizeValue(true).description(""))
      ->check(CLI::Range(uint64_t{1'000'000}, uint64_t{1} << 60).description(""))
      ->type_name("SIZE");
}

void add_lender_limits(CLI::App& command, WorkerOptions& options) {
  command
      .add_option("--priority", options.priority,
                  "With low, the engine uses only the processor and disk time that other programs "
                  "leave (default: MUSTER_PRIORITY, or low)")
      ->check(CLI::IsMember({"low", "normal"}));
  add_size_flag(command, "--memory", options.memory_bytes,
                "The most memory that the engine may use, such as 8GB (default: all)");
  add_size_flag(
      command, "--disk", options.disk_bytes,
      "The most disk space for downloaded models, such as 50GB. They are then kept in the "
      "state directory instead of the Hub cache (default: no limit)");
  command
      .add_option("--hours", options.hours,
                  "When to compute, in local time, such as 18:00-08:00 or "
                  "'Mon-Fri 18:00-08:00,Sat-Sun' (default: always)")
      ->type_name("SCHEDULE")
      ->check([](const std::string& text) {
        const auto hours = cli::LendingHours::parse(text);
        return hours ? std::string() : hours.error().message;
      });
  command
      .add_option("--unload_after", options.unload_after,
                  "How long an idle engine keeps its model in memory (default: 1m, or 15m with "
                  "--priority normal; during a job, no limit if the load took over 10s)")
      ->type_name("DURATION")
      ->check(cli::duration());
  command
      .add_option("--idle_exit", options.idle_exit,
                  "Exit after this long without work; 0 disables it (default: 5m in a Slurm job, "
                  "otherwise 0)")
      ->type_name("DURATION")
      ->check(CLI::IsMember({"0"}) | cli::duration());
  command
      .add_option("--time_limit", options.time_limit,
                  "Finish the leases and exit within this time; 0 disables it (default: a Slurm "
                  "job's remaining time, otherwise 0)")
      ->type_name("DURATION")
      ->check(CLI::IsMember({"0"}) | cli::duration());
}

}  // namespace

Result<bool> WorkerOptions::has_low_priority() const {
  const char* variable = std::getenv("MUSTER_PRIORITY");
  const std::string word = priority.empty() && variable != nullptr ? variable : priority;
  if (word.empty() || word == "low" || word == "normal") return word != "normal";
  return fail(Code::kInvalidArgument,
              "MUSTER_PRIORITY must be low or normal, not '" + printable(word, 40) + "'");
}

std::chrono::seconds WorkerOptions::idle_time(bool low_priority) const {
  return cli::parse_duration(unload_after).value_or(std::chrono::minutes(low_priority ? 1 : 15));
}

void add_worker_flags(CLI::App& command, WorkerOptions& options) {
  cli::add_server_flags(command, options.server);
  command
      .add_option("--role", options.role,
                  "What the pool may use this machine for; with auto, the server decides")
      ->check(CLI::IsMember({"auto", "compute", "storage"}))
      ->capture_default_str();
  command.add_option("--owner", options.owner, "The machine's owner, if it joins without a token")
      ->check(cli::line_of_text(cli::kMostNameBytes));
  command
      .add_option("--threads", options.threads,
                  "The number of engine threads (default: this worker's share of the cores)")
      ->check(CLI::Range(1, 1024));
  command
      .add_option(
          "--device", options.device,
          "Where to compute; auto uses all usable GPUs or else the CPU, and cuda:N one card")
      ->check([](const std::string& text) {
        const auto device = parse_device(text);
        return device ? std::string() : device.error().message;
      })
      ->type_name("auto|cpu|cuda")
      ->capture_default_str();
  command
      .add_option("--engine", options.engine,
                  "Engine to use; auto takes llama for GGUF files, vllm to generate on GPUs, "
                  "native on the CPU, and "
                  "transformers for the rest")
      ->check(CLI::IsMember(engine_choices()))
      ->capture_default_str();
  add_size_flag(command, "--kv_cache", options.kv_cache_bytes,
                "Bound on the KV cache of the native and llama engines, such as 2GB (default: "
                "half of the memory that the model leaves; one long input may use all)");
  add_lender_limits(command, options);
  command.add_option("--max_models", options.max_models)->group("");
  command.add_flag("--on_borrowed_node", options.is_on_borrowed_node)->group("");
  command.add_flag("--of_local_run", options.is_local)->group("");
  command.add_flag("--names_cpu", options.names_cpu)->group("");
  command.add_flag("--safetensors_only", options.safetensors_only,
                   "Refuse models whose weights are in PyTorch's pickle format");
  command.add_option("--model_dir", options.model_dir,
                     "A directory whose subdirectories are local models");
  command
      .add_option("--storage_ip", options.storage_ip,
                  "For compatibility; only shown in 'muster status --json'")
      ->check(cli::host_with_port());
  command
      .add_option("--storage_port", options.storage_port,
                  "For compatibility; only shown in 'muster status --json'")
      ->check(CLI::Range(0, 65535));
  add_drain_flag(command, options.drain);
  add_daemon_flags(command, options.daemon, 0);
}

}  // namespace muster::apps
