#include "apps/daemon/lender_report.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <tuple>
#include <utility>

#include "base/disk/file_system.h"
#include "base/printable.h"
#include "cli/local/daemon_process.h"
#include "io/hub/hub_cache.h"

namespace muster::apps {
namespace {

constexpr std::chrono::seconds kBusySaveInterval{5}, kIdleSaveInterval{60};
constexpr std::chrono::minutes kTotalsInterval{10};  // During a long job.
constexpr size_t kMaxPendingSaves = 64;

// The totals belong to a machine's key, which may have been deleted since.
cli::WorkerStatus earlier_status(const LenderReport::Setup& setup) {
  const auto status = cli::read_worker_status(setup.state_dir);
  if (status && status->machine == setup.machine) return *status;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return {.since_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count()};
}

// A change of these is saved at once.
auto headline_of(const cli::WorkerStatus& status) {
  return std::tie(status.is_connected, status.job, status.is_loading, status.is_outside_hours,
                  status.is_paused, status.paused_until_ms);
}

uint64_t record_store_bytes(const Path& state_dir) {
  uint64_t bytes = 0;
  for (const char* name : {"records.db", "records.db-wal"}) {
    std::error_code missing;
    const uint64_t size = std::filesystem::file_size(state_dir / name, missing);
    if (!missing) bytes += size;
  }
  return bytes;
}

}  // namespace

LenderReport::LenderReport(const WorkerOptions& options, Setup setup)
    : setup_(std::move(setup)),
      running_(cli::mark_worker_as_running(setup_.state_dir)),
      earlier_(earlier_status(setup_)),
      logs_totals_(!options.daemon.logs_briefly && options.role != "storage"),
      status_{
          .machine = setup_.machine,
          .server = setup_.server,
          .is_supervised = cli::has_supervisor(),
          .computes = options.role != "storage",
          .threads = static_cast<uint64_t>(options.threads),
          .memory_bytes = options.memory_bytes,
          .disk_limit_bytes = options.disk_bytes,
          .hours = options.hours,
          .may_use_gpus = options.device != "cpu",
          .since_ms = earlier_.since_ms,
          .answers = earlier_.answers,
          .computed_ms = earlier_.computed_ms,
          .model_folder = (options.disk_bytes > 0 ? setup_.state_dir : setup_.hub_cache).string(),
          .hub_repositories = earlier_.hub_repositories},
      logged_answers_(earlier_.answers) {
  if (!options.hours.empty()) {
    if (const auto hours = cli::LendingHours::parse(options.hours)) hours_ = *hours;
  }
  const auto save_last = [this](std::deque<Save> all) {
    all.back().logs_totals = std::ranges::any_of(all, &Save::logs_totals);
    save(std::move(all.back()));
  };
  thread_.emplace(save_last, kMaxPendingSaves);
}

LenderReport::~LenderReport() {
  thread_.reset();
  if (was_connected_) save({status_, logs_totals_});
}

void LenderReport::update(const roles::worker::Activity& activity, bool is_connected) {
  const cli::WorkerStatus before = status_;
  status_.is_connected = is_connected;
  status_.job = activity.job;
  status_.model = activity.model;
  status_.is_loading = activity.is_loading;
  status_.is_outside_hours = hours_ && !hours_->contains_now();
  is_paused_ = status_.is_paused = activity.is_paused;
  status_.paused_until_ms = activity.paused_until_ms;
  status_.answers = earlier_.answers + activity.answers;
  status_.computed_ms =
      earlier_.computed_ms + static_cast<uint64_t>(activity.computed / milliseconds(1));
  if (status_.disk_limit_bytes == 0) {
    status_.hub_repositories.insert(activity.hub_repositories.begin(),
                                    activity.hub_repositories.end());
  }
  log_changes(before);
  was_connected_ |= is_connected;
  // A machine that has never joined has no status.
  if (!was_connected_ && earlier_.machine.empty()) return;

  const auto now = Clock::now();
  const bool has_totals = status_.answers > logged_answers_ &&
                          (status_.job.empty() || now - logged_at_ >= kTotalsInterval);
  if (has_totals || status_.job.empty()) logged_at_ = now;
  if (has_totals) logged_answers_ = status_.answers;
  const bool is_due =
      saved_at_ == Clock::time_point() ||
      now - saved_at_ >= (status_.job.empty() ? kIdleSaveInterval : kBusySaveInterval);
  if (!is_due && !has_totals && headline_of(status_) == headline_of(before)) return;
  saved_at_ = now;
  if (thread_) (void)thread_->put({status_, has_totals && logs_totals_});
}

void LenderReport::log_changes(const cli::WorkerStatus& before) const {
  if (status_.is_paused &&
      (!before.is_paused || status_.paused_until_ms != before.paused_until_ms)) {
    spdlog::info("{}: computing nothing, with no model in memory",
                 cli::pause_phrase(status_.paused_until_ms));
  } else if (before.is_paused && !status_.is_paused) {
    spdlog::info("resumed");
  }
}

pb::MachineUsage LenderReport::usage() const {
  constexpr size_t kMaxHoursBytes = 200;
  pb::MachineUsage usage;
  usage.set_computed_s((status_.computed_ms + 500) / 1000);
  usage.set_model_bytes(model_bytes_);
  usage.set_record_bytes(record_bytes_);
  usage.set_disk_limit_bytes(status_.disk_limit_bytes);
  usage.set_hours(printable(status_.hours, kMaxHoursBytes));
  return usage;
}

void LenderReport::save(Save request) {
  cli::WorkerStatus& status = request.status;
  status.model_bytes = bytes_in_tree(setup_.state_dir / "downloads") +
                       bytes_in_tree(setup_.state_dir / "shared-weights");
  if (status.disk_limit_bytes == 0) {
    const io::HubCache cache(setup_.hub_cache, /*no_links=*/false);
    const uint64_t own_bytes = status.model_bytes;
    for (const std::string& name : status.hub_repositories)
      status.model_bytes += bytes_in_tree(cache.top(name));
    if (own_bytes == status.model_bytes) {
      status.model_folder = setup_.state_dir.string();
    } else if (own_bytes > 0) {
      status.model_folder += " and " + setup_.state_dir.string();
    }
  }
  status.record_bytes = record_store_bytes(setup_.state_dir);
  model_bytes_ = status.model_bytes;
  record_bytes_ = status.record_bytes;
  if (status != written_ && cli::write_worker_status(setup_.state_dir, status)) written_ = status;
  if (!request.logs_totals) return;
  spdlog::info("contributed {}; disk: {}", cli::contribution_phrase(status),
               printable(cli::disk_phrase(status), 1000));
}

}  // namespace muster::apps
