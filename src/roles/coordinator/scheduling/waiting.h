#pragma once

#include <set>
#include <string>
#include <string_view>

#include "base/cause.h"
#include "base/result.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// How long after the last vote a job still waits for workers in a batch queue.
constexpr Duration kMaxQueueWait = seconds(3600);
// How long an item of an open job waits for a machine that works for another job, which may be open
// too and never end.
constexpr Duration kMaxWaitForOthers = seconds(120);

// What holds a job up. Pure.

// No lease is open and nobody may take anything, here or at work elsewhere; and not all is settled.
// Where no item wants a vote, nobody who is at work elsewhere is waited for. An open job that has
// no item yet is stuck if no machine can load its model.
bool is_stuck(const Situation& situation, Instant now);

// Why: every machine that was ever asked says that the model is not there, or cannot run it for
// whatever reason that another attempt does not mend, or has answered nothing. Null: somebody has
// answered, or there is hope.
const Error* nobody_has_the_model(const Situation& situation);

// The machines whose votes on the item count, or have counted.
std::set<std::string> parties_to(const Item& item);
std::string describe_dispute(const std::set<std::string>& machines);
constexpr std::string_view kRemedyOfDispute =
    "add a machine to decide, or quarantine the faulty one ('muster machine quarantine'), or start "
    "again with --force";
// The reason while items wait because of these machines' votes.
WaitReason votes_differ(const std::set<std::string>& machines);

// The reason during a quorum wait.
WaitReason too_few_voters(bool has_queued_workers);

// What a running job waits for, for a person; empty: for nothing, somebody is at work.
WaitReason waiting_reason(const Situation& situation, bool stuck);

}  // namespace muster::roles::coordinator
