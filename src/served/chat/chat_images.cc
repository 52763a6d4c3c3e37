#include "served/chat/chat_images.h"

#include <algorithm>
#include <string>
#include <utility>

#include "eval/images/data_url.h"
#include "eval/images/image_file.h"
#include "eval/images/markers.h"

namespace muster::served {
namespace {

Status add_message_images(const std::vector<eval::Image>& images, Dialect dialect, Json& message) {
  const std::string text = get_string(message, "content").value_or("");
  Json parts = Json::array();
  size_t done = 0;
  const auto add_text_up_to = [&](size_t end) {
    if (end > done) parts.push_back({{"type", "text"}, {"text", text.substr(done, end - done)}});
  };
  for (const eval::ImageMarker& marker : eval::find_image_markers(text)) {
    const auto image = std::ranges::find(images, marker.digest, &eval::Image::name);
    MUSTER_TRY(const std::string bytes,
               (image == images.end() ? eval::Image{marker.digest} : *image).read());
    add_text_up_to(marker.at);
    done = marker.at + eval::kImageMarkerBytes;
    if (dialect == Dialect::kOllama) {
      message["images"].push_back(eval::to_base64(bytes));
    } else {
      parts.push_back({{"type", "image_url"}, {"image_url", {{"url", eval::to_data_url(bytes)}}}});
    }
  }
  if (done == 0) return {};
  add_text_up_to(text.size());
  message["content"] =
      dialect == Dialect::kOllama ? Json(eval::replace_image_markers(text, "")) : std::move(parts);
  return {};
}

}  // namespace

Status add_images(const eval::Request& request, Dialect dialect, Json& body) {
  if (request.images.empty()) return {};
  for (Json& message : body["messages"])
    MUSTER_TRY_STATUS(add_message_images(request.images, dialect, message));
  return {};
}

void set_trivial_image_chat(eval::Request& request) {
  // 64 by 64 pixels, because some processors refuse an image that is smaller than a patch.
  static constexpr char kGreyPng[] =
      "iVBORw0KGgoAAAANSUhEUgAAAEAAAABACAIAAAAlC+"
      "aJAAAAS0lEQVR42u3PMQ0AAAwDoEqv9ErYvQQckD4XAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQ"
      "EBAQEBAQEBAYHLAB8+AWnmfUycAAAAAElFTkSuQmCC";
  eval::Image image = eval::image_in_memory(eval::decode_inline_image(kGreyPng).value());
  request.context =
      R"([{"role":"user","content":")" + eval::image_marker(image.digest) + R"(Hi"}])";
  request.images = {std::move(image)};
}

}  // namespace muster::served
