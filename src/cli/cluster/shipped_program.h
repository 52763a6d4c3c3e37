#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/result.h"

namespace muster::cli {

// What a borrowed node gets of muster: the programs of a worker, every library that they load
// except glibc's, and the Python package. Thread-safe.
class ShippedProgram {
 public:
  // `program` is this one. `scratch` is a folder that pack() may replace.
  static Result<std::unique_ptr<ShippedProgram>> find(const Path& program, Path scratch);

  // The shell commands that start the guard. `is_here`: with `program` itself.
  [[nodiscard]] std::string start_script(bool is_here) const;
  // A .tar.gz, which stays valid with the object. The first call takes seconds.
  Result<std::string_view> archive();

 private:
  struct File {
    Path source;
    std::string name;  // In the archive.
  };

  ShippedProgram() = default;
  [[nodiscard]] Result<std::string> pack() const;

  Path program_, scratch_;
  std::vector<File> files_;
  std::string version_;  // A digest of all files.
  std::mutex mutex_;
  std::optional<std::string> archive_;
};

}  // namespace muster::cli
