#include "eval/images/data_url.h"

#include <openssl/evp.h>

#include <algorithm>
#include <cctype>

#include "eval/images/image_file.h"

namespace muster::eval {
namespace {

// Line breaks may occur, and the padding may be missing.
Result<std::string> from_base64(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return c == '\n' || c == '\r' || c == ' '; });
  digits.erase(digits.find_last_not_of('=') + 1);
  const size_t size = digits.size() * 3 / 4;
  const bool has_inner_padding = digits.find('=') != std::string::npos;
  digits.append((4 - digits.size() % 4) % 4, 'A');
  std::string bytes(digits.size() / 4 * 3, '\0');
  const int written = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                      reinterpret_cast<const unsigned char*>(digits.data()),
                                      static_cast<int>(digits.size()));
  if (written < 0 || has_inner_padding) return fail(Code::kDataLoss, "it is not valid base64");
  bytes.resize(size);
  return bytes;
}

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

std::string to_data_url(std::string_view image) {
  return std::string("data:").append(image_type_of(image)).append(";base64,") + to_base64(image);
}

bool is_inline_image(std::string_view text) {
  constexpr size_t kSignatureDigits = 24;
  if (text.starts_with("data:image/")) return true;
  if (text.starts_with("data:")) text.remove_prefix(std::min(text.find(','), text.size() - 1) + 1);
  return text.size() > kSignatureDigits &&
         !image_type_of(from_base64(text.substr(0, kSignatureDigits)).value_or("")).empty();
}

std::vector<std::string> image_files_in(std::string_view text) {
  const auto is_digit = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '+' || c == '/' || c == '\n' ||
           c == '\r';
  };
  std::vector<std::string> files;
  for (const std::string_view signature : {"iVBORw0KGgo", "/9j/", "UklGR"}) {
    for (size_t at = text.find(signature); at != std::string_view::npos;) {
      const auto end = static_cast<size_t>(
          std::find_if_not(text.begin() + at, text.end(), is_digit) - text.begin());
      const std::string_view digits = text.substr(at, end - at);
      if (is_inline_image(digits)) files.push_back(from_base64(digits).value_or(""));
      at = text.find(signature, end);
    }
  }
  return files;
}

Result<std::string> decode_inline_image(std::string_view text) {
  if (text.starts_with("data:")) {
    const size_t comma = text.find(',');
    if (comma == std::string_view::npos || !text.substr(0, comma).ends_with(";base64"))
      return fail(Code::kDataLoss, "it is a data URL without base64");
    text.remove_prefix(comma + 1);
  }
  // A longer text cannot fit, even with a line break after every few digits.
  return from_base64(text.substr(0, 2 * kMaxImageBytes));
}

}  // namespace muster::eval
