#include "roles/kept_items.h"

#include "wire/results/item_marks.h"

namespace muster::roles {

pb::ItemChunk kept_items(const pb::ItemChunk& before, const SaveItems& save) {
  pb::ItemChunk kept = save.chunk;
  const bool is_cut_alike =
      before.first() == kept.first() && before.results_size() == kept.results_size();
  for (int i = 0; i < kept.results_size(); ++i) {
    pb::ItemResult& result = *kept.mutable_results(i);
    const bool was_settled = is_cut_alike && wire::is_settled(before.results(i).marks());
    if (wire::is_settled(result.marks())) {
      result.set_at_ms(was_settled ? before.results(i).at_ms() : save.at_ms);
    } else if (was_settled || (is_cut_alike && !wire::is_failed(result.marks()))) {
      result = before.results(i);
    }
  }
  return kept;
}

}  // namespace muster::roles
