#include "roles/kept_items.h"

#include <algorithm>

#include "roles/stored_answers.h"
#include "wire/results/item_marks.h"

namespace muster::roles {
namespace {

bool are_cut_alike(const pb::ItemChunk& a, const pb::ItemChunk& b) {
  return a.first() == b.first() && a.results_size() == b.results_size();
}

bool has_one_vote(const pb::ItemResult& item) {
  return item.segment_votes() == 1 || item.reused_from().votes() == 1 ||
         std::ranges::count_if(item.votes(), supports_answer) == 1;
}

}  // namespace

pb::ItemChunk kept_items(const pb::ItemChunk& before, const SaveItems& save,
                         const std::set<std::string>& revoked) {
  pb::ItemChunk kept = save.chunk;
  const bool is_cut_alike = are_cut_alike(before, kept);
  for (int i = 0; i < kept.results_size(); ++i) {
    pb::ItemResult& result = *kept.mutable_results(i);
    const bool was_settled = is_cut_alike && wire::is_settled(before.results(i).marks());
    // It has failed after all, because that vote was contradicted.
    if (was_settled && wire::is_failed(result.marks()) && has_one_vote(before.results(i))) continue;
    if (wire::is_settled(result.marks())) {
      result.set_at_ms(was_settled ? before.results(i).at_ms() : save.at_ms);
    } else if (was_settled || (is_cut_alike && !wire::is_failed(result.marks()))) {
      result = before.results(i);
    }
  }
  keep_own_votes(before, revoked, kept);
  return kept;
}

}  // namespace muster::roles
