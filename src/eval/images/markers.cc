#include "eval/images/markers.h"

#include <algorithm>

#include "base/hex.h"

namespace muster::eval {
namespace {

constexpr std::string_view kMarkerStart = "<image:";
constexpr size_t kMarkerDigits = 64;
static_assert(kImageMarkerBytes == kMarkerStart.size() + kMarkerDigits + 1);

size_t count_placeholders(const std::string& text) {
  size_t count = 0;
  for (size_t at = text.find(kImagePlaceholder); at != std::string::npos;
       at = text.find(kImagePlaceholder, at + 1))
    ++count;
  return count;
}

}  // namespace

std::string image_marker(const Digest& digest) {
  return std::string(kMarkerStart).append(digest.hex()).append(">");
}

std::optional<ImageMarker> find_image_marker(std::string_view text, size_t from) {
  for (size_t at = text.find(kMarkerStart, from);
       at != std::string_view::npos && text.size() - at >= kImageMarkerBytes;
       at = text.find(kMarkerStart, at + 1)) {
    const std::string_view digits = text.substr(at + kMarkerStart.size(), kMarkerDigits);
    if (text[at + kImageMarkerBytes - 1] == '>' && is_hex(digits, kMarkerDigits))
      return ImageMarker{at, Digest::from_bytes(from_hex(digits).value()).value()};
  }
  return std::nullopt;
}

std::vector<ImageMarker> find_image_markers(std::string_view text) {
  std::vector<ImageMarker> markers;
  for (auto next = find_image_marker(text); next; next = find_image_marker(text, next->at + 1))
    markers.push_back(*next);
  return markers;
}

Status list_marked_images(std::string_view text, const ImageMap& by_name,
                          std::vector<Image>& images) {
  for (const ImageMarker& marker : find_image_markers(text)) {
    const auto image = by_name.find(marker.digest);
    if (image == by_name.end())
      return fail(Code::kNotFound,
                  "its text has " + image_marker(marker.digest) + ", but no such image");
    images.push_back(image->second);
  }
  return {};
}

std::string replace_image_markers(std::string_view text, std::string_view replacement) {
  std::string replaced;
  size_t done = 0;
  for (const ImageMarker& marker : find_image_markers(text)) {
    replaced.append(text.substr(done, marker.at - done)).append(replacement);
    done = marker.at + kImageMarkerBytes;
  }
  return replaced.append(text.substr(done));
}

std::string markers_of_document(const Json& doc) {
  std::string joined;
  if (const auto* prompt = get_or_null(doc, "context").get_ptr<const std::string*>()) {
    for (const ImageMarker& marker : find_image_markers(*prompt))
      joined.append(*prompt, marker.at, kImageMarkerBytes);
  }
  return joined;
}

Status place_images(const std::string& markers, const std::vector<std::string*>& texts,
                    size_t first) {
  const size_t images = markers.size() / kImageMarkerBytes;
  size_t places = 0, next = 0;
  for (const std::string* text : texts) places += count_placeholders(*text);
  if (places == 0) texts[first]->insert(0, markers);
  if (places != 0 && places != images) {
    return fail(Code::kDataLoss,
                "the prompt has " + std::to_string(places) + (places == 1 ? " place" : " places") +
                    " for an image, such as <image>, and the row has " + std::to_string(images) +
                    (images == 1 ? " image" : " images") + " to put there");
  }
  for (std::string* text : texts) {
    for (size_t at = text->find(kImagePlaceholder); at != std::string::npos;
         at = text->find(kImagePlaceholder, at + 1)) {
      text->replace(at, kImagePlaceholder.size(), markers, next, kImageMarkerBytes);
      next += kImageMarkerBytes;
    }
  }
  return {};
}

size_t outside_image_marker(std::string_view text, size_t at) {
  const auto marker = find_image_marker(text.substr(0, at + kImageMarkerBytes - 1),
                                        at - std::min(at, kImageMarkerBytes - 1));
  return marker && marker->at < at ? marker->at : at;
}

}  // namespace muster::eval
