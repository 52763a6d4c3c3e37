#pragma once

#include <functional>
#include <set>
#include <string>

#include "wire/pb.h"

// Who may see a run (docs/pools/private-runs.md). Privacy is part of a job's id, so only publishing
// makes the runs of one job differ.
namespace muster::wire {

// The user who asks about jobs. The default is a member of the pool who owns nothing.
struct JobViewer {
  bool sees_all = false;    // An operator, a coordinator or the pool itself.
  std::string name;         // Empty: the viewer owns no job.
  bool is_visitor = false;  // Someone on the website who has neither a session nor a token.
  // Of a visitor: whether they have this run's link. May be null.
  std::function<bool(const pb::JobRow&)> has_link{};
  // The key_of() of names that the viewer must not be shown. May be null.
  const std::set<std::string>* withheld_names = nullptr;

  static JobViewer all_seeing() { return {.sees_all = true, .name = ""}; }
  static JobViewer visitor() { return {.name = "", .is_visitor = true}; }
};

JobViewer job_viewer_of(const pb::Holder& holder);

// Whether the weights, the adapter or the tokenizer come from a directory.
bool has_paths(const pb::ModelPin& model);

// Whether the run's tasks, weights, adapter or tokenizer are a user's files. Their names and scores
// tell what a lab is working on.
bool is_lab_run(const pb::JobRow& run);

// Whether it is such a run, and neither its texts nor its scores are published.
bool is_hidden_from_visitors(const pb::JobRow& run);

// The visibility check. A private job is for its owner and operators, and a visitor needs the link
// of a run that is hidden from visitors. A run that fails it must be treated as one that does not
// exist. io/database/schema/private_jobs.h has it in SQL, without links.
bool may_see(const JobViewer& viewer, const pb::JobRow& job);

// A researcher's or a lender's name as the viewer gets it.
std::string shown_user_name(const JobViewer& viewer, const std::string& name);

// Replaces the details of a charge in a private job. A machine's record outlives the job and is
// shown to everyone, so the details stay in the job's own event log.
inline constexpr const char* kPrivateDifference = "an item of a private run";

bool is_private(const pb::Charge& charge);

}  // namespace muster::wire
