#include "roles/coordinator/state/drafts.h"

#include <algorithm>

#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

bool has_text(const Item& item, uint64_t text) {
  const auto& votes = item.votes.all();
  return std::any_of(votes.begin(), votes.end(), [&](const Vote& v) { return v.text == text; });
}

}  // namespace

uint64_t tokens_hash(const pb::Response& response) {
  pb::Draft draft;
  *draft.mutable_token_ids() = response.token_ids();
  const Digest digest = sha256(draft.SerializeAsString());
  uint64_t hash = 0;
  for (const char byte : digest.view().substr(0, sizeof hash)) {
    hash = hash << 8 | static_cast<unsigned char>(byte);
  }
  return hash;
}

std::vector<const Vote*> drafts_of(const Item& item) {
  const auto& votes = item.votes.all();
  std::vector<const Vote*> drafts;
  for (const Vote& vote : votes) {
    const bool is_repeat = std::any_of(votes.begin(), votes.end(), [&](const Vote& other) {
      return other.text == vote.text && other.arrival < vote.arrival;
    });
    if (!is_repeat) drafts.push_back(&vote);
  }
  std::sort(drafts.begin(), drafts.end(),
            [](const Vote* a, const Vote* b) { return a->arrival < b->arrival; });
  return drafts;
}

void describe_generation(const Item& item, const pb::GrantTerms& terms, Vote& vote) {
  vote.text = tokens_hash(vote.responses.whole().front());
  for (const pb::GrantedDrafts& granted : terms.drafts()) {
    if (granted.item() != item.index()) continue;
    vote.drafts.assign(granted.hashes().begin(), granted.hashes().end());
  }
}

bool missed_a_draft(const Item& item, const Vote& vote) {
  if (has_text(item, vote.text)) return false;
  const auto& votes = item.votes.all();
  return std::any_of(votes.begin(), votes.end(),
                     [&](const Vote& earlier) { return !vote.rejected(earlier.text); });
}

std::vector<std::string> repaired_voters(const Item& item, const Vote& vote) {
  if (item.is_settled() || vote.is_late || has_text(item, vote.text)) return {};
  if (item.repairs >= TextCheck::kMaxRepairs) return {};
  std::vector<std::string> machines;
  for (const Vote& earlier : item.votes.all()) {
    if (earlier.machine != vote.machine && vote.rejected(earlier.text) &&
        !vote.refuted(earlier.text) && is_same_model(vote, earlier)) {
      machines.push_back(earlier.machine);
    }
  }
  return machines;
}

std::vector<std::string> voters_to_ask_again(const Item& item) {
  if (!item.generates() || !item.votes.disputed() || item.repairs >= TextCheck::kMaxRepairs)
    return {};
  const Vote& latest = *drafts_of(item).back();
  std::vector<std::string> machines;
  for (const Vote& vote : item.votes.all()) {
    if (!is_same_model(vote, latest) || vote.refuted(latest.text)) return {};
    if (vote.text != latest.text) machines.push_back(vote.machine);
  }
  return machines;
}

}  // namespace muster::roles::coordinator
