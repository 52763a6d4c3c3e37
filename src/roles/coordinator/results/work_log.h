#pragma once

#include <optional>
#include <string>
#include <vector>

#include "roles/coordinator/results/activity.h"
#include "roles/coordinator/results/forecast.h"
#include "roles/coordinator/results/report.h"
#include "roles/coordinator/results/task_times.h"
#include "roles/coordinator/results/timeline.h"
#include "roles/coordinator/scheduling/bottleneck.h"

namespace muster::roles::coordinator {

// Records how a job spends its time, for its progress reports and for the timeline in its result.
class WorkLog {
 public:
  // `report`, and the parts that `situation` refers to, outlive the object.
  WorkLog(Instant start, size_t redundancy, const Situation& situation, Report& report)
      : redundancy_(redundancy),
        situation_(situation),
        report_(report),
        timeline_(start),
        task_times_(start),
        bottlenecks_(start) {}

  // All time until `now` went into building the requests.
  void on_frozen(Instant now, bool needs_lm_eval);
  // The machine has gained or lost a lease.
  void on_leases_changed(Instant now, const std::string& machine);
  // The figures of a running job. A new bottleneck also becomes an event of the report.
  pb::Activity activity(Instant now, const std::vector<std::string>& released);
  // As in the last activity().
  [[nodiscard]] std::optional<double> seconds_left() const { return forecast_.seconds_left; }
  // Adds the timeline so far to a report every few seconds, so that it outlasts this assignment.
  void report_timeline(Instant now, pb::JobProgress& progress);
  // Called once, at the end. The job began to lease items at `started`. After a limit or a subset,
  // it also adds the time of a full run.
  void add_timeline(Instant now, Instant started, pb::JobResult& result);

 private:
  [[nodiscard]] bool do_checks_dominate(Instant now);
  void add_cut_notice(Instant now, pb::Activity& activity);

  size_t redundancy_;
  Situation situation_;
  Report& report_;
  Timeline timeline_;
  TaskTimes task_times_;
  Bottlenecks bottlenecks_;
  TokenRate token_rate_;
  Forecaster forecaster_;
  Forecast forecast_;
  Instant first_ready_{}, last_unanswered_{};
  Instant timeline_due_{};
  std::optional<Instant> cuts_noticed_at_;
};

}  // namespace muster::roles::coordinator
