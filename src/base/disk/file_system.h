#pragma once

#include <cstdint>
#include <string>

#include "base/file.h"

namespace muster {

struct FileSystem {
  std::string type;        // As `mount` prints it: "ext4", "nfs4". Empty: unknown.
  bool is_shared = false;  // A network or cluster file system, which other hosts may use too.
  // The mount option that hides this host's locks from other hosts, if there is one.
  std::string local_lock_option;
};

// The file system that holds `path`, or would hold it if it were created.
FileSystem file_system_of(const Path& path, const Path& mount_table = "/proc/self/mounts");

// The total size of the regular files below `folder`, without following links. 0 if it is missing.
uint64_t bytes_in_tree(const Path& folder);

// This host's name, usable as part of a file name.
std::string host_name();

}  // namespace muster
