#pragma once

#include <string>

#include "base/result.h"
#include "engine/families/decoder_spec.h"
#include "engine/tokenizer/tokenizer.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {

// What may make the model's scores wrong or different from lm-eval's; empty if there is nothing.
// The pool compares the notes of its machines, so the transformers engine uses the same words.
// The errors are those of read_weights().
Result<std::string> model_notes(const DecoderSpec& spec, const Checkpoint& checkpoint,
                                const Tokenizer& tokenizer);

}  // namespace muster::engine
