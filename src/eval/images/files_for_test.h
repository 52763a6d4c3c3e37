#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "eval/images/image_check.h"

// Files that pass check_image(). No decoder would take their pixels.
namespace muster::eval {

inline std::string big_endian_for_test(uint32_t number, int bytes) {
  std::string text;
  while (bytes-- > 0) text += static_cast<char>(number >> (8 * bytes));
  return text;
}

inline std::string png_chunk_for_test(const std::string& type_and_data) {
  uint32_t sum = UINT32_MAX;
  for (const char byte : type_and_data) {
    sum ^= static_cast<unsigned char>(byte);
    for (int bit = 0; bit < 8; ++bit) sum = sum >> 1 ^ ((sum & 1) != 0 ? 0xEDB88320U : 0);
  }
  return big_endian_for_test(static_cast<uint32_t>(type_and_data.size() - 4), 4) + type_and_data +
         big_endian_for_test(~sum, 4);
}

inline std::string png_for_test(uint32_t width, uint32_t height,
                                const std::string& pixels = "pixels") {
  const std::string header = big_endian_for_test(width, 4) + big_endian_for_test(height, 4);
  return "\x89PNG\r\n\x1a\n" + png_chunk_for_test("IHDR" + header + std::string(5, '\1')) +
         png_chunk_for_test("IDAT" + pixels) + png_chunk_for_test("IEND");
}

inline std::string jpeg_for_test(uint32_t width, uint32_t height) {
  return "\xff\xd8\xff\xc0" + big_endian_for_test(8, 2) + "\x08" + big_endian_for_test(height, 2) +
         big_endian_for_test(width, 2) + "\x01\xff\xda" + big_endian_for_test(2, 2) + "scan\xff" +
         '\0' + "\xff\xd0more\xff\xff\xd9";
}

inline Image image_for_test(const std::string& file) {
  Image image = check_image(file).value();
  image.reader = std::make_shared<const BlobReader>([file] { return Result<std::string>(file); });
  return image;
}

}  // namespace muster::eval
