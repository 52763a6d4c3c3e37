// What an item asks. Scorers, judges, views and comparisons all read an item through this file, so
// that they agree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "eval/item.h"
#include "eval/item_list.h"

namespace muster::eval {

// What only the whole task can tell about the beginning of its prompts.
struct Preamble {
  int64_t examples = 0;             // The task's number of few-shot examples.
  std::string_view instructions{};  // With examples: shared_instructions(), if they are wanted.
};

// The sentences that all prompts of a task begin with, before their examples. Reads every item.
std::string shared_instructions(const ItemList& items);

// A view of an item, which must outlive it. A part is derived when it is asked for, in time
// proportional to the item's size. The item may be malformed, and may have no request.
class ItemQuestion {
 public:
  struct Targets {
    std::vector<std::string> accepted;  // None is blank.
    bool is_array = false;              // The item has them as a list, even if there is only one.
  };

  // What precedes the examples. In a chat, the system messages.
  [[nodiscard]] std::string instructions() const;
  // Whether Item::examples_bytes says where the examples end. A chat template hides that.
  [[nodiscard]] bool locates_examples() const;
  // A request's context after its instructions and examples, if those are located.
  [[nodiscard]] std::string_view own_context(size_t request) const;

  // The user's last message, or else the prompt after its examples. A sentence that the choices
  // complete has "_" in their place.
  [[nodiscard]] std::string prompt() const;
  // The document's field that has the whole question, or else prompt().
  [[nodiscard]] std::string text() const;
  // text(), but of a file's conversation only the user's last turn, and without images.
  [[nodiscard]] std::string last_turn() const;
  // What a reader is shown: text(), or the part of it that the document has, such as a sentence
  // without the template around it.
  [[nodiscard]] std::string shown() const;
  // shown(), but of a file's conversation only the user's last turn.
  [[nodiscard]] std::string shown_turn() const;
  // Whether shown() is a prompt, which has its question at the end.
  [[nodiscard]] bool shows_prompt() const;
  // The text whose end the model predicts, as in LAMBADA. Otherwise it is empty.
  [[nodiscard]] std::string_view predicted_text() const;
  // All that the model saw apart from the examples, as a list of {role, content}. In a prompt
  // without messages, the lines before the question have the role "context".
  [[nodiscard]] Json messages() const;

  // The choices that the document lists for a generated answer. The first is A.
  [[nodiscard]] std::vector<std::string> listed_choices() const;
  // The choice that each request scores, with any leading space. A letter has its text.
  [[nodiscard]] std::vector<std::string> scored_choices() const;
  // Whether each choice fills a gap in the context, as in WinoGrande.
  [[nodiscard]] bool has_gap() const;

  [[nodiscard]] Targets targets() const;
  // The markers of the document's own images, joined.
  [[nodiscard]] std::string images() const;

  // The filled template of a row of a user's file. Null for any other item.
  [[nodiscard]] const std::string* row() const;
  // Of a row of a table of responses: its question with its passages and earlier turns, if it has
  // any.
  [[nodiscard]] std::optional<std::string> row_input() const;

 private:
  friend ItemQuestion question_of(const Item& item, Preamble preamble);
  ItemQuestion(const Item& item, Preamble preamble) : item_(&item), preamble_(preamble) {}

  [[nodiscard]] bool is_chat() const;

  const Item* item_;
  Preamble preamble_;
  // The document's field with the question. At most one is set.
  const std::string *whole_ = nullptr, *part_ = nullptr, *predicted_ = nullptr;
};

ItemQuestion question_of(const Item& item, Preamble preamble = {});
ItemQuestion question_of(Item&& item, Preamble preamble = {}) = delete;

// The bytes at a context's beginning that a view may fold away, given Item::examples_bytes. Some
// tasks have their examples in their description, so several paragraphs count even if the task
// records no examples.
size_t folded_bytes(std::string_view context, int64_t examples_bytes, Preamble preamble);

}  // namespace muster::eval
