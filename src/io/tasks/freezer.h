#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>

#include "eval/data_source.h"
#include "host/lm_eval/task_process.h"
#include "host/ports.h"
#include "io/tasks/open_runs.h"
#include "io/tasks/page_server.h"
#include "io/tasks/shared_tasks.h"
#include "io/work_pool.h"

namespace muster::io {

// A coordinator's long computations: freezing a run's requests (frozen_run.h) and computing its
// metrics. Jobs that read data sets, other jobs and evaluations each have their own threads, so a
// download holds up neither of the other two. kMostWaiting commands of each may wait; one more is
// answered with kTryLater.
class Freezer final : public host::Compute {
 public:
  static constexpr size_t kMostWaiting = 10'000;

  // The arguments outlive the object. Stop `server` and `data` before it is destroyed, since the
  // destructor waits for running calls.
  Freezer(host::Inbox& inbox, PageServer& server, eval::DataSource& data,
          host::LmEvalSettings lm_eval = {})
      : inbox_(inbox), server_(server), data_(data), lm_eval_(std::move(lm_eval)) {}

  void freeze(pb::Role owner, const roles::FreezeRequests& freeze) override;
  void evaluate(pb::Role owner, const roles::Evaluate& evaluate) override;
  void read_appended(pb::Role owner, const roles::ReadAppended& command) override;
  void spill(const roles::SpillTexts& texts) override;

 private:
  host::Inbox& inbox_;
  PageServer& server_;
  eval::DataSource& data_;
  const host::LmEvalSettings lm_eval_;
  // By job: the flag that stops its latest evaluation. Only evaluate() uses the map.
  std::map<std::string, std::weak_ptr<std::atomic<bool>>> superseded_;
  SharedTasks shared_;
  OpenRuns open_runs_;
  WorkPool appended_reads_{4, kMostWaiting};  // A client waits, so no build may delay them.
  WorkPool with_data_sets_{4, kMostWaiting}, without_data_sets_{4, kMostWaiting};
  WorkPool evaluations_{2, kMostWaiting}, spills_{1, kMostWaiting};
  WorkPool lm_eval_builds_{2, kMostWaiting}, lm_eval_scores_{2, kMostWaiting};
  WorkPool early_lm_eval_scores_{1, kMostWaiting};  // They never delay another job's result.
};

}  // namespace muster::io
