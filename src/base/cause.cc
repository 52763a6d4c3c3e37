#include "base/cause.h"

namespace muster {

std::string to_string(Cause cause) {
  switch (cause) {
    case Cause::kNone:
      return "none";
    case Cause::kJobQuota:
      return "job quota";
    case Cause::kPoolFull:
      return "pool full";
    case Cause::kNoCoordinator:
      return "no coordinator";
    case Cause::kCoordinatorRefused:
      return "coordinator refused";
    case Cause::kNoDefaultExamples:
      return "no default examples";
    case Cause::kNoSuchRevision:
      return "no such revision";
    case Cause::kNoSuitableMachine:
      return "no suitable machine";
    case Cause::kTooFewVoters:
      return "too few voters";
    case Cause::kVotesDiffer:
      return "votes differ";
    case Cause::kYielding:
      return "yielding";
    case Cause::kQueued:
      return "queued";
    case Cause::kUnloadedWhenIdle:
      return "unloaded when idle";
    case Cause::kGpuFault:
      return "gpu fault";
    case Cause::kNoServer:
      return "no server";
    case Cause::kWrongClock:
      return "wrong clock";
    case Cause::kUnreadableToken:
      return "unreadable token";
    case Cause::kRemovedByOperator:
      return "removed by operator";
    case Cause::kRemovedByOwner:
      return "removed by owner";
    case Cause::kBadSigningRequest:
      return "bad signing request";
    case Cause::kGatedData:
      return "gated data";
    case Cause::kUnreadableConfig:
      return "unreadable config";
    case Cause::kNeedsClient:
      return "needs client";
    case Cause::kJobClosed:
      return "job closed";
    case Cause::kUsageQuota:
      return "usage quota";
    case Cause::kCacheTooSmall:
      return "cache too small";
    case Cause::kModelChanged:
      return "model changed";
    case Cause::kReplyHeld:
      return "reply held";
    case Cause::kNoFreeMachine:
      return "no free machine";
    case Cause::kLoadingModel:
      return "loading model";
    case Cause::kMachineUnable:
      return "machine unable";
    case Cause::kBetweenLeases:
      return "between leases";
    case Cause::kPreparingRun:
      return "preparing run";
    case Cause::kReadingRecords:
      return "reading records";
    case Cause::kTokenLimit:
      return "token limit";
    case Cause::kStoreIsLate:
      return "store is late";
    case Cause::kSavingAnswers:
      return "saving answers";
    case Cause::kNoStorage:
      return "no storage";
    case Cause::kHubAllowance:
      return "hub allowance";
    case Cause::kCommandRunning:
      return "command running";
    case Cause::kCommandInterrupted:
      return "command interrupted";
  }
  return "";
}

Cause to_cause(std::string_view name) {
  for (uint8_t value = 0;; ++value) {
    const std::string known = to_string(Cause{value});
    if (known.empty()) return Cause::kNone;
    if (known == name) return Cause{value};
  }
}

}  // namespace muster
