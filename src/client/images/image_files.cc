#include "client/images/image_files.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/printable.h"
#include "eval/images/image_file.h"

namespace muster::client {
namespace {

bool is_below_folder(const Path& file, const Path& folder) {
  return std::ranges::mismatch(folder, file).in1 == folder.end();
}

Result<eval::Image> read_image_file(const Path& file) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(file, error))
    return fail(Code::kDataLoss, "it is not a file; correct the path");
  // It is refused only if its row is asked, and until then its path is name enough.
  if (std::filesystem::file_size(file, error) > eval::kMaxImageBytes)
    return eval::image_of(file.string(),
                          [] { return Result<std::string>(fail(eval::too_large_image())); });
  const auto bytes = read_file(file, eval::kMaxImageBytes);
  if (!bytes) return fail(Code::kDataLoss, "it cannot be read: " + bytes.error().message);
  eval::Image image = eval::image_of(*bytes, nullptr);
  image.reader = std::make_shared<const BlobReader>(
      [name = file.string(), digest = image.digest]() -> Result<std::string> {
        auto again = read_file(name, eval::kMaxImageBytes);
        if (again && sha256(*again) == digest) return again;
        return fail(Code::kDataLoss, printable(name) + " has changed during the run; run it again");
      });
  return image;
}

}  // namespace

decltype(eval::files::ImageSources::open) image_opener(const Path& benchmark_file) {
  std::error_code ignored;
  const Path folder = std::filesystem::weakly_canonical(
      std::filesystem::absolute(benchmark_file, ignored).parent_path(), ignored);
  return [folder, opened = std::map<Path, eval::Image>()](
             const std::string& path, bool is_confined) mutable -> Result<eval::Image> {
    std::error_code error;
    // Links are resolved first, because one in a downloaded archive could lead anywhere.
    const Path file = std::filesystem::weakly_canonical(folder / expanded(path), error);
    if (!error && is_confined && !is_below_folder(file, folder)) {
      return fail(Code::kDataLoss,
                  "it is outside the file's folder; to allow that, name its column with "
                  "--image_column");
    }
    if (error || path.find('\0') != std::string::npos || !std::filesystem::exists(file, error)) {
      return fail(Code::kNotFound,
                  "it does not exist; paths are relative to the file's folder, so correct it");
    }
    if (const auto known = opened.find(file); known != opened.end()) return known->second;
    MUSTER_TRY(const eval::Image image, read_image_file(file));
    return opened[file] = image;
  };
}

}  // namespace muster::client
