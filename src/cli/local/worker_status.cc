#include "cli/local/worker_status.h"

#include <fcntl.h>

#include <type_traits>

#include "base/byte_size.h"
#include "base/printable.h"
#include "cli/output/times.h"
#include "wire/short_id.h"

namespace muster::cli {
namespace {

constexpr const char* kWorkerStatusFile = "status.json";
// Testing the state directory's own lock would take it, and could keep a worker from starting.
constexpr const char* kWorkerStatusLock = "status.lock";
constexpr size_t kMaxWorkerStatusBytes = size_t{4} << 20;

template <typename Fields, typename Visit>
void visit_worker_status(Fields& status, const Visit& visit) {
  visit("machine", status.machine);
  visit("server", status.server);
  visit("connected", status.is_connected);
  visit("supervised", status.is_supervised);
  visit("computes", status.computes);
  visit("job", status.job);
  visit("model", status.model);
  visit("loading", status.is_loading);
  visit("outside_hours", status.is_outside_hours);
  visit("paused", status.is_paused);
  visit("paused_until_ms", status.paused_until_ms);
  visit("threads", status.threads);
  visit("memory_bytes", status.memory_bytes);
  visit("disk_limit_bytes", status.disk_limit_bytes);
  visit("hours", status.hours);
  visit("may_use_gpus", status.may_use_gpus);
  visit("since_ms", status.since_ms);
  visit("answers", status.answers);
  visit("computed_ms", status.computed_ms);
  visit("model_bytes", status.model_bytes);
  visit("record_bytes", status.record_bytes);
  visit("model_folder", status.model_folder);
  visit("hub_repositories", status.hub_repositories);
}

struct flock whole_file_lock() {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return lock;
}

bool is_worker_running(const Path& state_dir) {
  const Descriptor file(::open((state_dir / kWorkerStatusLock).c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock = whole_file_lock();
  return file.fd >= 0 && ::fcntl(file.fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

std::string computing_time(uint64_t ms) {
  const uint64_t whole_s = (ms + 500) / 1000, minutes = (whole_s + 30) / 60;
  if (whole_s < 90) return std::to_string(whole_s) + " s";
  if (minutes < 60) return std::to_string(minutes) + " min";
  return std::to_string(minutes / 60) + " h " + std::to_string(minutes % 60) + " min";
}

struct WorkerState {
  const char* word;
  std::string phrase;  // Follows "This machine".
};

WorkerState worker_state(const WorkerStatus& status) {
  if (!status.is_running) return {"stopped", "is not lent now, because its worker is not running"};
  if (status.is_paused) return {"paused", "is " + pause_phrase(status.paused_until_ms)};
  if (status.is_outside_hours) return {"outside_hours", "is outside its lending hours"};
  if (!status.job.empty()) {
    const std::string what = status.model + " for job " + wire::short_id(status.job);
    if (status.is_loading) return {"loading", "is loading " + what};
    return {"computing", "is running " + what};
  }
  if (!status.is_connected) return {"connecting", "is trying to reach its pool"};
  if (!status.computes) return {"storing", "only stores records (--role storage)"};
  return {"idle", "is waiting for work"};
}

std::string limits_phrase(const WorkerStatus& status) {
  std::string text;
  const auto add = [&text](bool is_set, const std::string& limit) {
    if (is_set) text.append(text.empty() ? "" : ", ").append(limit);
  };
  add(status.threads > 0,
      std::to_string(status.threads) + (status.threads == 1 ? " thread" : " threads"));
  add(status.memory_bytes > 0, format_bytes(status.memory_bytes) + " of memory");
  add(status.disk_limit_bytes > 0, format_bytes(status.disk_limit_bytes) + " of disk for models");
  add(!status.may_use_gpus, "no GPU");
  add(!status.hours.empty(), "only during " + status.hours);
  return text.empty() ? "none" : text;
}

Json stored_worker_status(const WorkerStatus& status) {
  Json json;
  visit_worker_status(status, [&json](const char* key, const auto& value) { json[key] = value; });
  return json;
}

}  // namespace

Descriptor mark_worker_as_running(const Path& state_dir) {
  Descriptor file(
      ::open((state_dir / kWorkerStatusLock).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  struct flock lock = whole_file_lock();
  if (file.fd >= 0) (void)::fcntl(file.fd, F_OFD_SETLK, &lock);
  return file;
}

Status write_worker_status(const Path& state_dir, const WorkerStatus& status) {
  const Json json = stored_worker_status(status);
  return write_file_atomically(state_dir / kWorkerStatusFile,
                               json.dump(1, ' ', true, Json::error_handler_t::replace) + "\n");
}

std::optional<WorkerStatus> read_worker_status(const Path& state_dir) {
  const auto json = parse_json(
      read_file(state_dir / kWorkerStatusFile, kMaxWorkerStatusBytes).value_or(std::string()),
      kMaxWorkerStatusBytes);
  if (!json || !json->is_object()) return std::nullopt;
  WorkerStatus status;
  try {
    visit_worker_status(status, [&json](const char* key, auto& value) {
      if (json->contains(key)) value = json->at(key).get<std::decay_t<decltype(value)>>();
    });
  } catch (const Json::exception&) {
    return std::nullopt;
  }
  status.is_running = is_worker_running(state_dir);
  if (!status.is_running) {
    status.is_connected = status.is_loading = status.is_outside_hours = false;
    status.job = status.model = "";
  }
  return status;
}

Json worker_status_json(const WorkerStatus& status) {
  Json json{{"state", worker_state(status).word}};
  json.update(stored_worker_status(status));
  for (const char* key : {"supervised", "computes", "loading", "outside_hours"}) json.erase(key);
  return json;
}

std::string worker_status_text(const WorkerStatus& status) {
  constexpr size_t kMaxLineBytes = 1000;
  std::string text;
  for (const std::string& line :
       {"This machine (" + wire::short_id(status.machine) + ") " + worker_state(status).phrase +
            ".",
        "Pool:         " + status.server +
            (status.is_connected ? ", connected" : ", not connected"),
        "Limits:       " + limits_phrase(status), "Contributed:  " + contribution_phrase(status),
        "Disk:         " + disk_phrase(status)}) {
    text += printable(line, kMaxLineBytes) + "\n";
  }
  return text;
}

std::string pause_phrase(int64_t paused_until_ms) {
  return "paused until " +
         (paused_until_ms > 0 ? local_time(paused_until_ms) : "'muster machine resume'");
}

std::string contribution_phrase(const WorkerStatus& status) {
  const std::string time = local_time(status.since_ms);
  return std::to_string(status.answers) + (status.answers == 1 ? " answer in " : " answers in ") +
         computing_time(status.computed_ms) + " of computing since " +
         time.substr(0, time.find(' '));
}

std::string disk_phrase(const WorkerStatus& status) {
  std::string models = status.model_bytes == 0 ? "no models"
                                               : format_bytes(status.model_bytes) +
                                                     " of models in " + status.model_folder;
  if (status.record_bytes == 0) return models;
  return models + ", " + format_bytes(status.record_bytes) + " of stored records";
}

}  // namespace muster::cli
