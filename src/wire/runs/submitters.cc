#include "wire/runs/submitters.h"

#include <algorithm>

#include "base/name_key.h"

namespace muster::wire {
namespace {

int index_of_submitter(const std::string& researcher, const pb::JobRow& run) {
  const std::vector<pb::Submitter> all = submitters_of(run);
  const std::string key = muster::key_of(researcher);
  const auto found = std::ranges::find_if(
      all, [&](const pb::Submitter& one) { return muster::key_of(one.researcher()) == key; });
  return found == all.end() ? -1 : static_cast<int>(found - all.begin());
}

}  // namespace

std::vector<pb::Submitter> submitters_of(const pb::JobRow& run) {
  std::vector<pb::Submitter> all(run.submitters().begin(), run.submitters().end());
  if (all.empty()) all.emplace_back().set_researcher(run.researcher());
  return all;
}

bool is_submitter(const std::string& researcher, const pb::JobRow& run) {
  return index_of_submitter(researcher, run) >= 0;
}

bool may_change(const JobViewer& viewer, const pb::JobRow& run) {
  return submitter_index(viewer, run) >= 0;
}

int submitter_index(const JobViewer& viewer, const pb::JobRow& run) {
  const int own = muster::key_of(viewer.name).empty() ? -1 : index_of_submitter(viewer.name, run);
  return own >= 0 || !viewer.sees_all ? own : std::max(0, index_of_submitter("", run));
}

std::string run_name(const JobViewer& viewer, const pb::JobRow& run) {
  if (run.submitters().empty()) return "";
  int index = submitter_index(viewer, run);
  if (index < 0 && run.has_published_scores()) index = index_of_submitter(run.researcher(), run);
  return index < 0 ? "" : run.submitters(index).name();
}

void hide_other_submitters(const JobViewer& viewer, pb::JobRow& run) {
  if (run.submitters().empty()) return;
  const int index = submitter_index(viewer, run);
  const pb::Submitter own = index < 0 ? pb::Submitter() : run.submitters(index);
  run.clear_submitters();
  if (index >= 0) *run.add_submitters() = own;
}

std::string own_run_name(const pb::JobRow& run) {
  return run.submitters().empty() ? "" : run.submitters(0).name();
}

}  // namespace muster::wire
