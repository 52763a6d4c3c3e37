#pragma once

#include <string>
#include <string_view>

#include "eval/pictures/picture.h"

// Reads WebP files, through libwebp. The errors are those of picture.h.
namespace muster::eval {

Result<PixelSize> size_of_webp(std::string_view file);
// May be empty.
std::string exif_of_webp(std::string_view file);
// Of an animation, it is the first frame. Check the size first.
Result<DecodedFile> decode_webp(std::string_view file);

}  // namespace muster::eval
