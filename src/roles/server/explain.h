#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "roles/server/state/reasons.h"
#include "roles/server/state/situation.h"
#include "wire/visibility.h"

namespace muster::roles::server {

// How a machine is, in a few words for a table: "idle", "storage, lent to 3fa9c2".
[[nodiscard]] std::string state_of(const Situation& pool, const std::string& machine,
                                   const Nodes::Node& node, const wire::JobViewer& viewer = {});

// Why machines have no work. What is the same for all of them is looked up once, so that a list of
// ten thousand costs a look at each. Valid for the call it is made for.
class WhyIdle {
 public:
  explicit WhyIdle(const Situation& pool, const wire::JobViewer& viewer = {});

  // In words, as "no job is running", with what the machine lacked as a store; empty: there is
  // nothing to say, since it works or coordinates. Of one that is quarantined others say why.
  [[nodiscard]] std::string of(const std::string& machine, const Nodes::Node& node) const;

 private:
  [[nodiscard]] std::string without_work(const std::string& machine, const Nodes::Node& node) const;
  [[nodiscard]] std::string why_not_lent(const std::string& machine, const Nodes::Node& node) const;

  const Situation& pool_;
  std::string example_job_;  // The first that is not queued.
  bool hides_job_ = false;   // The viewer may not see the job that the reasons refer to.
};

// Machines whose names begin so: connected, or known from before. None begins with nothing.
[[nodiscard]] std::set<std::string> machines_named(const Situation& pool,
                                                   const std::string& prefix);

// What the database has to be asked for explain(); none: what is known here is enough.
[[nodiscard]] std::optional<FindJobs> search_for(const Situation& pool, const std::string& what,
                                                 const wire::JobViewer& viewer = {});

// Why the job or machine whose name begins so is as it is, and what happened to it; of what is over
// as the database has found it, as far as it could. A failure, if there is none, or more than one.
[[nodiscard]] pb::WhyReply explain(const Situation& pool, const Reasons& reasons,
                                   const std::string& what, const Result<FoundJobs>& found,
                                   const wire::JobViewer& viewer = {});

}  // namespace muster::roles::server
