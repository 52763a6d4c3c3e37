#pragma once

#include <sys/stat.h>

#include <string>

namespace muster::io {

// What a file is as far as can be seen without reading it: one that was hashed need not be hashed
// again while this stays. Unlike the modification time, the change time cannot be set back.
inline std::string file_state(const struct stat& status) {
  return std::to_string(status.st_dev) + " " + std::to_string(status.st_ino) + " " +
         std::to_string(status.st_size) + " " + std::to_string(status.st_mtim.tv_sec) + "." +
         std::to_string(status.st_mtim.tv_nsec) + " " + std::to_string(status.st_ctim.tv_sec) +
         "." + std::to_string(status.st_ctim.tv_nsec);
}

}  // namespace muster::io
