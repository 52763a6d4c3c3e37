#include "served/chat/finish_reason.h"

#include <string>
#include <utility>

#include "base/lower_case.h"

namespace muster::served {
namespace {

// Gateways pass on the names of the providers' own APIs.
constexpr std::pair<std::string_view, Finish> kFinishReasons[] = {
    {"stop", Finish::kAnswer},
    {"eos", Finish::kAnswer},
    {"eos_token", Finish::kAnswer},
    {"end_turn", Finish::kAnswer},
    {"stop_sequence", Finish::kAnswer},
    {"complete", Finish::kAnswer},
    {"tool_calls", Finish::kAnswer},
    {"function_call", Finish::kAnswer},
    {"tool_use", Finish::kAnswer},
    {"length", Finish::kTokenLimit},
    {"max_tokens", Finish::kTokenLimit},
    {"model_length", Finish::kFullContext},
    {"model_context_window_exceeded", Finish::kFullContext},
    {kRepetitionReason, Finish::kRepetition},
    {"error", Finish::kRetry},
    {"abort", Finish::kRetry},
    {"aborted", Finish::kRetry},
    {"network_error", Finish::kRetry},
    {"insufficient_system_resource", Finish::kRetry},
    {"content_filter", Finish::kBlocked},
    {"content_filtered", Finish::kBlocked},
    {"guardrail_intervened", Finish::kBlocked},
    {"refusal", Finish::kBlocked},
    {"sensitive", Finish::kBlocked},
    {"safety", Finish::kBlocked},
    {"recitation", Finish::kBlocked},
    {"prohibited_content", Finish::kBlocked},
    {"blocklist", Finish::kBlocked},
    {"spii", Finish::kBlocked}};

}  // namespace

Finish finish_of(std::string_view reason) {
  const std::string name = lower(reason.substr(0, reason.find(':')));
  for (const auto& [known, finish] : kFinishReasons) {
    if (name == known) return finish;
  }
  return Finish::kUnknown;
}

}  // namespace muster::served
