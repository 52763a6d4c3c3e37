#include "eval/few_shot.h"

#include <numeric>
#include <utility>

#include "eval/python_random.h"
#include "eval/text.h"

namespace muster::eval {
namespace {

Status check_gold(const Document& document, Output output) {
  const bool is_valid = document.gold >= 0 && std::cmp_less(document.gold, document.choices.size());
  if (output != Output::kMultipleChoice || is_valid) return {};
  return fail(Code::kDataLoss, "the answer names no choice");
}

// A document with its answer. Like lm-eval, this writes no delimiters around an empty target.
std::string example_text(const Document& example, Output output) {
  const bool has_choices = output == Output::kMultipleChoice;
  const std::string choice = has_choices ? example.choices[static_cast<size_t>(example.gold)] : "";
  if (has_choices && !example.choices_are_contexts) return example.context + " " + choice + "\n\n";
  const std::string& question = has_choices ? choice : example.context;
  return example.target.empty() ? question : question + " " + example.target + "\n\n";
}

// Chooses the examples of one document after another. The choice depends on all earlier ones.
class ExampleSampler {
 public:
  ExampleSampler(const Documents& pool, const Prompting& prompting)
      : pool_(pool),
        prompting_(prompting),
        count_(static_cast<size_t>(prompting.num_fewshot)),
        random_(prompting.seed) {}

  Result<std::vector<Document>> next(const Document& document) {
    std::vector<Document> examples;
    if (count_ == 0) return examples;
    MUSTER_TRY(const std::vector<size_t> indices, choose(document));
    for (const size_t index : indices) {
      MUSTER_TRY(examples.emplace_back(), example_at(index));
    }
    return examples;
  }

 private:
  [[nodiscard]] Result<Document> example_at(size_t index) const {
    Result<Document> example = pool_.at(index);
    const Status valid = example ? check_gold(*example, prompting_.output) : fail(example.error());
    if (!valid) return fail(valid.error().in("example " + std::to_string(index)));
    return example;
  }

  [[nodiscard]] Status check_enough(size_t available, size_t needed) const {
    if (available >= needed) return {};
    return fail(Code::kUnsupported, "--num_fewshot " + std::to_string(count_) + " needs " +
                                        std::to_string(needed) + " examples, but there are " +
                                        std::to_string(available) + "; use a smaller number");
  }

  static std::vector<size_t> first(size_t count) {
    std::vector<size_t> indices(count);
    std::iota(indices.begin(), indices.end(), size_t{0});
    return indices;
  }

  [[nodiscard]] Result<std::vector<size_t>> without(const Document& document,
                                                    const std::vector<size_t>& indices) const {
    std::vector<size_t> kept;
    for (const size_t index : indices) {
      MUSTER_TRY(const Document example, example_at(index));
      if (example.doc != document.doc) kept.push_back(index);
    }
    return kept;
  }

  Result<std::vector<size_t>> choose(const Document& document) {
    const bool drops_own = prompting_.sampler == Sampler::kRandomExceptOwn;
    const size_t drawn = count_ + (drops_own ? 1 : 0);
    MUSTER_TRY_STATUS(check_enough(pool_.size, drawn));
    if (prompting_.sampler == Sampler::kFirst) return first(count_);
    if (!drops_own) return random_.sample(pool_.size, drawn);
    MUSTER_TRY(auto indices, without(document, random_.sample(pool_.size, drawn)));
    if (indices.size() < count_) return choose_among_others(document);
    indices.resize(count_);
    return indices;
  }

  // lm-eval draws again if it drew several copies of the document.
  Result<std::vector<size_t>> choose_among_others(const Document& document) {
    MUSTER_TRY(const auto others, without(document, first(pool_.size)));
    MUSTER_TRY_STATUS(check_enough(others.size(), count_));
    std::vector<size_t> indices = random_.sample(others.size(), count_);
    for (size_t& index : indices) index = others[index];
    return indices;
  }

