#include "io/database/jobs/open_answers.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "io/database/jobs/voter_rows.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"
#include "wire/generation_limits.h"
#include "wire/job_state.h"

namespace muster::io {

const OpenAnswers::Source& OpenAnswers::source_of(const wire::RunKey& run) {
  const auto [entry, is_new] = sources_.try_emplace(run);
  if (!is_new) return entry->second;
  std::string text;
  sql_ << "SELECT " << abridged_row_of("jobs")
       << " FROM jobs WHERE job = :job AND run = " << run.run,
      soci::use(run.job), soci::into(text);
  if (!sql_.got_data() || !from_text(text, entry->second.row)) entry->second.row.Clear();
  entry->second.revoked = revoked_voters(sql_, run.job, run.run);
  return entry->second;
}

pb::ItemResult OpenAnswers::read(const wire::RunKey& run, std::vector<pb::OpenVotes> parts) {
  const Source& source = source_of(run);
  const auto is_revoked = [&](const pb::StoredVote& vote) {
    return source.revoked.contains(vote.machine());
  };
  pb::ItemResult found;
  size_t bytes = 0;
  for (pb::OpenVotes& part : parts) {
    // A failed run has reported its disputes, and the next one tries those items again.
    if (part.is_disputed() && run != own_ && source.row.state() == pb::JOB_STATE_FAILED) break;
    auto& votes = *part.mutable_votes();
    // The remaining votes may have the revoked machine's numbers.
    if (std::ranges::any_of(votes, is_revoked) &&
        std::ranges::any_of(votes, &pb::StoredVote::has_shared_numbers))
      break;
    votes.erase(std::remove_if(votes.begin(), votes.end(), is_revoked), votes.end());
    if (votes.empty()) break;
    read_open_texts(sql_, scope_.model, run, part);
    bytes += part.ByteSizeLong();
    if (bytes > wire::kMaxWholeTextBytes) break;
    found.set_request_digest(part.request_digest());
    *found.add_open_votes() = std::move(part);
  }
  if (run == own_) found.set_at_ms(1);
  return found;
}

pb::ItemResult OpenAnswers::find(const std::string& digest, bool of_other_runs) {
  const auto runs = located_.find(digest);
  if (runs == located_.end()) return {};
  if (const auto own = runs->second.find(own_); own != runs->second.end()) {
    pb::ItemResult found = read(own_, own->second);
    if (!found.open_votes().empty()) return found;
  }
  pb::ItemResult latest;
  if (only_own_ || !of_other_runs) return latest;
  int64_t latest_ms = 0;
  for (const auto& [run, parts] : runs->second) {
    const pb::JobRow& row = source_of(run).row;
    if (!wire::is_over(row.state()) || wire::reuse_scope(row).submitter != scope_.submitter ||
        row.accepted_at_ms() < latest_ms)
      continue;
    pb::ItemResult found = read(run, parts);
    if (found.open_votes().empty()) continue;
    latest = std::move(found);
    latest_ms = row.accepted_at_ms();
  }
  return latest;
}

}  // namespace muster::io
