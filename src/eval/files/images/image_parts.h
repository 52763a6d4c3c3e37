#pragma once

#include <functional>
#include <string>

#include "base/json.h"
#include "base/result.h"

// The images inside conversations.
namespace muster::eval::files {

// Whether the cell is a conversation with images: parts of a content as OpenAI, Anthropic, Qwen or
// TRL write them, or the key `images` or `image` of a message.
bool has_image_parts(const Json& cell);

// The conversation with a text in place of each such image. `text_of` gets what the part says of
// its image, as for image_references(). That is null for a mere placeholder.
Result<Json> replace_image_parts(const Json& cell,
                                 const std::function<Result<std::string>(const Json&)>& text_of);

}  // namespace muster::eval::files