  const Documents& pool_;
  const Prompting& prompting_;
  const size_t count_;
  PythonRandom random_;
};

// Allocates no more than the text needs: the contexts of a large task take hundreds of megabytes.
std::string joined_context(const std::string& prefix, const std::string& question) {
  std::string context;
  context.reserve(prefix.size() + question.size());
  context.append(prefix).append(question);
  return context;
}

void add_choices(const Document& document, const std::string& prefix, Item& item) {
  const bool swapped = document.choices_are_contexts;
  item.requests.reserve(document.choices.size());
  for (const std::string& choice : document.choices) {
    item.requests.push_back({.context = joined_context(prefix, swapped ? choice : document.context),
                             .continuation = " " + (swapped ? document.target : choice)});
    item.lengths.push_back(length(choice));
  }
  if (!swapped) item.target = std::to_string(document.gold);
}

Item document_item(Document document, const std::string& prefix, const Prompting& prompting) {
  Item item{.gold = document.gold,
            .doc = std::move(document.doc),
            .target = document.target,
            .labels = document.labels,
            .words = document.words,
            .bytes = document.bytes,
            .examples_bytes = static_cast<int64_t>(prefix.size())};
  if (prompting.output == Output::kMultipleChoice) {
    add_choices(document, prefix, item);
  } else if (prompting.output == Output::kRolling) {
    item.requests.push_back({.continuation = document.target, .kind = Kind::kRolling});
    item.examples_bytes = 0;
  } else if (prompting.output == Output::kGenerate) {
    item.requests.push_back({.context = joined_context(prefix, document.context),
                             .kind = Kind::kGenerate,
                             .generation = prompting.generation});
  } else {
    item.requests.push_back(
        {.context = joined_context(prefix, document.context), .continuation = document.target});
  }
  return item;
}

// lm-eval adds the blank line only where neither text has white space at the boundary.
std::string join_paragraphs(const std::string& first, const std::string& second) {
  const bool touch =
      !first.empty() && !second.empty() &&
      count_space_runs(first + " " + second) > count_space_runs(first) + count_space_runs(second);
  return first + (touch ? "\n\n" : "") + second;
}

Json chat_message(const char* role, const std::string& content) {
  return {{"role", role}, {"content", content}};
}

// Appends the document's turns, and returns its own system message.
std::string add_turns(const Document& document, const std::string& prefix, Json& turns) {
  if (document.messages.is_null()) {
    turns.push_back(chat_message("user", prefix + document.context));
    return "";
  }
  const Json& own = document.messages;
  const bool has_system = own.front()["role"] == "system";
  turns.insert(turns.end(), own.begin() + (has_system ? 1 : 0), own.end());
  turns.back()["content"].get_ref<std::string&>().insert(0, prefix);
  return has_system ? own.front()["content"].get<std::string>() : "";
}

Json conversation_of(const Document& document, const std::vector<Document>& examples,
                     const std::string& system, const Prompting& prompting) {
  Json turns = Json::array();
  std::string inline_examples;
  for (const Document& example : examples) {
    if (!prompting.chat.fewshot_as_multiturn) {
      inline_examples += example_text(example, prompting.output);
      continue;
    }
    add_turns(example, "", turns);
    turns.push_back(chat_message(
        "assistant", example.choices.empty() ? example.target
                                             : example.choices[static_cast<size_t>(example.gold)]));
  }
  const std::string whole = join_paragraphs(system, add_turns(document, inline_examples, turns));
  turns.front()["content"].get_ref<std::string&>().insert(0, prompting.instruction);
  // An empty system message of the document's own turns off a template's default one.
  const bool has_own =
      !document.messages.is_null() && document.messages.front()["role"] == "system";
  if (has_own || !whole.empty()) turns.insert(turns.begin(), chat_message("system", whole));
  return turns;
}

}  // namespace

Documents view_of(const std::vector<Document>& documents) {
  return {documents.size(),
          [&documents](size_t index) -> Result<Document> { return documents[index]; }};
}

Result<std::vector<Item>> assemble_items(const Documents& documents, const Documents& examples,
                                         const Prompting& prompting) {
  ExampleSampler sampler(examples, prompting);
  const std::string system =
      join_paragraphs(prompting.chat.system_instruction, prompting.description);
  const bool is_chat = prompting.chat.apply_chat_template && prompting.output != Output::kRolling;
  std::vector<Item> items;
  items.reserve(documents.size);
  for (size_t index = 0; index < documents.size; ++index) {
    Result<Document> document = documents.at(index);
    const Status valid =
        document ? check_gold(*document, prompting.output) : fail(document.error());
    if (!valid) return fail(valid.error().in("document " + std::to_string(index)));
    MUSTER_TRY(const auto shots, sampler.next(*document));
    std::string prefix = system + prompting.instruction;
    for (const Document& example : shots) prefix += example_text(example, prompting.output);
    prefix += document->preamble;
    Json messages = is_chat ? conversation_of(*document, shots, system, prompting) : Json();
    items.push_back(document_item(*std::move(document), prefix, prompting));
    items.back().messages = std::move(messages);
    items.back().doc_id = static_cast<int64_t>(index);
  }
  return items;
}

int64_t count_words(std::string_view text) { return count_space_runs(text) + 1; }

}  // namespace muster::eval
