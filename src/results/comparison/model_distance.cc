#include "results/comparison/model_distance.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <string_view>

namespace muster::results {
namespace {

Result<TokenLists> stored_token_lists(wire::ItemCursor& answers, size_t item) {
  MUSTER_TRY(const pb::ItemResult* answer, answers.at(item, 1));
  if (answer->responses().empty()) return fail(Code::kDataLoss, "an item has no answer");
  return decode_token_lists(answer->responses(0).token_lists());
}

Status check_same_tokens(const TokenLists& a, const TokenLists& b, size_t item,
                         const std::function<bool()>& shows_ids) {
  if (a.tokens == b.tokens && a.lists.size() == b.lists.size()) return {};
  const auto [in_a, in_b] = std::ranges::mismatch(a.tokens, b.tokens);
  const auto id = [](auto token, const TokenLists& of) {
    return token == of.tokens.end() ? std::string("none") : std::to_string(*token);
  };
  std::string text = "the models' tokens differ, first in text " + std::to_string(item + 1);
  if (a.tokens != b.tokens) {
    text += " at token " + std::to_string(in_a - a.tokens.begin() + 1);
    if (shows_ids()) text += " (id " + id(in_b, b) + " instead of " + id(in_a, a) + ")";
  }
  return fail(Code::kInvalidArgument,
              text + ". A KL divergence needs one tokenizer, with the same add_bos_token");
}

// 0 if it is not known.
uint32_t whole_input_hash(const pb::ItemResult& item) {
  const bool is_whole = !item.responses().empty() && item.responses(0).cut_to() == 0;
  return is_whole && !item.request_digest().empty() ? item.responses(0).input_hash() : 0;
}

}  // namespace

Result<eval::Divergence> read_divergence(const AnswerReaders& answers, size_t count,
                                         const std::function<DocumentPair(size_t)>& pair,
                                         const std::function<bool()>& shows_ids) {
  wire::ItemCursor in_a("run A", answers.a), in_b("run B", answers.b);
  eval::DivergenceEstimator estimator;
  for (size_t i = 0; i < count; ++i) {
    const DocumentPair place = pair(i);
    MUSTER_TRY(const TokenLists of_a, stored_token_lists(in_a, place.a));
    MUSTER_TRY(const TokenLists of_b, stored_token_lists(in_b, place.b));
    MUSTER_TRY_STATUS(check_same_tokens(of_a, of_b, place.a, shows_ids));
    estimator.add(of_a, of_b);
  }
  return estimator.result();
}

Result<int64_t> count_other_inputs(const AnswerReaders& answers) {
  MUSTER_TRY(const pb::ItemChunk of_a, answers.a(0));
  std::map<std::string_view, uint32_t> hashes;
  for (const pb::ItemResult& item : of_a.results()) {
    if (const uint32_t hash = whole_input_hash(item); hash != 0)
      hashes[item.request_digest()] = hash;
  }
  if (hashes.empty()) return 0;
  MUSTER_TRY(const pb::ItemChunk of_b, answers.b(0));
  return std::ranges::count_if(of_b.results(), [&](const pb::ItemResult& item) {
    const auto found = hashes.find(item.request_digest());
    const uint32_t hash = whole_input_hash(item);
    return found != hashes.end() && hash != 0 && hash != found->second;
  });
}

std::string divergence_number(double nats) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), nats < 1e5 ? "%.5f" : "%.3e", nats);
  return text.data();
}

Json divergence_json(const std::optional<eval::Divergence>& divergence) {
  const eval::Divergence known = divergence.value_or(eval::Divergence());
  Json json{{"kl", known.mean},
            {"kl_low", known.interval ? Json(known.interval->low) : Json()},
            {"kl_high", known.interval ? Json(known.interval->high) : Json()},
            {"kl_is_lower_bound", known.is_lower_bound},
            {"same_top_token", known.same_top_token},
            {"kl_tokens", known.tokens}};
  if (divergence) return json;
  for (Json& value : json) value = nullptr;
  return json;
}

}  // namespace muster::results
