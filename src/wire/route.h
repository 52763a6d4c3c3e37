#pragma once

#include <cstdint>

#include "wire/pb.h"

namespace muster::wire {

// Who turns a job's tasks into items.
enum class BuiltBy : uint8_t {
  kCatalog,    // The coordinator, from the built-in tasks.
  kLmEval,     // lm-eval on the coordinator.
  kSubmitter,  // The client, which uploads them. Task names are then the submitter's own.
};

// Who turns the answers into scores.
enum class ScoredBy : uint8_t {
  kPool,       // The coordinator, with each task's eval::Scoring. That of `ask` has no metrics.
  kLmEval,     // lm-eval on the coordinator.
  kClient,     // lm-eval on the submitter's machine, which `muster run` starts.
  kReporter,   // Another program, such as the plugin. This is known only once it has reported.
  kCollector,  // lm-eval in the command that asked a served model, before it kept the run.
};

// Who answers a job's items.
enum class AnsweredBy : uint8_t {
  kPool,    // Workers, whose answers can be cross-checked.
  kServer,  // Another program behind a chat API, which the client asks.
  kImport,  // An earlier run of any program. Only its files are known.
};

// When a job gets its items.
enum class ItemSupply : uint8_t {
  kFixed,     // All of them are known before the first is leased.
  kAppended,  // An open job: it starts empty, and its submitter appends items until it closes it.
};

// The path that a job takes from its tasks to its scores. ARCHITECTURE.md lists the routes. Ask
// this value for the property that matters, and do not test the stored fields. Who may read its
// texts also depends on its model; see wire/runs/audience.h.
struct Route {
  BuiltBy built_by = BuiltBy::kCatalog;
  ScoredBy scored_by = ScoredBy::kPool;
  bool is_rankable = true;  // The pool vouches for tasks and scores. Options may still bar a rank.
  bool uses_lm_eval = false;  // lm-eval made the prompts, or applied the chat template to them.
  bool is_reported = false;   // The scores that the submitter computed have arrived.
  ItemSupply supply = ItemSupply::kFixed;
  AnsweredBy answered_by = AnsweredBy::kPool;  // Only the route of a run knows it.

  [[nodiscard]] bool is_built_in() const { return built_by == BuiltBy::kCatalog; }
  [[nodiscard]] bool is_upload() const { return built_by == BuiltBy::kSubmitter; }
  // Whether the job's coordinator must have lm-eval.
  [[nodiscard]] bool needs_lm_eval() const { return built_by == BuiltBy::kLmEval; }
  // Whether both the questions and the expected answers are the submitter's own.
  [[nodiscard]] bool is_own_benchmark() const {
    return is_upload() && !is_reported && scored_by != ScoredBy::kCollector;
  }

  // Whether the run records how its answers were made: the model's options, the generation settings
  // and the end of thinking. Otherwise an absent setting is unknown, and need not be the default.
  [[nodiscard]] bool records_settings() const { return answered_by != AnsweredBy::kImport; }
  // Whether the model gets messages, and applies its chat template itself.
  [[nodiscard]] bool sends_messages() const { return answered_by == AnsweredBy::kServer; }

  // Whether items arrive while the job runs. They are then in the row's appended pages instead of
  // the manifest, only the server knows their number, and their kinds and sizes are not declared.
  [[nodiscard]] bool takes_appends() const { return supply == ItemSupply::kAppended; }
  // Whether the job ends once its items are answered. Otherwise nothing may wait for its end.
  [[nodiscard]] bool ends_by_itself() const { return supply == ItemSupply::kFixed; }
  // Whether each answer is stored on its own and sent to the submitter at once.
  [[nodiscard]] bool streams_answers() const { return supply == ItemSupply::kAppended; }

  bool operator==(const Route&) const = default;
};

// The route as the request tells it, before any result.
Route route_of(const pb::JobRequest& request);

// The route of a run. It counts as reported if any of its tasks is.
Route route_of(const pb::JobRow& run);

// The route of one task of a finished run.
Route route_of(const pb::JobRequest& request, const pb::TaskResult& task);

// Whether `run` is done and has answered every item. An open run drops its unanswered items when it
// ends.
bool has_all_answers(const pb::JobRow& run);

}  // namespace muster::wire
