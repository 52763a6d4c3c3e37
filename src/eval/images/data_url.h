#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// Images as text: data URLs and bare base64.
namespace muster::eval {

std::string to_base64(std::string_view bytes);

// "data:image/png;base64,...", with the type that the bytes show.
std::string to_data_url(std::string_view image);

// Whether the text is the data URL of an image, or begins like an image file in base64.
bool is_inline_image(std::string_view text);

// The PNG, JPEG and WebP files that are anywhere in the text, in base64.
std::vector<std::string> image_files_in(std::string_view text);

// The bytes of either form. The URL's own type is ignored, because it is often wrong.
// kDataLoss: the message begins with "it".
Result<std::string> decode_inline_image(std::string_view text);

}  // namespace muster::eval
