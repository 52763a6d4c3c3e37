#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "eval/pictures/picture.h"

// JPEG files, through libjpeg-turbo. The errors are those of picture.h.
namespace muster::eval {

// It only selects segments, so a damaged file stays damaged. Whatever follows the first picture is
// dropped, such as a phone's video or depth map.
BareFile bare_jpeg(std::string_view file);

// These two take the result of bare_jpeg(). Check the size before decoding. Without `needs_pixels`,
// the picture of a usual file is only a thumbnail, which still takes all of its data to decode.
Result<PixelSize> size_of_jpeg(std::string_view bare);
Result<DecodedFile> decode_jpeg(std::string_view bare, bool needs_pixels);

struct JpegSettings {
  int quality;  // From 1 to 100.
  bool has_coarse_colour;
};
// Nothing if the file would exceed `max_bytes` or 65,500 pixels on a side. The picture has no alpha
// channel.
std::optional<std::string> encode_jpeg(const Picture& picture, JpegSettings settings,
                                       size_t max_bytes);

}  // namespace muster::eval
