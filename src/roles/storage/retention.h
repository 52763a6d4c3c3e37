#pragma once

#include <set>
#include <utility>
#include <vector>

#include "roles/repeat.h"
#include "roles/role.h"
#include "wire/records/run_key.h"

namespace muster::roles::storage {

// Knows of which runs the disk may have records, and deletes those that the server no longer lists.
//
// The server lists the kept runs only to the nodes of the view. A former storage node therefore
// asks for that list for as long as it has records.
class Retention {
 public:
  explicit Retention(std::set<wire::RunKey> on_disk) : on_disk_(std::move(on_disk)) {}

  // Call it before a record of the run is written.
  void note_write(const wire::RunKey& run) { on_disk_.insert(run); }

  // Begins a write under `next_write` that deletes the runs which `listed` lacks, and returns those
  // runs. It does nothing while such a write is under way. `listed` is ordered by key.
  std::set<wire::RunKey> drop_unlisted(const std::vector<pb::LiveJob>& listed, WriteId& next_write,
                                       Effects& effects);
  // Returns whether the write was a deletion. After a failure, the next one includes its runs.
  [[nodiscard]] bool settle(const Stored& stored);
  [[nodiscard]] bool is_dropping() const { return write_ != 0; }

  // For a node outside the view, whose latest state is `state`.
  void ask_for_list(Instant now, const pb::PoolState& state, Effects& effects);

 private:
  std::set<wire::RunKey> on_disk_, dropping_;
  WriteId write_ = 0;
  Repeat asking_;
};

}  // namespace muster::roles::storage
