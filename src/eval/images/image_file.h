#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "eval/images/image.h"

namespace muster::eval {

inline constexpr std::string_view kPngType = "image/png", kJpegType = "image/jpeg",
                                  kWebpType = "image/webp";

// The media type that a file's first bytes show. Empty if they are of no common image format.
std::string_view image_type_of(std::string_view bytes);

// Names the bytes, which `reader` returns. Only ImagePreparer checks that they are an image.
Image image_of(std::string_view bytes, BlobReader reader);
Image image_in_memory(std::string bytes);

// For a file above kMaxImageBytes. The message begins with "it".
Error too_large_image();

}  // namespace muster::eval
