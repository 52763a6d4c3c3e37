#include "eval/files/images/image_parts.h"

#include <algorithm>
#include <utility>

#include "eval/files/conversation.h"
#include "eval/images/markers.h"

namespace muster::eval::files {
namespace {

const char* content_key(const Json& message) {
  return message.contains("content") ? "content" : "value";
}

bool is_image_part(const Json& part) {
  const Json& type = get_or_null(part, "type");
  return type == "image" || type == "image_url" || type == "input_image" ||
         !get_or_null(part, "image").is_null() || !get_or_null(part, "image_url").is_null();
}

Json image_source_of(Json part) {
  for (const char* key : {"type", "text", "index", "detail"}) part.erase(key);
  return part;
}

// Those beside its content, as in Ollama's format.
const Json& images_of_message(const Json& message) {
  const Json& images = get_or_null(message, "images");
  return images.empty() ? get_or_null(message, "image") : images;
}

bool has_message_images(const Json& message) {
  if (!message.is_object()) return false;
  const Json& content = get_or_null(message, content_key(message));
  return !images_of_message(message).empty() ||
         (content.is_array() && std::any_of(content.begin(), content.end(), is_image_part));
}

}  // namespace

bool has_image_parts(const Json& cell) {
  // Most conversations in text cells are not parsed.
  if (cell.is_string() && cell.get_ref<const std::string&>().find("image") == std::string::npos)
    return false;
  const auto has_any = [](const Json& messages) {
    return messages.is_array() && std::any_of(messages.begin(), messages.end(), has_message_images);
  };
  return cell.is_string() ? holds_messages(cell) && has_any(structure_in(cell))
                          : has_any(cell) && holds_messages(cell);
}

Result<Json> replace_image_parts(const Json& cell,
                                 const std::function<Result<std::string>(const Json&)>& text_of) {
  if (!has_image_parts(cell)) return cell;
  Json messages = typed_structure_in(cell);
  if (!messages.is_array()) messages = structure_in(cell);
  for (Json& message : messages) {
    if (!has_message_images(message)) continue;
    MUSTER_TRY(const std::string own, images_of_message(message).empty()
                                          ? Result<std::string>()
                                          : text_of(images_of_message(message)));
    for (const char* key : {"images", "image"}) message.erase(key);
    Json& content = message[content_key(message)];
    if (content.is_string()) {
      if (!own.empty()) MUSTER_TRY_STATUS(place_images(own, {content.get_ptr<std::string*>()}, 0));
      continue;
    }
    Json parts = Json::array({own});
    for (Json& part : content) {
      if (is_image_part(part)) {
        MUSTER_TRY(parts.emplace_back(), text_of(image_source_of(part)));
        part = get_string(part, "text").value_or("");
      }
      parts.push_back(std::move(part));
    }
    content = std::move(parts);
  }
  return messages;
}

}  // namespace muster::eval::files
