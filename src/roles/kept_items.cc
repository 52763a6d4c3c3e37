#include "roles/kept_items.h"

#include <algorithm>

#include "roles/stored_answers.h"
#include "wire/results/item_marks.h"

namespace muster::roles {
namespace {

bool are_cut_alike(const pb::ItemChunk& a, const pb::ItemChunk& b) {
  return a.first() == b.first() && a.results_size() == b.results_size();
}

bool has_result(const pb::ItemResult& item) {
  return wire::is_settled(item.marks()) || wire::is_failed(item.marks());
}

// It replaces an open item's unfinished answer, perhaps by none.
bool reports_unfinished(const pb::ItemResult& item) {
  return item.marks() == 0 && item.responses().empty() && !item.request_digest().empty();
}

// `results` are the chunk's, with `said` in them.
pb::ItemChunk kept_unfinished(const pb::ItemChunk& before, const pb::ItemChunk& results,
                              const pb::ItemChunk& said) {
  if (before.results().empty() && std::ranges::none_of(said.results(), is_unfinished_answer))
    return {};
  pb::ItemChunk kept = said;
  for (int i = 0; i < kept.results_size(); ++i) {
    pb::ItemResult& item = *kept.mutable_results(i);
    const bool is_settled =
        are_cut_alike(results, said) && wire::is_settled(results.results(i).marks());
    const bool is_news = has_result(item) || reports_unfinished(item);
    if (!is_news && are_cut_alike(before, said)) item = before.results(i);
    if (is_settled || !is_unfinished_answer(item)) item.Clear();
  }
  return std::ranges::any_of(kept.results(), is_unfinished_answer) ? kept : pb::ItemChunk();
}

}  // namespace

pb::ItemChunk kept_items(const pb::ItemChunk& before, const SaveItems& save) {
  pb::ItemChunk kept = save.chunk;
  const bool is_cut_alike = are_cut_alike(before, kept);
  for (int i = 0; i < kept.results_size(); ++i) {
    pb::ItemResult& result = *kept.mutable_results(i);
    const bool was_settled = is_cut_alike && wire::is_settled(before.results(i).marks());
    if (wire::is_settled(result.marks())) {
      result.set_at_ms(was_settled ? before.results(i).at_ms() : save.at_ms);
    } else if (was_settled || (is_cut_alike && !wire::is_failed(result.marks()))) {
      result = before.results(i);
    } else if (reports_unfinished(result)) {
      result.Clear();
    }
  }
  return kept;
}

KeptChunkParts kept_chunk(const KeptChunkParts& before, const SaveItems& save,
                          const std::set<std::string>& revoked) {
  KeptChunkParts kept;
  kept.results =
      reports_only_unfinished(save.chunk) ? before.results : kept_items(before.results, save);
  kept.unfinished = kept_unfinished(before.unfinished, kept.results, save.chunk);
  keep_own_votes(before.results, revoked, kept.results);
  keep_own_votes(before.unfinished, revoked, kept.results);
  keep_own_votes(before.unfinished, revoked, kept.unfinished);
  return kept;
}

bool reports_only_unfinished(const pb::ItemChunk& chunk) {
  return std::ranges::any_of(chunk.results(), reports_unfinished) &&
         std::ranges::none_of(chunk.results(), has_result);
}

}  // namespace muster::roles
