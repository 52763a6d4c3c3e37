#pragma once

#include <set>
#include <string>

#include "base/rng.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// Who may vote on an item, who is drawn for it, and whether anybody is left. Pure.

// The machine may be asked for one more answer to the item. Another
// machine of an owner who has voted says nothing new, unless
// the votes so far do not agree.
bool may_vote(const Situation& situation, const std::string& machine, const Item& item);

// No machine of its owner has answered the item, or is asked to.
bool brings_an_owner(const Situation& situation, const std::string& machine, const Item& item);

// It may be drawn as the next to vote: it may vote, and work, now or when it is free.
bool may_be_drawn(const Situation& situation, const std::string& machine, const Item& item);

// Where answers do not agree, or an attempt has failed, the next to try is drawn by lot among all
// that may, at work or idle: who is idle is for the machines to choose. First among those of owners
// who have not voted on it: else four machines of one owner, asked one after the other, could
// outvote the only other owner who was asked. Then, where two owners agree, among those of whoever
// was asked least: else one who does not could use up the votes that theirs need. Where no two do
// it is among all: a stranger with three machines is no match for a lab with ninety. Empty: nobody
// may.
std::string draw_voter(const Situation& situation, const Item& item, Rng& rng);

// Every owner who could has voted on the item already, and no machine of theirs could still bring
// another owner to what most of them say.
bool owners_are_exhausted(const Situation& situation, const Item& item);

// Without an answer, and no machine that is lent now may try it; another may yet come.
bool has_nobody(const Situation& situation, const Item& item);

// No answer to the item is expected, and no machine that is lent now could add a vote to it.
bool needs_another_machine(const Situation& situation, const Item& item);

// How many independent reports these machines give. Where the pool has several owners, the machines
// of one count once, because they may share a fault.
size_t count_voices(const Situation& situation, const std::set<std::string>& machines);

// A machine that may answer alone holds the item.
bool is_answered_alone(const Situation& situation, const Item& item);

// Whether the job should end without the checks that its lone answers still wait for. They are all
// that it has left, and it could spare this much time for them (--redundancy trusted).
bool should_skip_checks(const Situation& situation, Instant now, Duration spare);

}  // namespace muster::roles::coordinator
