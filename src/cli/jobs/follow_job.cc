#include "cli/jobs/follow_job.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "base/printable.h"
#include "base/signals.h"
#include "cli/jobs/joined_runs.h"
#include "cli/local/local_run.h"
#include "cli/output/result_files.h"
#include "cli/output/results.h"
#include "client/job_pages.h"
#include "results/samples_file.h"
#include "wire/failure.h"
#include "wire/job_state.h"
#include "wire/results/task_notes.h"

namespace muster::cli {
namespace {

std::atomic<client::PoolClient*> interruptible = nullptr;
std::atomic<bool> was_interrupted = false;

// Never destroyed, because the signal thread may read it while the program exits.
struct LastWords {
  std::mutex mutex;
  std::string text;
};
LastWords& last_words() {
  static auto* const words = new LastWords;
  return *words;
}

void print_last_words() {
  const std::lock_guard lock(last_words().mutex);
  if (last_words().text.empty()) return;
  std::fprintf(stderr, "\nmuster: %s\n", printable(last_words().text, 4000).c_str());
}

class JobFollower {
 public:
  JobFollower(client::PoolClient& pool, const JobOutput& output) : pool_(pool), output_(output) {}

  Status run(const pb::JobRequest& request) {
    MUSTER_TRY_STATUS(wait(request));
    return conclude();
  }

  Status resume(const pb::JobRow& row) {
    row_ = row;
    if (!wire::is_over(row.state())) {
      const InterruptScope scope(pool_);
      MUSTER_TRY_STATUS(follow_or_detach(row.job()));
    }
    MUSTER_TRY_STATUS(outcome());
    return conclude();
  }

  // Returns the row of a job that has succeeded.
  Result<pb::JobRow> wait(const pb::JobRequest& request) {
    const InterruptScope scope(pool_);
    MUSTER_TRY(const auto reply, pool_.submit(request));
    if (output_.json) print_json_line(accepted_line(reply));
    view_.say(acceptance_text(reply));
    page_ = reply.page();
    MUSTER_TRY_STATUS(follow_or_detach(reply.job()));
    MUSTER_TRY_STATUS(outcome());
    return row_;
  }

 private:
  Status follow_or_detach(const std::string& job) {
    if (!output_.json) pool_.on_unchanged = [this] { view_.show(row_); };
    Status followed = follow(job);
    pool_.on_unchanged = nullptr;
    view_.clear();
    return !followed && followed.error().code == Code::kInterrupted ? detached(job) : followed;
  }

  [[nodiscard]] Status outcome() const {
    if (row_.state() == pb::JOB_STATE_DONE) return {};
    if (output_.json) {
      print_json_line(Json{
          {"type", "done"}, {"state", wire::to_word(row_.state())}, {"reason", row_.reason()}});
    }
    return fail(job_failure(row_));
  }

  // Watches until the job is over, through lost servers and coordinators.
  Status follow(const std::string& job) {
    std::optional<Error> failure;
    for (bool told = false; !over_ && !failure;) {
      std::string waits = "lost the connection to the server; retrying";
      const Status watched = pool_.watch(job, [&](const pb::JobUpdate& update) {
        if (update.has_failure()) {
          const Error error = wire::to_error(update.failure());
          error.code == Code::kTryLater ? void(waits = error.message) : void(failure = error);
          return false;
        }
        if (const Status possible = check_can_run_locally(update.row()); !possible) {
          failure = possible.error();
          return false;
        }
        told = false;
        return see(update);
      });
      const bool is_over = !watched && watched.error().code != Code::kUnavailable;
      if (is_over) return watched;  // Interrupted, or not allowed any more.
      if (over_ || failure) break;
      if (!std::exchange(told, true)) view_.say(waits);
      std::this_thread::sleep_for(std::chrono::seconds(1));
    }
    return failure ? fail(*failure) : Status();
  }

  bool see(const pb::JobUpdate& update) {
    row_ = update.row();
    if (!update.message().empty()) view_.say(update.message());
    over_ = wire::is_over(row_.state());
    if (over_) return false;
    if (output_.json) {
      print_json_line(progress_line(row_));
    } else {
      view_.show(row_);
    }
    return true;
  }

  Status detached(const std::string& job) {
    if (output_.detaches_silently) return fail(Code::kInterrupted, "");
    if (runs_locally()) return fail(Code::kInterrupted, kLocalRunInterrupted);
    view_.say(
        "detached; the job keeps running. Run the same command to attach again, or 'muster "
        "cancel " +
        job + "' to stop the job");
    return fail(Code::kInterrupted, "");
  }

  Status conclude() {
    if (output_.scorer) {
      MUSTER_TRY(row_, client::score_local_tasks(pool_, *output_.scorer, row_));
    }
    // Write the files before the table, because stdout may be a closed pipe.
    const Result<Path> written =
        output_.output_path.empty() ? Path() : write_job_files(pool_, {row_}, output_, view_);
    if (output_.json) {
      print_json_line(results_line(pool_, {row_}, output_.names));
    } else {
      std::printf("%s", results_table(row_).c_str());
      std::fflush(stdout);
      view_.say(summary_line(row_, page_));
    }
    return written ? Status() : fail(written.error());
  }

