#pragma once

#include <cstdint>
#include <vector>

#include "roles/coordinator/state/items.h"

// One machine generates a text and the next ones check it (docs/internals/voting.md). Two
// independent generations could part at a near tie, so each voter gets the tokens of the earlier
// votes as drafts. Everything here is pure and applies only to items that generate.
namespace muster::roles::coordinator {

// One standing vote of another machine for each distinct token sequence, the earliest first.
std::vector<const Vote*> drafts_for(const std::string& machine, const Item& item);

// Fills in the members of a new vote that describe a generation, from the lease that asked for it.
void describe_generation(const Item& item, uint64_t epoch, const pb::GrantTerms& terms, Vote& vote);

// The machines in a dispute that have not checked another voter's text, which they might accept.
// Empty if that could not end the dispute, or if the item has had all its repairs.
std::vector<std::string> voters_to_ask_again(const Item& item);

}  // namespace muster::roles::coordinator
