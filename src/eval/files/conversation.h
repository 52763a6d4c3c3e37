#pragma once

#include <string>

#include "base/json.h"
#include "base/result.h"

namespace muster::eval::files {

struct Conversation {
  Json messages;  // [{role, content}], ending with a message that is not the assistant's.
  Json reply;     // The text of the assistant's last message that followed them, or null.

  static Conversation of_prompt(const std::string& prompt);

  // "user: ...", one message after the other.
  [[nodiscard]] std::string transcript() const;
  // Begins the system message with this text, unless it is blank or is that message already.
  void add_system(const std::string& text);
};

// The cell itself, or the list or object that was written into it as JSON or as Python. Null for
// other text.
Json structure_in(const Json& cell);

// Whether the cell is meant as a list of messages. That includes text that only begins like one,
// so that a damaged conversation is refused instead of being sent as text.
bool holds_messages(const Json& cell);

// Reads a list of messages in OpenAI's or ShareGPT's format.
// kDataLoss names the message that has no role, or anything but text.
Result<Conversation> read_conversation(const Json& cell);

// The text of a list that has only the assistant's message, such as TRL's completion.
Result<std::string> read_reply(const Json& cell);

}  // namespace muster::eval::files
