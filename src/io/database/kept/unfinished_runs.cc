#include "io/database/kept/unfinished_runs.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <tuple>
#include <utility>
#include <vector>

#include "base/cause.h"
#include "base/digest.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/kept/copy_run.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"
#include "wire/model/hidden_paths.h"
#include "wire/results/item_marks.h"
#include "wire/route.h"
#include "wire/runs/unfinished_run.h"

namespace muster::io {
namespace {

// The latest schema that changed a table of copy_run.h. An older command's runs can be copied too.
constexpr long long kSchemaOfRunTables = 15;

// Its file has the command on the first line, and then the database's path.
struct RegisteredCommand {
  Path database;
  std::string resume_command;
  bool is_running = false;
};

Path command_registry(const Path& store) { return store.string() + ".commands"; }

// It deletes the entries of commands that have ended and removed their folders.
std::vector<RegisteredCommand> read_registry(const Path& store) {
  constexpr size_t kMaxEntryBytes = 64U << 10;
  std::vector<RegisteredCommand> commands;
  std::error_code error, ignored;
  auto entry = std::filesystem::directory_iterator(command_registry(store), error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const std::string text = read_file(entry->path(), kMaxEntryBytes).value_or("");
    const Descriptor file(::open(entry->path().c_str(), O_RDWR | O_CLOEXEC));
    const bool is_locked = ::flock(file.fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    const size_t end = text.find('\n');
    RegisteredCommand command{text.substr(end + 1), text.substr(0, end), is_locked};
    if (std::filesystem::is_regular_file(command.database, ignored)) {
      commands.push_back(std::move(command));
    } else if (!is_locked) {
      std::filesystem::remove(entry->path(), ignored);
    }
  }
  return commands;
}

std::vector<pb::JobRow> read_runs_in_state(soci::session& sql, pb::JobState state) {
  const std::string word(wire::to_word(state));
  const soci::rowset<std::string> texts =
      (sql.prepare << "SELECT row FROM jobs WHERE state = :state", soci::use(word));
  std::vector<pb::JobRow> rows;
  for (const std::string& text : texts) {
    if (!from_text(text, rows.emplace_back())) rows.pop_back();
  }
  return rows;
}

// `command` is null if its folder is gone.
void describe_snapshot(const RegisteredCommand* command, pb::JobRow& run) {
  const bool is_running = command != nullptr && command->is_running;
  run.set_state(pb::JOB_STATE_CANCELLED);
  run.set_cause(
      muster::to_string(is_running ? Cause::kCommandRunning : Cause::kCommandInterrupted));
  std::string reason = "incomplete, with " + std::to_string(run.settled_items());
  if (run.total_items() > 0) reason += " of " + std::to_string(run.total_items());
  reason += " answers";
  if (is_running) {
    reason += " so far";
  } else if (command == nullptr || !wire::route_of(run.request()).ends_by_itself()) {
    reason += "; it cannot be resumed";
  } else if (command->resume_command.empty()) {
    reason += "; to resume it, repeat its command in the same directory";
  } else {
    reason += "; resume it with: " + command->resume_command;
  }
  run.set_reason(reason);
}

// The stored row of a running job lacks its progress.
void add_stored_progress(soci::session& sql, pb::JobRow& run) {
  int64_t settled = 0, total = 0;
  for (const pb::TaskMarks& task : read_marks(sql, run.job(), run.run())) {
    total += std::ssize(task.marks());
    for (const char mark : task.marks()) settled += wire::is_settled(wire::marks_of(mark)) ? 1 : 0;
  }
  run.set_settled_items(settled);
  run.set_total_items(std::max(total, run.total_items()));
  long long last_ms = 0;
  sql << "SELECT COALESCE(MAX(at_ms), 0) FROM machine_shares WHERE job = :job AND run = "
      << run.run(),
      soci::use(run.job()), soci::into(last_ms);
  run.set_ended_at_ms(std::max<int64_t>(last_ms, run.accepted_at_ms()));
}

bool is_same_run(const pb::JobRow& a, const pb::JobRow& b) {
  return a.job() == b.job() && a.accepted_at_ms() == b.accepted_at_ms();
}

bool was_removed_from_store(soci::session& sql, const pb::JobRow& run) {
  long long count = 0;
  sql << "SELECT COUNT(*) FROM removed_runs WHERE job = :job AND accepted_ms = "
      << run.accepted_at_ms(),
      soci::use(run.job()), soci::into(count);
  return count > 0;
}

// The command could not store these, for example for lack of space.
void copy_ended_runs(const Path& database, Connection& source, Connection& store,
                     std::vector<pb::JobRow>& snapshots, WaitingRuns& waiting) {
  std::vector<pb::JobRow> runs;
  for (const auto state : {pb::JOB_STATE_CANCELLED, pb::JOB_STATE_FAILED, pb::JOB_STATE_DONE}) {
    for (pb::JobRow& run : read_runs_in_state(source.session(), state)) {
      std::erase_if(snapshots, [&](const pb::JobRow& old) { return is_same_run(old, run); });
      if (was_removed_from_store(store.session(), run)) continue;
      waiting[run.job()] = database;
      runs.push_back(std::move(run));
    }
  }
  for (const pb::JobRow& run : runs) {
    if (copy_run(database, run, store)) waiting.erase(run.job());
  }
}

// Takes the command's runs out of `snapshots`. Returns false if they may not all be known.
bool copy_snapshots(const RegisteredCommand& command, Connection& store,
                    std::vector<pb::JobRow>& snapshots, WaitingRuns& waiting) {
  try {
    const auto source = Connection::to(DatabaseAddress::of_file(command.database));
    if (!source->open()) return false;
    const long long schema = stored_schema(*source);
    if (schema < kSchemaOfRunTables || schema > kSchema) return false;
    if (!command.is_running) copy_ended_runs(command.database, *source, store, snapshots, waiting);
    for (pb::JobRow& run : read_runs_in_state(source->session(), pb::JOB_STATE_RUNNING)) {
      add_stored_progress(source->session(), run);
      describe_snapshot(&command, run);
      wire::drop_template_files(run);
      run.clear_activity();
      bool is_current = false;
      std::erase_if(snapshots, [&](const pb::JobRow& old) {
        if (!is_same_run(old, run)) return false;
        is_current = old.reason() == run.reason() &&
                     old.partial().tasks_size() == run.partial().tasks_size();
        return true;
      });
      if (!is_current && !was_removed_from_store(store.session(), run))
        std::ignore = copy_run(command.database, run, store);
    }
    return true;
  } catch (const std::exception&) {
    return false;
  }
}

std::vector<pb::JobRow> read_snapshots(Connection& store) {
  std::vector<pb::JobRow> runs = read_runs_in_state(store.session(), pb::JOB_STATE_CANCELLED);
  std::erase_if(runs, [](const pb::JobRow& run) { return !wire::is_snapshot(run); });
  return runs;
}

// Such a run finished before the snapshot was taken, so it has reused none of its answers.
bool follows_finished_run(soci::session& sql, const pb::JobRow& snapshot) {
  const soci::rowset<std::string> texts =
      (sql.prepare << "SELECT " << abridged_row_of("jobs")
                   << " FROM jobs WHERE job = :job AND state = 'done' AND run < " << snapshot.run(),
       soci::use(snapshot.job()));
  for (const std::string& text : texts) {
    pb::JobRow done;
    if (from_text(text, done) && done.request().setup() == snapshot.request().setup()) return true;
  }
  return false;
}

// They would hide the result of their job.
void remove_needless_snapshots(Connection& store) {
  for (const pb::JobRow& run : read_snapshots(store)) {
    if (wire::is_running_snapshot(run) || run.request().force() ||
        !follows_finished_run(store.session(), run))
      continue;
    Transaction transaction(store);
    revise_job(store, {.job = run.job(), .removed = {run.run()}});
    transaction.commit();
  }
}

}  // namespace

WaitingRuns adopt_interrupted_runs(const Path& store_file, const Path& own_database,
                                   Connection& store) {
  std::vector<pb::JobRow> snapshots = read_snapshots(store);
  WaitingRuns waiting;
  for (const RegisteredCommand& command : read_registry(store_file)) {
    if (!command.is_running && command.database != own_database)
      copy_snapshots(command, store, snapshots, waiting);
  }
  remove_needless_snapshots(store);
  return waiting;
}

Result<Descriptor> register_command(const Path& store, const Path& database,
                                    const std::string& resume_command) {
  read_registry(store);
  std::error_code error;
  std::filesystem::create_directories(command_registry(store), error);
  const Path entry = command_registry(store) / sha256(database.string()).hex().substr(0, 16);
  MUSTER_TRY_STATUS(write_file_atomically(entry, resume_command + "\n" + database.string()));
  Descriptor lock(::open(entry.c_str(), O_RDWR | O_CLOEXEC));
  if (::flock(lock.fd, LOCK_EX | LOCK_NB) == 0) return lock;
  std::filesystem::remove(entry, error);  // Without the lock, the run would seem interrupted.
  return fail(Code::kDisk, entry.string() + " cannot be locked");
}

void refresh_snapshots(const Path& store_file, Connection& store) {
  std::vector<pb::JobRow> orphans = read_snapshots(store);
  bool is_uncertain = false;
  WaitingRuns waiting;
  for (const RegisteredCommand& command : read_registry(store_file))
    is_uncertain |= !copy_snapshots(command, store, orphans, waiting) && command.is_running;
  if (is_uncertain) orphans.clear();
  for (pb::JobRow& run : orphans) {
    const std::string before = run.reason();
    describe_snapshot(nullptr, run);
    if (run.reason() == before) continue;
    Transaction transaction(store);
    write_row(store.session(), run);
    count_withdrawal(store.session());
    transaction.commit();
  }
  remove_needless_snapshots(store);
}

}  // namespace muster::io
