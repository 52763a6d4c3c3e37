#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "eval/images/image.h"

namespace muster::eval {

constexpr uint64_t kMaxImagePixels = 40'000'000;

// The media type that a file's first bytes show, such as "image/png" or "image/webp". Empty if they
// are of no common image format.
std::string_view image_type_of(std::string_view bytes);

// Checks that the bytes are a whole PNG or JPEG file within the limits. It follows PNG's chunks
// with their checksums and JPEG's markers, and decodes no pixel. The result has no reader.
// kDataLoss: the message begins with "it" and names no file.
Result<Image> check_image(std::string_view bytes);

}  // namespace muster::eval
