#include "base/python_program.h"

#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <map>
#include <mutex>
#include <sstream>
#include <string>
#include <vector>

#include "base/child_process.h"
#include "base/printable.h"

namespace muster {
namespace {

constexpr size_t kMaxConflictBytes = 500;

bool is_executable_file(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error) && ::access(path.c_str(), X_OK) == 0;
}

FoundProgram search_installations(const PythonProgram& wanted) {
  FoundProgram search;
  for (const auto& folder : python_program_folders(wanted.environment)) {
    const auto program = folder / wanted.program;
    if (!is_executable_file(program)) continue;
    // pip creates the program whatever packages its environment has. One that cannot answer, such
    // as an earlier release's, reports its faults when it is used.
    const auto check =
        run_child({.arguments = {program.string(), "check"}}, {.timeout = std::chrono::minutes(1)});
    if (!check || check->exit.code != exit_code(Code::kUnsupported)) return {program, ""};
    if (search.conflict.empty()) {
      search.conflict = printable(check->out.substr(0, check->out.find('\n')), kMaxConflictBytes);
    }
  }
  return search;
}

}  // namespace

std::vector<std::filesystem::path> python_program_folders(const char* environment) {
  std::error_code error;
  const auto bin = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  std::vector<std::filesystem::path> folders = {
      bin, bin.parent_path() / "lib/muster" / environment / "bin",
      bin.parent_path().parent_path() / "deps" / environment / "bin"};
  const char* search_path = std::getenv("PATH");
  std::istringstream entries(search_path == nullptr ? "" : search_path);
  for (std::string entry; std::getline(entries, entry, ':');) {
    if (entry.starts_with('/')) folders.emplace_back(entry);
  }
  return folders;
}

FoundProgram find_python_program(const PythonProgram& wanted) {
  if (const char* named = std::getenv(wanted.variable)) {
    return {is_executable_file(named) ? named : "", ""};
  }
  static std::mutex mutex;
  static std::map<std::string, FoundProgram> found;
  const std::lock_guard lock(mutex);
  if (!found.contains(wanted.program)) found[wanted.program] = search_installations(wanted);
  return found.at(wanted.program);
}

}  // namespace muster
