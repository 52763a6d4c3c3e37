#include "eval/files/images/image_parts.h"

#include <algorithm>
#include <utility>

#include "eval/files/conversation.h"

namespace muster::eval::files {
namespace {

const char* content_key(const Json& message) {
  return message.contains("content") ? "content" : "value";
}

bool is_image_part(const Json& part) {
  const Json& type = get_or_null(part, "type");
  if (type.is_null())
    return !get_or_null(part, "image").is_null() || !get_or_null(part, "image_url").is_null();
  return type == "image" || type == "image_url" || type == "input_image";
}

Json image_source_of(Json part) {
  for (const char* key : {"type", "text", "index", "detail"}) part.erase(key);
  return part;
}

bool has_message_images(const Json& message) {
  if (!message.is_object()) return false;
  const Json& content = get_or_null(message, content_key(message));
  return !get_or_null(message, "images").empty() ||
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
    Json parts = Json::array();
    if (const Json& own = get_or_null(message, "images"); !own.empty()) {
      MUSTER_TRY(parts.emplace_back(), text_of(own));
      message.erase("images");
    }
    Json& content = message[content_key(message)];
    if (content.is_string()) parts.push_back(std::move(content));
    for (size_t i = 0; content.is_array() && i < content.size(); ++i) {
      if (is_image_part(content[i])) {
        MUSTER_TRY(content[i], text_of(image_source_of(std::move(content[i]))));
      }
      parts.push_back(std::move(content[i]));
    }
    content = std::move(parts);
  }
  return messages;
}

}  // namespace muster::eval::files
