#include "roles/coordinator/scheduling/grant.h"

#include <algorithm>

#include "roles/coordinator/state/drafts.h"
#include "roles/grants.h"
#include "wire/envelope.h"
#include "wire/release.h"

namespace muster::roles::coordinator {
namespace {

// A draft has only the tokens. Its checker must compute their log-probability to agree.
//
// An exact engine accepts only its own tokens from its own class. It is told that a first text is
// of that class unless the text's is established, so inventing a class gains no choice of tokens.
void add_drafts(const Item& item, const Machines& machines, pb::ItemRequests& requests,
                pb::GrantTerms& terms) {
  if (item.votes.size() == 0) return;
  pb::GrantedDrafts& granted = *terms.add_drafts();
  granted.set_item(item.index());
  for (const Vote* vote : drafts_for(terms.machine(), item)) {
    const std::string& own_class = *machines.class_of(terms.machine());
    const bool is_doubted = machines.is_established(own_class) && vote->drafts.empty() &&
                            !vote->is_reused && !machines.is_established(vote->numeric_class);
    pb::Draft& draft = *requests.add_drafts();
    draft.set_numeric_class(is_doubted ? own_class : vote->numeric_class);
    *draft.mutable_token_ids() = vote->responses.whole().front().token_ids();
    granted.add_hashes(vote->text);
  }
}

}  // namespace

pb::Envelope grant_of(const pb::JobKey& key, const LeaseId& id, const Lease& lease,
                      const Machines& machines, const Items& items, const Keys& keys) {
  pb::Envelope envelope = envelope_to(address(pb::ROLE_WORKER, lease.machine));
  pb::Grant& grant = *envelope.mutable_grant();
  *grant.mutable_key() = key;
  *grant.mutable_lease() = to_message(id);
  grant.set_is_urgent(items.can_grow());
  wire::add_release_9_fields(grant);
  pb::GrantTerms terms;
  terms.set_lease(id.number);
  terms.set_machine(lease.machine);
  terms.set_owner(*machines.owner(lease.machine));
  terms.mutable_items()->Add(lease.items.begin(), lease.items.end());
  eval::ImageMap images;
  for (uint32_t i : lease.items) {
    pb::ItemRequests& requests = *grant.add_items();
    requests = items[i].requests(&images);
    if (items[i].generates()) add_drafts(items[i], machines, requests, terms);
  }
  // A worker fails the items of an image that is missing, and the next grant reads it again.
  for (const auto& [digest, image] : images) grant.add_images(image.read().value_or(""));
  *grant.mutable_terms() = sign_grant(key, terms, keys);
  return envelope;
}

std::string describe(const std::vector<uint32_t>& items) {
  const std::string first = std::to_string(items.front());
  if (items.size() == 1) return "item " + first;
  const auto apart = [](uint32_t a, uint32_t b) { return b != a + 1; };
  const bool range = std::adjacent_find(items.begin(), items.end(), apart) == items.end();
  return "items " + first + (range ? ".." : ",..,") + std::to_string(items.back());
}

}  // namespace muster::roles::coordinator
