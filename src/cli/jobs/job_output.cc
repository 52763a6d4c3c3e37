#include "cli/jobs/job_output.h"

#include <cstdio>

#include "cli/jobs/joined_runs.h"
#include "cli/output/result_files.h"
#include "cli/output/results.h"
#include "client/job_pages.h"
#include "results/samples_file.h"
#include "wire/job_state.h"
#include "wire/results/task_notes.h"

namespace muster::cli {

// The results are written before the samples, which can fail, and again with their hashes.
Result<Path> write_job_files(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                             const results::TypedNames& names, const JobOutput& output,
                             ProgressView& view) {
  Json json = joined_results(pool, runs, names);
  MUSTER_TRY(const auto files,
             ResultFiles::begin(expanded(output.output_path), names.result_name()));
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
