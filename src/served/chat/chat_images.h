#pragma once

#include "base/json.h"
#include "base/result.h"
#include "eval/item.h"
#include "served/chat/chat_request.h"

namespace muster::served {

// Replaces the markers in the messages of chat_body() by the request's prepared images.
// They become parts with data URLs. Ollama has no parts, and puts a message's images
// before its text. Errors are those of Image::read().
Status add_images(const eval::Request& request, Dialect dialect, Json& body);

// Makes it a trivial chat with a small grey image, which any model that reads images takes.
void set_trivial_image_chat(eval::Request& request);

}  // namespace muster::served
