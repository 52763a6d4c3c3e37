#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/file.h"
#include "base/result.h"

namespace muster::cli {

constexpr std::chrono::days kKeepUnfinishedRuns{7};

// The directory of one `--local` command, with mode 0700 and locked while the object lives. It
// stays on disk unless remove() is called, so that the same command can resume.
class LocalRunFolder {
 public:
  enum class Place {
    kStateHome,  // Other hosts must see the directory.
    kAnywhere,   // Also the temporary directory, if the state home lacks space or locks.
  };

  // Opens a directory local-runs/KEY-N of one of the keys that no other process uses and that
  // `fits` accepts, in either place. Otherwise it creates one for the first key. It also deletes
  // the directories that no command has opened for 7 days. kDisk.
  static Result<LocalRunFolder> open(const std::vector<std::string>& keys, Place place,
                                     const std::function<bool(const Path&)>& fits);

  [[nodiscard]] const Path& path() const { return path_; }
  void remove() const;

 private:
  LocalRunFolder(Path path, Descriptor lock) : path_(std::move(path)), lock_(std::move(lock)) {}

  Path path_;
  Descriptor lock_;
};

}  // namespace muster::cli
