#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/digest.h"
#include "base/disk/blob_file.h"

namespace muster::eval {

constexpr size_t kMaxImageBytes = size_t{8} << 20;  // Also of a prompt's files and text together.
constexpr size_t kMaxItemImages = 128;
// The engine has the same two limits. The second counts a repeated image each time.
constexpr uint64_t kMaxImagePixels = 40'000'000, kMaxItemPixels = 320'000'000;

// An image file in a prompt. A copy does not hold its bytes.
struct Image {
  Digest digest;  // Of the file.
  uint32_t size = 0;
  // Null in an item from pages, until wire::attach_images() sets it. Most readers need no pixels.
  std::shared_ptr<const BlobReader> reader{};
  std::optional<Digest> original{};  // Of the user's file, if preparing has changed it.

  // The digest that markers and pairing use.
  [[nodiscard]] const Digest& name() const { return original ? *original : digest; }
  // kNotFound without a reader.
  [[nodiscard]] Result<std::string> read() const {
    if (reader != nullptr) return (*reader)();
    return fail(Code::kNotFound, "the image " + digest.hex() + " is not available");
  }
  bool operator==(const Image& other) const {
    return digest == other.digest && name() == other.name();
  }
  bool operator<(const Image& other) const {
    return std::tie(digest, name()) < std::tie(other.digest, other.name());
  }
};

using ImageMap = std::map<Digest, Image>;

// The size of the files, each counted once.
inline size_t image_bytes(const std::vector<Image>& images) {
  std::map<Digest, size_t> sizes;
  size_t total = 0;
  for (const Image& image : images)
    total += sizes.emplace(image.digest, image.size).second ? image.size : 0;
  return total;
}

}  // namespace muster::eval
