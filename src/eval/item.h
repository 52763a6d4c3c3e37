#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/json.h"
#include "eval/images/image.h"

namespace muster::eval {

// The values are those of pb::RequestKind.
enum class Kind : uint8_t { kLoglikelihood = 0, kRolling = 1, kGenerate = 2 };

struct ThinkingFormat;

// What a prompt shows about the thinking that may follow it. See eval/thinking.h.
struct PromptThinking {
  const ThinkingFormat* format = nullptr;  // The markers that the prompt suggests, if any.
  bool is_open = false;                    // The prompt itself has begun the thinking.
  bool operator==(const PromptThinking&) const = default;
};

// How text is generated. An absent setting means the model's default; see pb::Generation.
struct Generation {
  std::vector<std::string> until;
  uint32_t max_tokens = 0;
  std::optional<bool> do_sample;
  std::optional<double> temperature;
  std::optional<uint32_t> top_k;
  std::optional<double> top_p;
  std::optional<double> repetition_penalty;
  std::vector<uint32_t> end_tokens;
  uint64_t seed = 0;
  uint32_t repeat = 0;
  std::vector<uint32_t> suppressed_tokens;
  std::optional<double> min_p, presence_penalty, frequency_penalty;
  std::string think_end;
  std::optional<uint32_t> think_end_id;
  std::string think_start{};
  uint32_t plain_tokens = 0;
  // These two only decide which part of a text is scored, and are neither hashed nor stored.
  std::string unawaited_think_end;  // The job's think_end_token, if this request lacks it.
  std::optional<PromptThinking> prompt_thinking;  // ItemList::read() sets it if there is a marker.

  [[nodiscard]] bool thinks() const { return !think_end.empty() || think_end_id.has_value(); }
  bool operator==(const Generation&) const = default;
};

// What a model is asked.
//
//   kLoglikelihood  how likely `continuation` is after `context`
//   kRolling        how likely the whole text `continuation` is; `context` is empty
//   kGenerate       the text that follows `context`; `continuation` is empty
struct Request {
  std::string context, continuation;
  Kind kind = Kind::kLoglikelihood;
  Generation generation;        // With kGenerate.
  bool lists_tokens = false;    // As in pb::Request.
  std::vector<Image> images{};  // The same.
  bool operator==(const Request&) const = default;
};

// One document of a task as requests, and what is needed to judge the answers.
struct Item {
  int64_t doc_id = 0;             // 0-based position in the evaluation split.
  std::vector<Request> requests;  // For multiple choice one per choice, in their order.
  std::vector<int64_t> lengths;   // Of each choice, in Unicode code points, without the delimiter.
  int64_t gold = 0;               // Index of the right choice.
  Json doc;                       // The document as processed by the task.
  std::string target;             // As in lm-eval's samples file; for generation the reference.
  std::vector<int64_t> labels;    // Where several choices are true: 1 for those, else 0.
  int64_t words = 0, bytes = 0;   // Of a rolling text, as perplexity counts them.
  int64_t examples_bytes = 0;     // Of the description and few-shot examples that begin a context.
  Json messages;  // The conversation that a chat template made the context of, or null.
  // In an open job: the index of the earlier item whose conversation this one continues.
  std::optional<uint32_t> parent{};
  // The user's own columns of a file's row, as an object, or null. All items of a task have the
  // same keys, and an empty cell is null. No hash of a document or request includes them.
  Json columns{};
};

// What a model answered to one request.
struct Response {
  double loglikelihood = 0;
  bool is_greedy = false;
  std::string text;                       // Of a generation, not yet cut at the stop strings.
  std::optional<uint32_t> answer_offset;  // As in pb::Response.
  bool is_ended_by_model = false;         // By an end token or a stop string, not by a limit.
};

// Names the requests of one item: equal digests, equal questions.
Digest request_digest(const std::vector<Request>& requests);

// Generation::repeat of a sample. Documents with equal prompts may already have a `number`.
constexpr uint32_t sample_number(uint32_t number, uint32_t sample) {
  return (number << 16) + sample;
}

// The request_digest() of each sample. With several, the only request generates text, and its
// prompt is hashed once.
std::vector<Digest> sample_digests(const std::vector<Request>& requests, uint32_t samples);

// Names everything a job asks, in order.
Digest frozen_digest(const std::vector<Digest>& request_digests);

}  // namespace muster::eval
