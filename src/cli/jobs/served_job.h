#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "cli/jobs/run_plan.h"
#include "cli/jobs/sweep.h"
#include "client/pool_client.h"
#include "served/journal.h"
#include "served/server_info.h"

namespace muster::cli {

// Runs the jobs of served models (docs/internals/kept-runs.md#served-runs). `pool` is this
// command's own, and only reads the kept runs: it gets neither the key nor a job.
class ServedJobs {
 public:
  ServedJobs(client::PoolClient& pool, Sweep& sweep) : pool_(pool), sweep_(sweep) {}

  // Takes the place of submit_job(). It returns when the run is kept, and the sweep then finds it
  // like any run that has ended. After an error, the same command resumes.
  Status run(const RunPlan& plan, SweepJob& job);

 private:
  struct Model {
    served::ServerInfo info;
    std::string commit;         // It is the same for all jobs of the command.
    std::optional<Error> stop;  // Why no further job can succeed.
  };
  // A server's replies can change the token limits, which makes another job.
  struct Attempt {
    std::vector<eval::TaskData> tasks;
    std::vector<uint32_t> stated_limits{};
    // The tasks with room for thinking, unless they have it already.
    std::optional<std::vector<eval::TaskData>> with_room{};
    // The journal and the requests of the attempt that had none.
    const served::Journal* earlier = nullptr;
    std::vector<Digest> earlier_digests{};
  };
  Result<Model*> examine(const served::Endpoint& endpoint);
  Status run_tasks(const RunPlan& plan, SweepJob& job, const served::Endpoint& endpoint,
                   const pb::JobRequest& request, Model& model, Attempt attempt);

  client::PoolClient& pool_;
  Sweep& sweep_;
  std::map<std::string, Model> models_;  // By name.
};

}  // namespace muster::cli
