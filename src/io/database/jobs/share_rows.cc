#include "io/database/jobs/share_rows.h"

#include <algorithm>
#include <map>

namespace muster::io {
namespace {

struct Share {
  long long items = 0, agreed = 0, charged = 0;
  long long first_ms = INT64_MAX, at_ms = 0;  // When the first item was there, and the last.
};

// One that came late was computed all the same.
std::map<std::string, Share> shares_of(const roles::SaveItems& save) {
  std::map<std::string, Share> shares;
  for (const pb::ItemResult& result : save.chunk.results()) {
    const long long at = result.at_ms() == 0 ? save.at_ms : result.at_ms();
    for (const pb::ItemVote& vote : result.votes()) {
      if (vote.reused()) continue;
      Share& share = shares[vote.machine()];
      share.first_ms = std::min(share.first_ms, at);
      share.at_ms = std::max(share.at_ms, at);
      ++share.items;
      share.agreed += vote.agrees() ? 1 : 0;
      share.charged += vote.charged() ? 1 : 0;
    }
  }
  return shares;
}

}  // namespace

void write_shares(soci::session& sql, const roles::SaveItems& save) {
  const std::string& task = save.chunk.task();
  const auto run = static_cast<long long>(save.run),
             chunk = static_cast<long long>(save.chunk.chunk());
  sql << "DELETE FROM machine_shares WHERE job = :job AND run = :run AND task = :task AND chunk = "
         ":chunk",
      soci::use(save.job), soci::use(run), soci::use(task), soci::use(chunk);
  for (const auto& [machine, share] : shares_of(save)) {
    sql << "INSERT INTO machine_shares (job, run, task, chunk, machine, first_ms, at_ms, items, "
           "agreed, charged) VALUES (:job, :run, :task, :chunk, :machine, :first, :at, :items, "
           ":agreed, :charged)",
        soci::use(save.job), soci::use(run), soci::use(task), soci::use(chunk), soci::use(machine),
        soci::use(share.first_ms), soci::use(share.at_ms), soci::use(share.items),
        soci::use(share.agreed), soci::use(share.charged);
  }
}

}  // namespace muster::io