  client::PoolClient& pool_;
  const JobOutput& output_;
  ProgressView view_;
  pb::JobRow row_;
  std::string page_;
  bool over_ = false;
};

}  // namespace

// Ctrl-C detaches, and so does being told to end: the job goes on without us. Waited for, since a
// first process of a container ends on nothing that it does not wait for; what a script has this
// ignore stays ignored. interrupt() takes locks, so a thread calls it.
void watch_for_interrupt() {
  const sigset_t set = ending_signals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  std::thread([set] {
    int signal = 0;
    sigwait(&set, &signal);
    client::PoolClient* const pool = interruptible.load();
    if (pool == nullptr) _exit(130);  // Nothing is asked for yet, or all is there.
    was_interrupted = true;
    pool->interrupt();
    // A client that is following a job detaches now. Limit the wait for a server that has not yet
    // accepted or rejected the job, for example because the Hub does not respond.
    constexpr timespec kPatience{3, 0};
    const bool is_again = sigtimedwait(&set, nullptr, &kPatience) > 0;
    if (!is_again && interruptible.load() == nullptr) sigwait(&set, &signal);
    print_last_words();
    _exit(130);
  }).detach();
}

InterruptScope::InterruptScope(client::PoolClient& pool) { interruptible = &pool; }

InterruptScope::~InterruptScope() {
  interruptible = nullptr;
  set_last_words("");
}

bool InterruptScope::is_interrupted() { return was_interrupted; }

void InterruptScope::set_last_words(const std::string& text) {
  const std::lock_guard lock(last_words().mutex);
  last_words().text = text;
}

Status submit_and_follow(client::PoolClient& pool, const pb::JobRequest& request,
                         const JobOutput& output) {
  return JobFollower(pool, output).run(request);
}

Result<pb::JobRow> submit_and_wait(client::PoolClient& pool, const pb::JobRequest& request,
                                   bool json) {
  const JobOutput output{.json = json, .detaches_silently = json};
  return JobFollower(pool, output).wait(request);
}

Status follow_and_report(client::PoolClient& pool, const pb::JobRow& row, const JobOutput& output) {
  return JobFollower(pool, output).resume(row);
}

Result<pb::JobRow> current_row(client::PoolClient& pool, const std::string& job) {
  Result<pb::JobRow> row = fail(Code::kUnavailable, "lost the connection to the server");
  MUSTER_TRY_STATUS(pool.watch(job, [&](const pb::JobUpdate& update) {
    row = update.row();
    if (update.has_failure()) row = fail(wire::to_error(update.failure()));
    return false;
  }));
  return row;
}

// The results are written before the samples, which can fail, and again with their hashes.
Result<Path> write_job_files(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                             const JobOutput& output, ProgressView& view) {
  Json json = joined_results(pool, runs, output.names);
  MUSTER_TRY(const auto files,
             ResultFiles::begin(expanded(output.output_path), output.names.result_name()));
  MUSTER_TRY(Path results, files.write_results(json));
  view.say("results written to " + results.string());
  if (!output.log_samples) return results;
  for (const pb::JobRow& row : runs) {
    for (const pb::TaskResult& result : row.result().tasks()) {
      MUSTER_TRY(const eval::TaskData task, client::read_run_task(pool, row, result));
      MUSTER_TRY(const Path samples, files.write_samples(task, result, [&](uint32_t item) {
        return pool.answers(row.job(), row.run(), task.task, item);
      }));
      view.say("samples written to " + samples.string());
      json["task_hashes"][task.task] = results::task_hash(task, result);
    }
  }
  return files.write_results(json);
}

std::string acceptance_text(const pb::SubmitReply& reply) {
  const char* how = !reply.attached() ? "accepted"
                    : reply.state() == pb::JOB_STATE_DONE
                        ? "has already finished; use --force to run it again"
                        : "is already running; attached to it";
  return "job " + reply.job() + " " + how;
}

Error job_failure(const pb::JobRow& row) {
  return {Code::kFailed,
          "job " + row.job() + " " + std::string(wire::to_word(row.state())) + ": " + row.reason()};
}

Json accepted_line(const pb::SubmitReply& reply) {
  return {{"type", "accepted"},
          {"job", reply.job()},
          {"run", reply.run()},
          {"attached", reply.attached()}};
}

Json progress_line(const pb::JobRow& row) {
  return {{"type", "progress"},
          {"settled", row.settled_items()},
          {"total", row.total_items()},
          {"machines", row.activity().machines()},
          {"limit", row.activity().limit()},
          {"reason", row.reason()}};
}

Json results_line(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                  const results::TypedNames& names) {
  const pb::JobRow joined = joined_run(runs);
  return {{"type", "done"},
          {"state", "done"},
          {"results", joined_results(pool, runs, names)},
          {"table", results_table(joined)},
          {"notes", wire::result_notes(joined.result())}};
}

void print_json_line(const Json& line) {
  std::printf("%s\n", line.dump(-1, ' ', true).c_str());
  std::fflush(stdout);
}

}  // namespace muster::cli
