#pragma once

#include <string>

#include "base/rng.h"

namespace muster::fuzz {

// Changes one field, at any depth, of the protobuf message with which `input` ends, and sets the
// lengths around it right, which changes of bytes do not: it is left out, repeated, or gets another
// number, value or length. No schema is needed: bytes that read as fields are taken for a message.
// False, and no change: none begins within the first few bytes.
bool change_message(std::string& input, Rng& rng);

}  // namespace muster::fuzz
