#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace muster {

// Why something failed or waits, where a program acts on more than the Code. Add a cause instead of
// searching a message.
enum class Cause : uint8_t {
  kNone,
  kJobQuota,  // The researcher has as many running jobs as the pool allows.
  kPoolFull,  // A limit of the whole pool is reached.
  kNoCoordinator,
  kCoordinatorRefused,  // None is connected, and one is refused for its release.
  kNoDefaultExamples,   // Only the data for a bundled task's default examples is unavailable.
  kNoSuchRevision,
  kNoSuitableMachine,
  kTooFewVoters,  // The job is in its --quorum_wait.
  kVotesDiffer,   // The same, because machines contradict each other.
  kYielding,      // The machine gives way to its owner, which is no fault.
  kQueued,        // The job waits behind its researcher's earlier jobs.
  kUnloadedWhenIdle,
  kGpuFault,  // A card is lost, or lacks the memory for a single request.
  kNoServer,
  kWrongClock,
  kUnreadableToken,
  kRemovedByOperator,
  kRemovedByOwner,
  kBadSigningRequest,
  kGatedData,         // The user may not read the text of a gated task.
  kUnreadableConfig,  // The native engine cannot read a model's config.json.
  kNeedsClient,       // lm-eval must build and score the tasks on the researcher's machine.
  kJobClosed,         // An open job takes no more items.
  kUsageQuota,        // The researcher has used up the items of a day, or the room for uploads.
  kCacheTooSmall,     // A request exceeds the KV cache of sound cards.
  kModelChanged,      // The files of a loaded model were overwritten.
  kReplyHeld,         // An open job's answer lacks votes, and no voter is trusted or the user's.
  kNoFreeMachine,     // No machine is lent to the job, and none is free.
  kLoadingModel,      // Its text may add the progress after a colon.
  kMachineUnable,     // Its text names a machine, and gives the error after a colon.
  kBetweenLeases,     // Machines are ready, and none holds a lease.
  kPreparingRun,      // The run is being sealed on the storage nodes.
  kReadingRecords,    // Earlier records are read from the storage nodes.
  kSavingAnswers,     // The storage nodes or the server have yet to store them.
  kNoStorage,         // No storage node is available or responding.
  kTokenLimit,        // Many generated texts reach the token limit.
  kStoreIsLate,       // A storage node has missed a deadline. It has sent nothing false.
  kHubAllowance,      // The Hub's download quota is used up (HTTP 402).
  // Of a snapshot of a local run.
  kCommandRunning,
  kCommandInterrupted,
};

// The cause's name on the wire, which never changes and is never empty.
std::string to_string(Cause cause);

// kNone for a name of a later release.
Cause to_cause(std::string_view name);

// What a job or a machine waits for. An empty text means nothing.
struct WaitReason {
  std::string text;
  Cause cause = Cause::kNone;
};

}  // namespace muster
