#include "base/disk/file_system.h"

#include <mntent.h>
#include <sys/utsname.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <string_view>
#include <vector>

namespace muster {
namespace {

bool is_shared_type(std::string_view type) {
  static const std::set<std::string_view> kShared = {
      "afs", "beegfs", "ceph",  "cifs",  "dvs",   "fuse", "gfs2",     "gpfs",  "lustre",
      "nfs", "nfs4",   "ocfs2", "panfs", "pvfs2", "smb3", "virtiofs", "wekafs"};
  // FUSE serves GlusterFS, sshfs and many others. Its overlay is the root of rootless containers.
  return kShared.contains(type.substr(0, type.find('.'))) && type != "fuse.fuse-overlayfs";
}

std::string local_lock_option_of(const mntent& mount) {
  for (const char* option : {"nolock", "local_lock=all", "local_lock=flock", "local_lock=posix",
                             "localflock", "localflocks", "nobrl"}) {
    if (::hasmntopt(&mount, option) != nullptr) return option;
  }
  return "";
}

}  // namespace

FileSystem file_system_of(const Path& path, const Path& mount_table) {
  std::error_code error;
  const std::string inside =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error) / "";
  FileSystem found;
  std::FILE* table = ::setmntent(mount_table.c_str(), "re");
  if (table == nullptr) return found;
  std::vector<char> line(16u << 10);
  size_t longest = 0;
  for (mntent mount{}; ::getmntent_r(table, &mount, line.data(), static_cast<int>(line.size()));) {
    const std::string top = Path(mount.mnt_dir) / "";
    if (top.size() < longest || !inside.starts_with(top)) continue;
    longest = top.size();
    found = {mount.mnt_type, is_shared_type(mount.mnt_type), local_lock_option_of(mount)};
  }
  ::endmntent(table);
  return found;
}

uint64_t bytes_in_tree(const Path& folder) {
  uint64_t bytes = 0;
  std::error_code error, ignored;
  std::filesystem::recursive_directory_iterator entry(folder, error), end;
  for (; !error && entry != end; entry.increment(error)) {
    if (!std::filesystem::is_regular_file(entry->symlink_status(ignored))) continue;
    const uint64_t size = entry->file_size(ignored);
    if (!ignored) bytes += size;
  }
  return bytes;
}

std::string host_name() {
  utsname system{};
  ::uname(&system);
  std::string name = system.nodename;
  std::replace_if(
      name.begin(), name.end(), [](unsigned char c) { return c <= ' ' || c == '/'; }, '_');
  return name;
}

}  // namespace muster
