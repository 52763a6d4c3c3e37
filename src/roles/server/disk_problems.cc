#include "roles/server/disk_problems.h"

#include "base/cause.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

// Empty while some member of the view may be able to write.
std::string storage_disk_problem(const Nodes& nodes, const pb::View& view) {
  for (const auto& member : view.members()) {
    const Nodes::Node* node = nodes.find(member.machine());
    if (node == nullptr || node->store_problem.empty()) return "";
  }
  for (const auto& [machine, node] : nodes.all()) {
    if (node.store_problem.empty()) continue;
    return "no storage node can write; free disk space on " + short_id(machine) +
           ", and the job continues (" + node.store_problem + ")";
  }
  return "";
}

}  // namespace

pb::JobProgress with_disk_problem(pb::JobProgress progress, const std::string& database_failure,
                                  const Nodes& nodes, const pb::View& view) {
  const std::string problem =
      database_failure.empty()
          ? storage_disk_problem(nodes, view)
          : "the server's database cannot be written; the answers are safe, and the job continues "
            "once it works and has disk space (" +
                database_failure + ")";
  if (problem.empty()) return progress;
  progress.set_reason(problem);
  progress.set_cause(to_string(Cause::kNone));
  return progress;
}

}  // namespace muster::roles::server
