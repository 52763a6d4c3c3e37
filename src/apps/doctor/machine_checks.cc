#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "apps/daemon/ability_probe.h"
#include "apps/doctor/checks.h"
#include "base/byte_size.h"
#include "base/disk/file_system.h"
#include "base/engines.h"
#include "engine/cores/usable_memory.h"
#include "host/engine_program.h"
#include "io/engine/engine_child.h"
#include "io/engine/engine_messages.h"
#include "io/hub/hub_settings.h"
#include "wire/model/model_needs.h"

namespace muster::apps::doctor {
namespace {

// The folder itself, or the one in which it would be created.
Path nearest_existing(const Path& folder) {
  std::error_code error;
  Path path = std::filesystem::absolute(folder, error);
  while (path.has_relative_path() && !std::filesystem::exists(path, error)) {
    path = path.parent_path();
  }
  return path;
}

Check folder_check(const Path& folder, const std::string& contents, uint64_t wanted_bytes,
                   const std::string& other_place) {
  constexpr uint64_t kMinFreeBytes = 100'000'000;
  const Path existing = nearest_existing(folder);
  std::error_code error;
  if (!std::filesystem::is_directory(existing, error) ||
      ::access(existing.c_str(), W_OK | X_OK) != 0) {
    return {"disk", kFailed, "cannot write " + contents + " to " + folder.string(),
            "make it a writable directory, or " + other_place};
  }
  const uint64_t free_bytes = std::filesystem::space(existing, error).available;
  if (error) return {"disk", kSkipped, folder.string() + ": " + error.message()};
  const std::string found =
      format_bytes(free_bytes) + " free for " + contents + " in " + folder.string();
  if (free_bytes >= std::max(wanted_bytes, kMinFreeBytes)) return {"disk", kOk, found};
  return {"disk", free_bytes < kMinFreeBytes ? kFailed : kWarning, found,
          "free some space, or " + other_place};
}

Check disk_check(const WorkerOptions& options, const Path& state_dir) {
  constexpr uint64_t kModelBytes = 5'000'000'000;
  const bool has_budget = options.disk_bytes > 0;
  Check state = folder_check(state_dir, has_budget ? "state and models" : "the worker's state",
                             options.disk_bytes, "pass another --state_dir");
  if (has_budget || state.outcome != kOk || options.role == "storage") return state;
  const auto hub = io::HubSettings::from_environment();
  if (!hub) return {"disk", kFailed, hub.error().message, "correct or unset that variable"};
  if (hub->offline) return state;
  return folder_check(hub->cache, "models", kModelBytes, "set HF_HOME to another directory");
}

// State directories are locked with flock(), and SQLite uses POSIX locks. The free space does not
// show a full quota, but a write does.
Status try_locked_write(const Path& folder) {
  const auto failure = [](const std::string& verb) {
    const std::string cause = std::strerror(errno);
    return fail(Code::kDisk, "cannot " + verb + " a file (" + cause + ")");
  };
  std::string name = folder / ".muster-doctor-XXXXXX";
  const Descriptor file(::mkstemp(name.data()));
  if (file.fd < 0) return failure("create");
  ::unlink(name.c_str());
  if (::flock(file.fd, LOCK_EX | LOCK_NB) != 0 || ::flock(file.fd, LOCK_UN) != 0 ||
      ::lockf(file.fd, F_TLOCK, 0) != 0) {
    return failure("lock");
  }
  if (::write(file.fd, name.data(), name.size()) < 0 || ::fsync(file.fd) != 0)
    return failure("write");
  return {};
}

Check file_system_check(const Path& state_dir) {
  const std::string use_local_disk = "set XDG_STATE_HOME or --state_dir to a local disk";
  const Path existing = nearest_existing(state_dir);
  if (::access((existing / ".").c_str(), W_OK) != 0) {
    return {"files", kSkipped, "the state directory is not writable"};
  }
  const FileSystem system = file_system_of(existing);
  const std::string found = state_dir.string() + " is on a " +
                            (system.is_shared ? "shared" : "local") + " file system (" +
                            system.type + ")";
  if (const Status written = try_locked_write(existing); !written) {
    return {"files", kFailed, found + ": " + written.error().message, use_local_disk};
  }
  if (system.local_lock_option.empty()) return {"files", kOk, found};
  return {
      "files", kWarning,
      found + " with " + system.local_lock_option + ", so other hosts do not see its locks",
      "never use one --state_dir or SQLite database from two hosts at once, or " + use_local_disk};
}

Check memory_check(const WorkerOptions& options) {
  constexpr uint64_t kSmallModelBytes = 2'000'000'000;
  const uint64_t usable = engine::usable_memory();
  if (usable == 0) return {"memory", kSkipped, "the size of the memory is unknown"};
  const bool is_limited = options.memory_bytes > 0 && options.memory_bytes < usable;
  const uint64_t bytes = is_limited ? options.memory_bytes : usable;
  const std::string found = format_bytes(bytes) + " for the engine";
  if (bytes >= kSmallModelBytes || options.role == "storage") return {"memory", kOk, found};
  const bool fits_any = bytes > kNativeEngine.working_bytes;
  return {"memory", fits_any ? kWarning : kFailed,
          found + (fits_any ? "; only very small models fit" : "; no model fits"),
          is_limited ? "raise --memory to 2GB or more"
                     : "raise the container's limit, or lend storage only (--role storage)"};
}

// A running engine answers a load of no model with a failure.
Status engine_answers(std::string_view name) {
  MUSTER_TRY(const auto child,
             io::EngineChild::start(host::engine_program(), std::string(name), {}));
  Json load = io::load_message({}, {.model = "/dev/null"});
  load.update({{"device", "cpu"}, {"threads", 1}});
  child->send(load);
  MUSTER_TRY(const auto reply, child->receive(std::chrono::minutes(2), -1));
  return reply ? Status() : fail(Code::kFailed, "it did not answer within 2 minutes");
}

Check engines_check(const WorkerOptions& options) {
  if (options.role == "storage") return {"engines", kSkipped, "not needed with --role storage"};
  if (const Status native = engine_answers(kNativeEngine.name); !native) {
    return {"engines", kFailed, "muster-engine does not run: " + native.error().message,
            "install muster again; muster-engine must be in the same directory"};
  }
  if (options.engine == kNativeEngine.name) return {"engines", kOk, "native"};
  if (options.engine == kLlamaEngine.name)
    return {"engines", kSkipped, "only the llama engine is used"};
  std::string found = "native";
  for (const EngineSpec& engine : kEngines) {
    if (engine.is_native() || engine.runs_packed || !engine.is_installed()) continue;
    // It is optional and slow to start; --benchmark tries it.
    if (engine.is_for_generation && options.engine != engine.name) continue;
    if (const Status runs = engine_answers(engine.name); !runs) {
      return {"engines", kFailed,
              std::string("the ") + engine.name + " engine does not run: " + runs.error().message,
              std::string("pass --engine native, or ") + engine.local_advice()};
    }
    found.append(" and ").append(engine.name);
  }
  const EngineSpec* named = find_engine(options.engine);
  const EngineSpec& wanted = named != nullptr ? *named : kFallbackEngine;
  if (wanted.is_installed()) return {"engines", kOk, found};
  const bool lacks_gpu_engine = options.device == "cuda" && llama_gpu_backends().empty();
  return {"engines", named != nullptr || lacks_gpu_engine ? kFailed : kOk, found + " only",
          std::string("GPUs and other model families need the ") + wanted.name +
              " engine, except for GGUF files; " + wanted.local_advice()};
}

Check gpu_check(const WorkerOptions& options) {
  if (options.device == "cpu" || options.engine == kNativeEngine.name) {
    return {"gpu", kSkipped, "not used with --device cpu or --engine native"};
  }
  auto probe = AbilityProbe::create(options);
  if (!probe) return {"gpu", kSkipped, "the engine is missing"};
  const AbilityProbe::Report report = probe->run();
  const std::string &cards = report.cards, &notice = report.abilities.notice();
  if (notice.empty())
    return {"gpu", kOk, cards.empty() ? "none; the worker computes on the CPU" : cards};
  return {"gpu", cards.empty() && options.device == "cuda" ? kFailed : kWarning,
          cards.empty() ? notice : cards + "; " + notice,
          "check the driver and the free memory with nvidia-smi, or pass --device cpu"};
}

}  // namespace

std::vector<Check> check_machine(const WorkerOptions& options, const Path& state_dir) {
  return {disk_check(options, state_dir), memory_check(options),
          engines_check(options),         gpu_check(options),
          file_system_check(state_dir),   check_llama_engine(options)};
}

}  // namespace muster::apps::doctor
