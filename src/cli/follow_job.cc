#include "cli/follow_job.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <optional>
#include <thread>
#include <utility>

#include "base/signals.h"
#include "cli/progress.h"
#include "cli/result_files.h"
#include "cli/results.h"
#include "cli/run_tasks.h"
#include "results/samples_file.h"
#include "wire/failure.h"
#include "wire/job_state.h"

namespace muster::cli {
namespace {

std::atomic<client::PoolClient*> interruptible = nullptr;

class JobFollower {
 public:
  JobFollower(client::PoolClient& pool, const JobOutput& output) : pool_(pool), output_(output) {}

  Status run(const pb::JobRequest& request) {
    MUSTER_TRY_STATUS(wait(request));
    return conclude();
  }

  // Returns the row of a job that has succeeded.
  Result<pb::JobRow> wait(const pb::JobRequest& request) {
    interruptible = &pool_;
    const auto reply = pool_.submit(request);
    if (reply) announce(*reply);
    if (!output_.json) pool_.on_unchanged = [this] { view_.show(row_); };
    const Status followed = reply ? follow(reply->job()) : fail(reply.error());
    interruptible = nullptr;
    pool_.on_unchanged = nullptr;
    view_.clear();
    const bool is_left = reply && !followed && followed.error().code == Code::kInterrupted;
    MUSTER_TRY_STATUS(is_left ? detached(reply->job()) : followed);
    if (row_.state() == pb::JOB_STATE_DONE) return row_;
    const std::string state(wire::to_word(row_.state()));
    if (output_.json) print(Json{{"type", "done"}, {"state", state}, {"reason", row_.reason()}});
    return fail(Code::kFailed, "job " + row_.job() + " " + state + ": " + row_.reason());
  }

 private:
  void announce(const pb::SubmitReply& reply) {
    const char* how = !reply.attached() ? "accepted"
                      : reply.state() == pb::JOB_STATE_DONE
                          ? "has already finished; use --force to run it again"
                          : "is already running; attached to it";
    if (output_.json) {
      print(Json{{"type", "accepted"},
                 {"job", reply.job()},
                 {"run", reply.run()},
                 {"attached", reply.attached()}});
    }
    view_.say("job " + reply.job() + " " + how);
  }

  static void print(const Json& line) {
    std::printf("%s\n", line.dump(-1, ' ', true).c_str());
    std::fflush(stdout);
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
      print(Json{{"type", "progress"},
                 {"settled", row_.settled_items()},
                 {"total", row_.total_items()},
                 {"reason", row_.reason()}});
    } else {
      view_.show(row_);
    }
    return true;
  }

  Status detached(const std::string& job) {
    view_.say(
        "detached; the job keeps running. Run the same command to attach again, or 'muster "
        "cancel " +
        job + "' to stop the job");
    return fail(Code::kInterrupted, "");
  }

  Status conclude() {
    const bool needs_json = output_.json || !output_.output_path.empty();
    const Json json =
        needs_json ? results::results_json(row_, output_.names, read_task_configs(pool_, row_))
                   : Json();
    // Write the files before the table, because stdout may be a closed pipe.
    const Status written = output_.output_path.empty() ? Status() : write_files(json);
    if (output_.json) {
      print(Json{{"type", "done"}, {"state", "done"}, {"results", json}});
    } else {
      std::printf("%s", results_table(row_).c_str());
      std::fflush(stdout);
    }
    return written;
  }

  // The results are written before the samples, which can fail, and again with their hashes.
  Status write_files(Json json) {
    MUSTER_TRY(const auto files,
               ResultFiles::begin(expanded(output_.output_path), output_.names.result_name()));
    MUSTER_TRY(const Path results, files.write_results(json));
    view_.say("results written to " + results.string());
    if (!output_.log_samples) return {};
    for (const pb::TaskResult& result : row_.result().tasks()) {
      MUSTER_TRY(const eval::TaskData task, read_run_task(pool_, row_, result));
      MUSTER_TRY(const Path samples, files.write_samples(task, [&](uint32_t item) {
        return pool_.answers(row_.job(), row_.run(), task.task, item);
      }));
      view_.say("samples written to " + samples.string());
      json["task_hashes"][task.task] = results::task_hash(task);
    }
    MUSTER_TRY_STATUS(files.write_results(json));
    return {};
  }

  client::PoolClient& pool_;
  const JobOutput& output_;
  ProgressView view_;
  pb::JobRow row_;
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
    pool->interrupt();
    // A client that is following a job detaches now. Limit the wait for a server that has not yet
    // accepted or rejected the job, for example because the Hub does not respond.
    constexpr timespec kPatience{3, 0};
    const bool is_again = sigtimedwait(&set, nullptr, &kPatience) > 0;
    if (!is_again && interruptible.load() == nullptr) sigwait(&set, &signal);
    _exit(130);
  }).detach();
}

Status submit_and_follow(client::PoolClient& pool, const pb::JobRequest& request,
                         const JobOutput& output) {
  return JobFollower(pool, output).run(request);
}

Result<pb::JobRow> submit_and_wait(client::PoolClient& pool, const pb::JobRequest& request,
                                   bool json) {
  const JobOutput output{.json = json};
  return JobFollower(pool, output).wait(request);
}

}  // namespace muster::cli
