#include "base/installed_file.h"

#include <array>
#include <map>
#include <mutex>
#include <string>

#include "base/digest.h"
#include "base/file.h"

namespace muster {
namespace {

std::array<Path, 2> installed_folders() {
  std::error_code error;
  const Path bin = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  return {bin, bin.parent_path() / "share/muster"};
}

}  // namespace

Result<std::string_view> installed_file(const char* name, const char* sha256_hex) {
  constexpr size_t kMaxInstalledBytes = size_t{1} << 20;
  static std::mutex mutex;
  static std::map<std::string, std::string> by_hash;
  const std::lock_guard lock(mutex);
  if (by_hash.contains(sha256_hex)) return std::string_view(by_hash.at(sha256_hex));
  Code code = Code::kNotFound;
  for (const Path& folder : installed_folders()) {
    auto text = read_file(folder / name, kMaxInstalledBytes);
    if (text && sha256(*text).hex() == sha256_hex)
      return std::string_view(by_hash[sha256_hex] = *std::move(text));
    if (text || text.error().code != Code::kNotFound) code = Code::kDataLoss;
  }
  return fail(code, std::string(name) + " is missing or damaged");
}

Path installed_path(const char* name) {
  for (const Path& folder : installed_folders()) {
    if (std::error_code error; std::filesystem::exists(folder / name, error)) return folder / name;
  }
  return {};
}

}  // namespace muster
