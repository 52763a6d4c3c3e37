#pragma once

#include <cstdint>
#include <string>

// Files with a valid header. No decoder would take their pixels.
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
  return "\x89PNG\r\n\x1a\n" + png_chunk_for_test("IHDR" + header + "\x08" + std::string(4, '\0')) +
         png_chunk_for_test("IDAT" + pixels) + png_chunk_for_test("IEND");
}

}  // namespace muster::eval
