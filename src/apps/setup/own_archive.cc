#include "apps/setup/own_archive.h"

#include <sys/utsname.h>

#include <filesystem>
#include <string>

#include "apps/daemon/run_tool.h"

namespace muster::apps {
namespace {

constexpr const char* kArchivedParts[] = {"bin/muster", "bin/muster-engine",
                                          "bin/muster-engine-llama", "lib/muster",
                                          "share/licenses/muster"};

// Throws std::filesystem::filesystem_error.
Status pack_programs(const Path& prefix, const Path& archive) {
  // The archive gets the program's modification time, which identifies its source.
  const auto installed = std::filesystem::last_write_time(prefix / "bin/muster");
  std::error_code missing;
  if (std::filesystem::last_write_time(archive, missing) == installed) return {};
  std::filesystem::remove(archive);
  const Path stage = archive.parent_path() / ".stage";
  std::filesystem::remove_all(stage);
  for (const char* part : kArchivedParts) {
    const Path link = stage / "muster" / part;
    std::filesystem::create_directories(link.parent_path());
    std::filesystem::create_symlink(prefix / part, link);
  }
  const Path partial = std::filesystem::absolute(stage / "partial");
  const bool is_packed =
      run_tool({"tar", "--create", "--gzip", "--dereference", "--owner=0", "--group=0",
                "--mode=u+w,go-w,a+rX", "--exclude=muster/lib/muster/arrow",
                "--exclude=muster/lib/muster/llama", "--exclude=muster/lib/muster/transformers",
                "--file", partial.string(), "--directory", stage.string(), "muster"},
               true);
  if (is_packed) {
    std::filesystem::last_write_time(partial, installed);
    std::filesystem::rename(partial, archive);
  }
  std::filesystem::remove_all(stage);
  if (!is_packed) return fail(Code::kFailed, "tar could not write " + archive.string());
  return {};
}

}  // namespace

std::optional<Path> package_prefix() {
  std::error_code error;
  Path prefix = std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
  // Only packages have this list. The Docker images use the system's libraries.
  if (prefix.empty() || !std::filesystem::exists(prefix / "share/licenses/muster/LIBRARIES", error))
    return std::nullopt;
  return prefix;
}

Status write_own_archive(const Path& prefix, const Path& downloads) {
  utsname system{};
  ::uname(&system);
  try {
    return pack_programs(prefix,
                         downloads / ("muster-linux-" + std::string(system.machine) + ".tar.gz"));
  } catch (const std::filesystem::filesystem_error& error) {
    return fail(Code::kDisk, error.path1().string() + ": " + error.code().message());
  }
}

}  // namespace muster::apps
