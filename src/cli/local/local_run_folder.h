#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/file.h"
#include "base/result.h"

namespace muster::cli {

// The directory of one `--local` command, with mode 0700 and locked while the object lives. It
// stays on disk unless remove() is called, so that the same command can resume.
class LocalRunFolder {
 public:
  enum class Place {
    kStateHome,  // Other hosts must see the directory.
    kAnywhere,   // Also the temporary directory, if the state home lacks space or locks.
  };

  // Opens local-runs/KEY-0, or KEY-1 and so on while other processes use those or `fits` rejects
  // them. It also deletes the directories beside it that no command has opened for 7 days. kDisk.
  static Result<LocalRunFolder> open(const std::string& key, Place place,
                                     const std::function<bool(const Path&)>& fits);

  [[nodiscard]] const Path& path() const { return path_; }
  void remove() const;

 private:
  LocalRunFolder(Path path, Descriptor lock) : path_(std::move(path)), lock_(std::move(lock)) {}

  Path path_;
  Descriptor lock_;
};

}  // namespace muster::cli
