#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/byte_size.h"
#include "wire/pb.h"
#include "wire/runs/troubles.h"
#include "wire/short_id.h"

// What `muster status`, the website and the server's log say about copies of the records.
namespace muster::wire {

inline bool is_recent_loss(const pb::View& view, int64_t now_ms) {
  return view.has_loss() && now_ms - view.loss().at_ms() < kTroubleReportedMs;
}

inline std::string loss_words(const pb::RecordLoss& loss) {
  const auto runs = [](uint32_t count, const std::string& kind) {
    return std::to_string(count) + " " + kind + (count == 1 ? " run" : " runs");
  };
  std::string words = "records were lost with the last storage node that had them";
  if (loss.live_runs() > 0)
    words += "; the answers of " + runs(loss.live_runs(), "unfinished") + " remain in the database";
  if (loss.finished_runs() > 0)
    words +=
        "; the results of " + runs(loss.finished_runs(), "finished") + " remain in the database";
  return words;
}

// `copy` is empty before the joiner's first report.
inline std::string copy_words(const pb::Member& joiner, const pb::CopyProgress& copy) {
  std::string words = "storage node " + short_id(joiner.machine()) + " is copying records";
  if (copy.runs() == 0) return words;
  return words + ": " + std::to_string(copy.copied_runs()) + " of " + std::to_string(copy.runs()) +
         " runs, " + format_bytes(copy.bytes()) + " so far";
}

// The view as far as it is true now. The server keeps the last member in it while that is away, and
// its joiner too. `status` lists at least the connected machines.
inline pb::View connected_view(const pb::PoolStatus& status) {
  pb::View view = status.view();
  const auto is_away = [&](const pb::Member& node) {
    return std::ranges::none_of(status.machines(), [&](const pb::Machine& machine) {
      return machine.machine() == node.machine() &&
             machine.role_flag() != pb::ROLE_FLAG_UNSPECIFIED;
    });
  };
  for (auto* nodes : {view.mutable_members(), view.mutable_joiners()})
    nodes->erase(std::remove_if(nodes->begin(), nodes->end(), is_away), nodes->end());
  if (view.members().empty() && !status.view().members().empty()) view.clear_joiners();
  return view;
}

// A sentence for a copy in progress, and one for a loss in the last day.
inline std::vector<std::string> storage_notices(const pb::View& view, const pb::CopyProgress& copy,
                                                int64_t now_ms) {
  std::vector<std::string> notices;
  if (!view.joiners().empty() && !view.members().empty())
    notices.push_back(copy_words(view.joiners(0), copy));
  if (is_recent_loss(view, now_ms)) notices.push_back(loss_words(view.loss()));
  return notices;
}

}  // namespace muster::wire
