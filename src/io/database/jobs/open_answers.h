#pragma once

#include <soci/soci.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "io/database/schema/open_vote_rows.h"
#include "wire/model/reuse_scope.h"
#include "wire/pb.h"
#include "wire/records/run_key.h"

namespace muster::io {

// Finds the stored votes on open items that a run may use: its own, and those of its researcher's
// other runs (docs/internals/reuse.md). The methods throw what SOCI throws.
class OpenAnswers {
 public:
  // `own` is the run that asks. `sql` outlives the object.
  OpenAnswers(soci::session& sql, wire::ReuseScope scope, wire::RunKey own, bool only_own)
      : sql_(sql), scope_(std::move(scope)), own_(std::move(own)), only_own_(only_own) {}

  // Prepares find() for these digests instead of earlier ones. There is at least one.
  void locate(const std::vector<std::string>& digests) {
    located_ = read_open_votes(sql_, scope_.model, digests);
  }

  // An item with the `open_votes` of one run: the own, or else the latest with a dispute, or else
  // the latest that has ended. It has none if no run has a vote that counts.
  //
  // Only a dispute comes before `answer`, and only a later one if two votes have confirmed that. A
  // run with --force ends the disputes of earlier ones.
  struct Settled {
    wire::RunKey run;
    int64_t confirmed_at_ms = 0;  // 0: it has one vote.
  };
  [[nodiscard]] pb::ItemResult find(const std::string& digest,
                                    const std::optional<Settled>& answer);

  // Whether that run, or a later one of the researcher, has ended with the machine in a dispute. A
  // vote that only this machine gave in that run is then not reused.
  [[nodiscard]] bool is_doubted(const std::string& machine, const wire::RunKey& run);

 private:
  struct Source {
    pb::JobRow row;  // Abridged. Empty if there is no such run.
    std::set<std::string> revoked;
  };
  const Source& source_of(const wire::RunKey& run);
  pb::ItemResult read(const wire::RunKey& run, std::vector<pb::OpenVotes> parts);
  bool has_doubted_vote(const pb::ItemResult& found, const wire::RunKey& run);

  soci::session& sql_;
  wire::ReuseScope scope_;
  wire::RunKey own_;
  bool only_own_;
  std::map<std::string, OpenVotesByRun> located_;
  std::map<wire::RunKey, Source> sources_;
  std::optional<PartiesByRun> parties_;  // Read when it is first needed.
};

bool has_dispute(const pb::ItemResult& found);

// Whether another run of its researcher has left a dispute on the same model since this one began.
bool has_later_dispute(soci::session& sql, const pb::JobRow& run);

}  // namespace muster::io
