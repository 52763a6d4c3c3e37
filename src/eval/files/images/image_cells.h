#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/disk/blob_file.h"
#include "base/json.h"
#include "eval/images/image.h"

// The ways in which a cell can hold images: a path, a data URL, bare base64, a binary value of
// Parquet, an object such as the Hub's {bytes, path}, or a list of these.
namespace muster::eval::files {

// The key of {KEY: [offset, size]}, which stands for a binary value in ImageSources::binary_values.
inline constexpr char kBinaryValueKey[] = "muster_binary";

// Where the bytes of a file's images are.
struct ImageSources {
  // Reads the file that a cell names. With `is_confined`, it must be below the folder of
  // the benchmark file. The messages begin with "it". kNotFound or kDataLoss.
  std::function<Result<Image>(const std::string& path, bool is_confined)> open;
  BlobFile binary_values{};
  BlobFile decoded{};                      // Receives the images that cells have as text.
  ImageMap images{};                       // Receives all.
  std::map<Digest, std::string> places{};  // Receives where each is first used, for messages.
};

// One image of a cell.
struct ImageReference {
  enum class Form : uint8_t { kPath, kAddress, kText, kBinary, kPrinted };  // The last: by Python.
  Form form;
  Json value;
  std::string name;          // For messages. May be empty.
  bool follows_gap = false;  // An empty entry precedes it in its list, so its number is unclear.

  [[nodiscard]] bool is_in_file() const { return form == Form::kText || form == Form::kBinary; }
};

// Any other text is taken for a path. kDataLoss: the cell has none of these forms.
Result<std::vector<ImageReference>> image_references(const Json& cell);

// Whether its bytes or its file name are those of an image, in any common format.
bool looks_like_image(const ImageReference& reference, const ImageSources& sources);

// Whether it may only name an image that is loaded: it is an address, or a path to such an image or
// to no file.
bool may_be_name(const ImageReference& reference, const ImageSources& sources);

// The first path in the cell's texts that leads to an image that is not loaded, as in Markdown, in
// HTML or under an unknown key. Empty if there is none.
std::string unloaded_file_in(const Json& cell, const ImageSources& sources);

// Names the images of the cell at `place`, and returns their markers. It does not look into them.
// kDataLoss names an image that cannot be read. kDisk as in BlobFile.
Result<std::string> load_images(const std::vector<ImageReference>& references,
                                const std::string& place, bool is_confined, ImageSources& sources);

// The cell with null in place of each binary value.
Json without_binary_values(Json cell);

}  // namespace muster::eval::files
