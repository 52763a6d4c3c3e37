#include "cli/cluster/shipped_program.h"

#include <fmt/format.h>
#include <sys/utsname.h>

#include <algorithm>
#include <array>
#include <map>
#include <sstream>
#include <utility>

#include "base/child_process.h"
#include "base/digest.h"
#include "base/disk/file_digest.h"
#include "base/printable.h"
#include "cli/cluster/node_messages.h"
#include "cli/cluster/python_package.h"
#include "cli/output/shell_word.h"

namespace muster::cli {
namespace {

constexpr const char* kNodeScript =
#include <node_script.inc>
    ;

// The Python engines of a node, with its own interpreter (apps/cluster/node_python.h).
constexpr std::array<std::pair<const char*, const char*>, 2> kShippedEngines = {
    {{"muster-engine-transformers", "muster.engine"},
     {"muster-engine-vllm", "muster.vllm_engine"}}};
constexpr const char* kEngineScript = R"(#!/bin/sh
PYTHONPATH="${{0%/*}}/../lib/python${{PYTHONPATH:+:$PYTHONPATH}}" exec "$MUSTER_NODE_PYTHON" -P -m {} "$@"
)";

// These belong to the node's own loader.
bool is_part_of_glibc(const std::string& library) {
  constexpr std::array kNames = {"libc",  "libm",      "libmvec", "libdl", "libpthread",
                                 "librt", "libresolv", "libutil", "libanl"};
  return std::ranges::count(kNames, library.substr(0, library.find(".so"))) > 0;
}

// Adds the libraries by name. The loader prints lines such as "libz.so.1 => /lib/libz.so.1 (0x7f)".
Status add_libraries_of(const Path& program, std::map<std::string, Path>& libraries) {
  MUSTER_TRY(const ChildOutput listed,
             run_child({.arguments = {program.string()},
                        .variables = {{"LD_TRACE_LOADED_OBJECTS", "1"}, {"LD_PRELOAD", {}}}}));
  std::istringstream lines(listed.out);
  for (std::string name, rest; lines >> name && std::getline(lines, rest);) {
    constexpr std::string_view kArrow = " => ";
    if (!rest.starts_with(" => /") || is_part_of_glibc(name)) continue;
    libraries[name] = rest.substr(kArrow.size(), rest.rfind(" (") - kArrow.size());
  }
  return {};
}

Result<std::string> run_tar(std::vector<std::string> arguments, std::string_view input) {
  arguments.insert(arguments.begin(), "tar");
  MUSTER_TRY(ChildOutput tar,
             run_child({.arguments = std::move(arguments), .variables = {{"TAR_OPTIONS", {}}}},
                       {.input = std::string(input), .max_output_bytes = size_t{2} << 30}));
  if (!tar.exit.succeeded()) return fail(Code::kDisk, printable(tar.err, 500));
  return std::move(tar.out);
}

}  // namespace

Result<std::unique_ptr<ShippedProgram>> ShippedProgram::find(const Path& program, Path scratch) {
  std::unique_ptr<ShippedProgram> shipped(new ShippedProgram);
  shipped->program_ = program;
  shipped->scratch_ = std::move(scratch);
  std::map<std::string, Path> libraries;
  for (const std::string name : {"muster", "muster-engine", "muster-engine-llama"}) {
    const Path source = name == "muster" ? program : program.parent_path() / name;
    if (std::error_code error; !std::filesystem::exists(source, error)) continue;
    shipped->files_.push_back({source, "bin/" + name});
    MUSTER_TRY_STATUS(add_libraries_of(source, libraries));
  }
  for (const auto& [name, source] : libraries)
    shipped->files_.push_back({source, "lib/muster/" + name});
  Hasher hasher;
  for (const File& file : shipped->files_) {
    MUSTER_TRY(const HashedFile hashed,
               file_digest(file.source, DigestCache::of_user(), [](uint64_t) { return Status(); }));
    hasher.add_field(file.name + hashed.digest.hex());
  }
  constexpr size_t kVersionDigits = 24;
  shipped->version_ = hasher.finish_sha256().hex().substr(0, kVersionDigits);
  return shipped;
}

std::string ShippedProgram::start_script(bool is_here) const {
  utsname system{};
  ::uname(&system);
  return fmt::format("{}start_node {} {} {} {}\n", kNodeScript,
                     shell_word(fmt::format("{} {}", system.sysname, system.machine)), version_,
                     kNodeSilence / seconds(1), shell_word(is_here ? program_.string() : ""));
}

Result<std::string_view> ShippedProgram::archive() {
  const std::scoped_lock lock(mutex_);
  if (!archive_) {
    auto packed = pack();
    std::error_code ignored;
    std::filesystem::remove_all(scratch_, ignored);
    if (!packed) return fail(packed.error().in("cannot pack muster for it"));
    archive_ = *std::move(packed);
  }
  return std::string_view(*archive_);
}

Result<std::string> ShippedProgram::pack() const {
  std::error_code error;
  std::filesystem::remove_all(scratch_, error);
  for (const char* folder : {"bin", "lib/muster", "lib/python"}) {
    if (!error) std::filesystem::create_directories(scratch_ / folder, error);
  }
  for (const File& file : files_) {
    if (!error) std::filesystem::create_symlink(file.source, scratch_ / file.name, error);
  }
  for (const auto& [name, module] : kShippedEngines) {
    const Path script = scratch_ / "bin" / name;
    MUSTER_TRY_STATUS(write_file_atomically(script, fmt::format(kEngineScript, module)));
    if (!error) std::filesystem::permissions(script, std::filesystem::perms::owner_all, error);
  }
  if (error) return fail(Code::kDisk, scratch_.string() + ": " + error.message());
  MUSTER_TRY_STATUS(
      run_tar({"-xzf", "-", "--no-same-owner", "-C", scratch_ / "lib/python"}, python_package()));
  return run_tar({"-chf", "-", "--use-compress-program=gzip -1", "-C", scratch_, "bin", "lib"}, "");
}

}  // namespace muster::cli
