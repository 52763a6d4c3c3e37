#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "eval/pictures/picture.h"

// PNG files, through libpng. The errors are those of picture.h.
namespace muster::eval {

// It only selects chunks, so a damaged file stays damaged. An animation keeps its first frame.
BareFile bare_png(std::string_view file);

// These two take the result of bare_png(). Check the size before decoding.
Result<PixelSize> size_of_png(std::string_view bare);
Result<DecodedFile> decode_png(std::string_view bare);

// Nothing if the file would exceed `max_bytes`. The picture has no alpha channel.
std::optional<std::string> encode_png(const Picture& picture, size_t max_bytes);

}  // namespace muster::eval
