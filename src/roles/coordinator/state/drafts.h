#pragma once

#include <cstdint>
#include <vector>

#include "roles/coordinator/state/items.h"

// One machine generates a text and the next ones check it (docs/internals/voting.md). Two
// independent generations could part at a near tie, so each voter gets the tokens of the earlier
// votes as drafts. Everything here is pure and applies only to items that generate.
namespace muster::roles::coordinator {

// Names the generated tokens in GrantTerms and in a Vote.
uint64_t tokens_hash(const pb::Response& response);

// One vote for each distinct token sequence among the item's votes, in order of arrival.
std::vector<const Vote*> drafts_of(const Item& item);

// Fills in the members of a new vote that describe a generation, from the terms that asked for it.
void describe_generation(const Item& item, const pb::GrantTerms& terms, Vote& vote);

// Whether the vote brings a new text although its machine was not given all earlier ones. It may
// differ from them at a near tie, so it is no vote against them.
bool missed_a_draft(const Item& item, const Vote& vote);

// The machines whose text this new vote has repaired. They must check the repair, so their votes
// are withdrawn. A late vote repairs nothing, and the number of repairs is limited.
std::vector<std::string> repaired_voters(const Item& item, const Vote& vote);

// The machines that voted for an earlier text and have not checked the latest one, which they might
// accept. Empty if that could not end the dispute, or if the item has had all its repairs.
std::vector<std::string> voters_to_ask_again(const Item& item);

}  // namespace muster::roles::coordinator
