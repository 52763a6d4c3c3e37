#include "io/database/kept/run_store.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "io/database/accounts/drawn_words.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/kept/copy_run.h"
#include "io/database/kept/store_lock.h"
#include "io/database/kept/unfinished_runs.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"

namespace muster::io {
namespace {

// Each attempt waits 5 s for a command that is storing or removing a large run.
constexpr int kMaxStoreWriteAttempts = 12;

// Calls `work`, which returns a Status or a Result, and calls it again while the database is busy.
template <typename Work>
auto try_on_database(Connection& database, int attempts, const Work& work) -> decltype(work()) {
  while (true) {
    try {
      return work();
    } catch (const std::exception& error) {
      const bool is_busy = database.passes(error);
      if (is_busy && --attempts > 0) continue;
      return fail(is_busy ? Code::kTryLater : Code::kDisk,
                  database.name() + ": " + reason_of(error));
    }
  }
}

Result<std::vector<pb::JobRow>> read_ended_runs(soci::session& sql) {
  const soci::rowset<std::string> texts =
      (sql.prepare << "SELECT row FROM jobs WHERE state IN " << list_of_what_is_over()
                   << " ORDER BY job, run");
  std::vector<pb::JobRow> rows;
  for (const std::string& text : texts) {
    if (!from_text(text, rows.emplace_back()))
      return fail(Code::kDisk, "a row of the table jobs cannot be read");
  }
  return rows;
}

// The server's own row of a job wins, since it is running or was the last to end.
roles::FoundJobs merge_found_jobs(const roles::FindJobs& find, roles::FoundJobs own,
                                  roles::FoundJobs kept) {
  if (own.rows.empty()) return kept;
  own.history = std::move(kept.history);
  const bool wants_all_runs = find.history == roles::FindJobs::History::kWithAllRuns;
  const auto key_of_row = [&](const pb::JobRow& row) {
    return std::pair(row.job(), wants_all_runs ? row.run() : 0);
  };
  std::set<std::pair<std::string, uint32_t>> keys;
  for (const pb::JobRow& row : own.rows) keys.insert(key_of_row(row));
  own.in_all += kept.in_all;
  for (pb::JobRow& row : kept.rows) {
    if (!keys.contains(key_of_row(row))) {
      own.rows.push_back(std::move(row));
    } else if (own.in_all > 0) {
      --own.in_all;
    }
  }
  if (wants_all_runs) std::ranges::sort(own.rows, {}, key_of_row);
  if (!find.named.empty()) return own;
  std::ranges::stable_sort(own.rows, std::greater(), &pb::JobRow::accepted_at_ms);
  size_t count = 0, bytes = 0;
  for (; count < own.rows.size(); ++count) {
    bytes += own.rows[count].ByteSizeLong();
    if (bytes > roles::kMostFound) break;
  }
  own.rows.resize(count);
  return own;
}

}  // namespace

RunStore::RunStore(Options options)
    : options_(std::move(options)),
      store_(Connection::to(DatabaseAddress::of_file(options_.file))),
      tables_(*store_),
      reserve_(options_.file.string() + ".reserve", options_.file) {}

Result<std::unique_ptr<RunStore>> RunStore::open(Options options) {
  const Path folder = options.file.parent_path();
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return fail(Code::kDisk, folder.string() + ": " + error.message());
  struct stat status {};
  if (::stat(folder.c_str(), &status) == 0 && (status.st_mode & 077) != 0)
    ::chmod(folder.c_str(), status.st_mode & 0700);
  // SQLite does not wait for another process that is turning a new file into a WAL database.
  MUSTER_TRY(std::optional<Descriptor> lock, lock_store(options.file));
  std::unique_ptr<RunStore> runs(new RunStore(std::move(options)));
  Connection& store = *runs->store_;
  MUSTER_TRY_STATUS(store.open());
  if (stored_schema(store) != kSchema) MUSTER_TRY_STATUS(bring_up_to_date(store));
  MUSTER_TRY_STATUS(try_on_database(store, kMaxStoreWriteAttempts, [&]() -> Status {
    pb::PoolRow pool = read_pool_row(store.session());
    if (!pool.pool().empty()) return {};
    pool.set_pool(drawn_id());  // The website signs its cursors with it.
    write_row(store.session(), pool);
    return {};
  }));
  // After a failure, their answers are only computed again.
  std::ignore = try_on_database(store, 1, [&] {
    runs->waiting_ = adopt_interrupted_runs(runs->options_.file, runs->options_.own_file, store);
    return Status();
  });
  runs->reserve_.adjust();
  lock.reset();
  runs->refresh_if_due();
  return runs;
}

// A store that cannot be written still serves what it has. Copying takes at most a tenth of the
// time.
void RunStore::refresh_if_due() {
  const auto start = std::chrono::steady_clock::now();
  if (!options_.shows_unfinished || start < next_refresh_) return;
  std::ignore = try_on_database(*store_, 1, [&]() -> Status {
    MUSTER_TRY(const Descriptor lock, lock_store(options_.file));
    refresh_snapshots(options_.file, *store_);
    return {};
  });
  next_refresh_ = start + 10 * (std::chrono::steady_clock::now() - start) + std::chrono::seconds(2);
}

// After a failure, the run is only not listed until it ends.
void RunStore::register_if_running(const roles::Commit& commit) {
  const auto is_running_job = [](const roles::Change& change) {
    const auto* job = std::get_if<roles::SaveJob>(&change);
    return job != nullptr && job->row.state() == pb::JOB_STATE_RUNNING;
  };
  if (registration_ || std::ranges::none_of(commit.changes, is_running_job)) return;
  registration_.emplace(-1);
  const auto lock = lock_store(options_.file);
  if (!lock) return;
  auto entry = register_command(options_.file, options_.own_file, options_.resume_command);
  if (!entry) return;
  registration_.emplace(std::move(*entry));
  options_.on_kept();
}

Status RunStore::tolerate(Status status) const {
  if (status || !options_.on_problem) return status;
  options_.on_problem(status.error());
  return {};
}

uint32_t RunStore::stored_run(const std::string& job, uint32_t run) const {
  const std::lock_guard lock(mutex_);
  const auto runs = moved_.find(job);
  if (runs == moved_.end()) return run;
  if (run == 0) return runs->second.rbegin()->second;
  const auto found = runs->second.find(run);
  return found == runs->second.end() ? run : found->second;
}

bool RunStore::has_moved(const std::string& job, uint32_t run) const {
  const std::lock_guard lock(mutex_);
  const auto runs = moved_.find(job);
  return runs != moved_.end() && runs->second.contains(run);
}

void RunStore::take_ended_runs(Connection& own) {
  const Status moved = try_on_database(own, 1, [&]() -> Status {
    MUSTER_TRY(const auto rows, read_ended_runs(own.session()));
    for (const pb::JobRow& row : rows) MUSTER_TRY_STATUS(move_run(own, row));
    return {};
  });
  if (!moved && options_.on_problem) options_.on_problem(moved.error());
}

// Other threads read the server's database first, so they find the run throughout.
Status RunStore::move_run(Connection& own, const pb::JobRow& row) {
  MUSTER_TRY(const Descriptor lock, lock_store(options_.file));
  MUSTER_TRY(const uint32_t number, try_on_database(*store_, kMaxStoreWriteAttempts, [&] {
               return copy_run(options_.own_file, row, *store_);
             }));
  options_.on_kept();
  known_jobs_.insert(row.job());
  {
    const std::lock_guard lock(mutex_);
    moved_[row.job()][row.run()] = number;
  }
  delete_copied_run(own, row);
  // The server is killed when its command ends, so closing the store never makes a checkpoint.
  // The run is safe without one.
  std::ignore = try_on_database(*store_, 1, [&] {
    store_->session() << "PRAGMA wal_checkpoint(PASSIVE)";
    return Status();
  });
  reserve_.adjust();
  return {};
}

Result<uint32_t> RunStore::add_run(const pb::JobRow& row, const wire::PackedJob& pages,
                                   const std::vector<std::vector<pb::ItemChunk>>& chunks) {
  MUSTER_TRY(const Descriptor lock, lock_store(options_.file));
  MUSTER_TRY(const uint32_t number, try_on_database(*store_, kMaxStoreWriteAttempts, [&] {
               return insert_run(row, pages, chunks, *store_);
             }));
  options_.on_kept();
  reserve_.adjust();
  return number;
}

Status RunStore::take_changes(roles::Commit& commit) {
  register_if_running(commit);
  std::vector<pb::Reason> reasons;
  std::vector<roles::ReviseJob> revisions;
  std::erase_if(commit.changes, [&](const roles::Change& change) {
    // The server's database may have other runs of the job.
    if (const auto* revision = std::get_if<roles::ReviseJob>(&change))
      revisions.push_back(*revision);
    const auto* save = std::get_if<roles::SaveReason>(&change);
    if (save == nullptr || !has_moved(save->reason.job(), save->reason.run())) return false;
    reasons.push_back(save->reason);
    reasons.back().set_run(stored_run(save->reason.job(), save->reason.run()));
    return true;
  });
  if (reasons.empty() && revisions.empty()) return {};
  return tolerate(try_on_database(*store_, kMaxStoreWriteAttempts, [&]() -> Status {
    MUSTER_TRY(const Descriptor lock, lock_store(options_.file));
    const bool removes =
        std::ranges::any_of(revisions, [](const auto& one) { return !one.removed.empty(); });
    std::optional<DiskReserve::Release> room;
    if (removes) room.emplace(reserve_);
    Transaction transaction(*store_);
    MUSTER_TRY_STATUS(migrate(*store_, kSchema));  // It only checks the version.
    for (const pb::Reason& reason : reasons) write_row(store_->session(), reason);
    for (const roles::ReviseJob& revision : revisions) revise_job(*store_, revision);
    MUSTER_TRY_STATUS(store_->still_there());
    transaction.commit();
    if (removes) reclaim_space(*store_);
    return {};
  }));
}

// A client that follows a job asks for its latest run. It gets the one that this server computed,
// even if another command, perhaps on another device, has stored a later one.
Result<roles::FoundJobs> RunStore::search(roles::FindJobs find) {
  const Transaction snapshot(*store_, Transaction::Kind::kSnapshot);
  find.run = stored_run(find.named, find.run);
  MUSTER_TRY(roles::FoundJobs found, tables_.find(find));
  if (find.with_items || find.history != roles::FindJobs::History::kNone || find.run == 0 ||
      found.rows.size() != 1 || found.rows.front().run() == find.run)
    return found;
  find.with_items = true;
  MUSTER_TRY(roles::FoundJobs computed, tables_.find(find));
  found.rows = std::move(computed.rows);
  found.reasons.clear();
  return found;
}

Result<roles::FoundJobs> RunStore::complete(const roles::FindJobs& find, roles::FoundJobs own) {
  if (find.named.empty()) refresh_if_due();  // Not while a client reads the items of a run.
  auto kept = try_on_database(*store_, 1, [&] { return search(find); });
  if (!kept) {
    if (own.rows.empty() && known_jobs_.contains(find.named)) return kept;
    MUSTER_TRY_STATUS(tolerate(fail(kept.error())));
    return own;
  }
  if (const auto waiting = waiting_.find(find.named);
      options_.shows_unfinished && waiting != waiting_.end() && kept->rows.empty()) {
    return fail(Code::kDisk,
                "it has had no room yet for job " + find.named + ", which waits in " +
                    waiting->second.parent_path().parent_path().string() +
                    "; free some disk space, for example with 'muster rm' of another run");
  }
  if (kept->rows.size() == 1) known_jobs_.insert(kept->rows.front().job());
  return merge_found_jobs(find, std::move(own), *std::move(kept));
}

}  // namespace muster::io
