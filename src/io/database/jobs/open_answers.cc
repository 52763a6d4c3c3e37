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
namespace {

// Empty if there is no such run.
pb::JobRow read_abridged_row(soci::session& sql, const wire::RunKey& run) {
  std::string text;
  sql << "SELECT " << abridged_row_of("jobs")
      << " FROM jobs WHERE job = :job AND run = " << run.run,
      soci::use(run.job), soci::into(text);
  pb::JobRow row;
  if (!sql.got_data() || !from_text(text, row)) row.Clear();
  return row;
}

}  // namespace

bool has_dispute(const pb::ItemResult& found) {
  return std::ranges::any_of(found.open_votes(), &pb::OpenVotes::is_disputed);
}

const OpenAnswers::Source& OpenAnswers::source_of(const wire::RunKey& run) {
  const auto [entry, is_new] = sources_.try_emplace(run);
  if (is_new)
    entry->second = {read_abridged_row(sql_, run), revoked_voters(sql_, run.job, run.run)};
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

bool OpenAnswers::is_doubted(const std::string& machine, const wire::RunKey& run) {
  if (!parties_) parties_ = parties_to_disputes(sql_, scope_.model, 0);
  return std::ranges::any_of(*parties_, [&](const auto& entry) {
    if (!entry.second.contains(machine)) return false;
    const Source& later = source_of(entry.first);
    const auto disagrees = [&](const std::string& other) {
      return other != machine && !later.revoked.contains(other);
    };
    return wire::is_over(later.row.state()) && std::ranges::any_of(entry.second, disagrees) &&
           later.row.accepted_at_ms() >= source_of(run).row.accepted_at_ms() &&
           wire::reuse_scope(later.row).researcher == scope_.researcher;
  });
}

bool OpenAnswers::has_doubted_vote(const pb::ItemResult& found, const wire::RunKey& run) {
  return std::ranges::any_of(found.open_votes(), [&](const pb::OpenVotes& part) {
    return part.votes_size() == 1 && is_doubted(part.votes(0).machine(), run);
  });
}

pb::ItemResult OpenAnswers::find(const std::string& digest, const std::optional<Settled>& answer) {
  const auto runs = located_.find(digest);
  if (runs == located_.end()) return {};
  if (const auto own = runs->second.find(own_); own != runs->second.end()) {
    pb::ItemResult found = read(own_, own->second);
    if (!found.open_votes().empty()) return found;
  }
  if (only_own_) return {};
  std::multimap<int64_t, const wire::RunKey*> by_age;
  if (answer) by_age.emplace(source_of(answer->run).row.accepted_at_ms(), nullptr);
  for (const auto& [run, parts] : runs->second) {
    const pb::JobRow& row = source_of(run).row;
    const bool is_outdated =
        answer && wire::is_over(row.state()) && row.ended_at_ms() < answer->confirmed_at_ms;
    if (!row.job().empty() && !is_outdated &&
        wire::reuse_scope(row).researcher == scope_.researcher)
      by_age.emplace(row.accepted_at_ms(), &run);
  }
  pb::ItemResult best;
  for (const auto& [accepted_ms, run] : by_age) {
    const pb::JobRow& row = source_of(run == nullptr ? answer->run : *run).row;
    if (row.request().force()) best.Clear();
    if (run == nullptr) continue;
    pb::ItemResult found = read(*run, runs->second.at(*run));
    const bool is_first_vote = !answer && wire::is_over(row.state()) && !has_dispute(best) &&
                               wire::reuse_scope(row).submitter == scope_.submitter;
    if (has_dispute(found) ||
        (is_first_vote && !found.open_votes().empty() && !has_doubted_vote(found, *run)))
      best = std::move(found);
  }
  return best;
}

bool has_later_dispute(soci::session& sql, const pb::JobRow& run) {
  const wire::ReuseScope scope = wire::reuse_scope(run);
  const auto is_of_researcher = [&](const auto& entry) {
    return entry.first != wire::run_key(run) &&
           wire::reuse_scope(read_abridged_row(sql, entry.first)).researcher == scope.researcher;
  };
  return std::ranges::any_of(parties_to_disputes(sql, scope.model, run.accepted_at_ms()),
                             is_of_researcher);
}

}  // namespace muster::io
