#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/item.h"
#include "eval/scoring.h"

// Turns documents into items as lm-eval does: a description, few-shot examples, then the question.
namespace muster::eval {

constexpr uint32_t kDefaultSeed = 1234;  // lm-eval's, for few-shot examples and for sampling.

// One row of a benchmark. What `context` and `target` mean depends on the output type:
//
//   kMultipleChoice  each choice follows `context` after a space
//   kLoglikelihood   `target` follows `context` directly
//   kRolling         `target` is the whole text
//   kGenerate        `context` is the prompt and `target` the reference answer
struct Document {
  std::string context;
  std::vector<std::string> choices;
  int64_t gold = 0;  // Index of the right choice.
  std::string target;
  // As in WinoGrande: each choice is a context, and `target` follows it after a space.
  bool choices_are_contexts = false;
  std::string preamble;          // Fixed examples that precede this document's context.
  std::vector<int64_t> labels;   // As in Item.
  int64_t words = 0, bytes = 0;  // As in Item; see count_words().
  Json doc;                      // As in Item.
  Json messages;                 // A conversation that replaces `context`, or null.
};

// Documents that are made on demand, because few of a training split's rows become examples.
struct Documents {
  size_t size = 0;
  std::function<Result<Document>(size_t index)> at;
};
// A view of `documents`, which must outlive it.
Documents view_of(const std::vector<Document>& documents);

// How a document's examples are chosen.
enum class Sampler : uint8_t {
  kFirst,   // The first ones.
  kRandom,  // Python's random.sample(), from one generator for the whole task.
  // Draws one more, and drops any example whose `doc` equals that of the document itself.
  kRandomExceptOwn,
};

// lm-eval's flags of the same names.
struct ChatOptions {
  bool apply_chat_template = false;  // Items then have `messages`, which the caller must render.
  bool fewshot_as_multiturn = false;
  std::string system_instruction;
};

struct Prompting {
  Output output = Output::kMultipleChoice;
  std::string description;  // Begins every context, with no separator after it.
  std::string instruction;  // Follows it. In a chat, it begins the user's first message.
  int64_t num_fewshot = 0;
  Sampler sampler = Sampler::kRandom;
  uint32_t seed = kDefaultSeed;
  Generation generation;  // For kGenerate.
  ChatOptions chat;
};

// One item per document, with doc_id counted from 0. Without few-shot examples, `examples` may be
// empty. kUnsupported: there are too few examples. kDataLoss: a gold index names no choice.
Result<std::vector<Item>> assemble_items(const Documents& documents, const Documents& examples,
                                         const Prompting& prompting);

// The words of a text as lm-eval's word perplexity counts them: one more than its runs of white
// space.
int64_t count_words(std::string_view text);

}  // namespace muster::eval
