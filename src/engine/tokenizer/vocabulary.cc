#include "engine/tokenizer/vocabulary.h"

#include <algorithm>

namespace muster::engine {

Result<Vocabulary> Vocabulary::load(const Json& entries) {
  if (!entries.is_object()) return fail(Code::kDataLoss, "model.vocab must be an object");
  Vocabulary out;
  out.texts_.reserve(entries.size());
  for (const auto& [text, id] : entries.get_ref<const Json::object_t&>()) {
    const bool fits = id.is_number_unsigned() && id.get<uint64_t>() <= INT32_MAX;
    if (!fits) return fail(Code::kDataLoss, "model.vocab: '" + text + "' has an invalid token id");
    out.ids_.push_back(id.get<TokenId>());  // An object's keys are distinct.
    out.by_id_.emplace_back(out.ids_.back(), static_cast<uint32_t>(out.texts_.insert(text)));
  }
  auto& by_id = out.by_id_;
  if (!std::is_sorted(by_id.begin(), by_id.end())) std::sort(by_id.begin(), by_id.end());
  const auto same_id = [](const auto& a, const auto& b) { return a.first == b.first; };
  out.has_unique_ids_ = std::adjacent_find(by_id.begin(), by_id.end(), same_id) == by_id.end();
  return out;
}

std::optional<std::string_view> Vocabulary::text(TokenId id) const {
  const auto found = std::lower_bound(by_id_.begin(), by_id_.end(), std::pair(id, uint32_t{0}));
  if (found == by_id_.end() || found->first != id) return std::nullopt;
  return texts_[found->second];
}

}  // namespace muster::engine
