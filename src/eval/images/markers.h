#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/json.h"
#include "eval/images/image.h"

// In a document or a message, an image is the text <image:SHA256>. Hashing, pairing and few-shot
// examples therefore tell images apart without knowing about them. A marker only becomes an image
// in a request that lists it (Request::images).
namespace muster::eval {

// Where a data set's text wants the next of its row's images.
inline constexpr std::string_view kImagePlaceholder = "<image>";
// What a reader sees who gets no pictures.
inline constexpr std::string_view kImageLabel = "[image] ";
inline constexpr size_t kImageMarkerBytes = 72;

std::string image_marker(const Digest& digest);

struct ImageMarker {
  size_t at = 0;
  Digest digest;
};
// The first one that begins at `from` or later.
std::optional<ImageMarker> find_image_marker(std::string_view text, size_t from = 0);
std::vector<ImageMarker> find_image_markers(std::string_view text);

// The markers in the prompt of a file's row (Item::doc), joined. Empty for any other document.
std::string markers_of_document(const Json& doc);

// Appends the image of each marker in the text. kNotFound: `by_name` lacks one.
Status list_marked_images(std::string_view text, const ImageMap& by_name,
                          std::vector<Image>& images);

std::string replace_image_markers(std::string_view text, std::string_view replacement);
// Puts the markers in place of the placeholders in `texts`, in order. Without placeholders they
// precede `texts[first]`. kDataLoss: the two numbers differ.
Status place_images(const std::string& markers, const std::vector<std::string*>& texts,
                    size_t first);

// `at`, or the beginning of the marker that a cut there would split.
size_t outside_image_marker(std::string_view text, size_t at);

}  // namespace muster::eval
