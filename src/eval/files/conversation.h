#pragma once

#include <string>

#include "base/json.h"
#include "base/result.h"

namespace muster::eval::files {

struct Conversation {
  Json messages;  // [{role, content}], ending with a message that is not the assistant's.
  Json reply;     // The text of the assistant's last message that followed them, or null.

  // "user: ...", one message after the other.
  [[nodiscard]] std::string transcript() const;
};

// Reads a list of messages, or such a list that was written into a cell as JSON or as Python.
// kDataLoss names the message that has no role, or anything but text.
Result<Conversation> read_conversation(const Json& cell);

}  // namespace muster::eval::files
