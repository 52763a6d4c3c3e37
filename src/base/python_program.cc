#include "base/python_program.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/child_process.h"
#include "base/digest.h"
#include "base/file.h"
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
    const auto check = run_python_query({.arguments = {program.string(), "check"}},
                                        {.timeout = std::chrono::minutes(1)});
    if (!check || check->exit.code != exit_code(Code::kUnsupported)) return {program, ""};
    if (search.conflict.empty()) {
      search.conflict = printable(check->out.substr(0, check->out.find('\n')), kMaxConflictBytes);
    }
  }
  return search;
}

constexpr size_t kMaxQueryEntryBytes = size_t{1} << 20;

// Empty if the user has no cache folder.
Path query_entry_path(const ChildOptions& options) {
  const char* variable = std::getenv("XDG_CACHE_HOME");
  const Path cache = expanded(variable != nullptr && *variable == '/' ? variable : "~/.cache");
  Hasher hasher;
  for (const std::string& argument : options.arguments) hasher.add_field(argument);
  return cache.is_relative() ? Path() : cache / "muster/python" / hasher.finish_sha256().hex();
}

std::string python_variables_digest() {
  std::set<std::string_view> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    for (const char* prefix : {"PYTHON", "PYENV_", "HOME=", "PATH="}) {
      if (std::string_view(*entry).starts_with(prefix)) variables.insert(*entry);
    }
  }
  Hasher hasher;
  for (const std::string_view variable : variables) hasher.add_field(variable);
  return hasher.finish_sha256().hex();
}

std::optional<ChildOutput> find_query_output(const Path& file) {
  const auto entry =
      parse_cbor(read_file(file, kMaxQueryEntryBytes).value_or(""), kMaxQueryEntryBytes);
  if (!entry) return std::nullopt;
  const auto code = get_int(*entry, "code");
  const auto out = get_string(*entry, "out");
  const DependencyStates states = states_of_dependencies(get_or_null(*entry, "depends_on"));
  if (!code || !out ||
      get_string(*entry, "states").value_or("") != states.digest + python_variables_digest())
    return std::nullopt;
  return ChildOutput{.exit = {.code = static_cast<int>(*code)}, .out = *out, .err = ""};
}

// Null unless the list names a file beside `program`. A wrapper in another folder, such as a shim
// of pyenv, may choose another Python the next time.
Json listed_dependencies(const Path& program, const std::string& messages) {
  constexpr std::string_view kLabel = "depends on: ";
  const size_t at = messages.find(kLabel);
  if (at == std::string::npos) return nullptr;
  const std::string rest = messages.substr(at + kLabel.size());
  Json paths = parse_json(rest.substr(0, rest.find('\n')), kMaxQueryEntryBytes).value_or(nullptr);
  const auto is_beside = [&](const Json& path) {
    return path.is_string() && Path(path.get<std::string>()).parent_path() == program.parent_path();
  };
  if (!paths.is_array() || std::none_of(paths.begin(), paths.end(), is_beside)) return nullptr;
  paths.push_back(program.string());
  return paths;
}

}  // namespace

// The ctime also reveals a copy that preserves the mtime. A missing file is a state too.
DependencyStates states_of_dependencies(const Json& paths) {
  Hasher hasher;
  time_t last_change = 0;
  for (const Json& path : paths) {
    struct stat status {};
    if (path.is_string()) (void)::stat(path.get<std::string>().c_str(), &status);
    hasher.add_field(std::to_string(status.st_ino) + " " + std::to_string(status.st_size));
    for (const timespec& time : {status.st_mtim, status.st_ctim})
      hasher.add_field(std::to_string(time.tv_sec) + "." + std::to_string(time.tv_nsec));
    last_change = std::max(last_change, status.st_ctim.tv_sec);
  }
  return {hasher.finish_sha256().hex(), std::chrono::system_clock::from_time_t(last_change)};
}

Result<ChildOutput> run_python_query(ChildOptions options, const CaptureOptions& capture) {
  // A second change within this time may leave a file's timestamps as they are.
  constexpr std::chrono::seconds kTimestampStep{2};
  const Path file = query_entry_path(options), program = options.arguments.at(0);
  if (auto known = find_query_output(file)) return *std::move(known);
  options.variables["MUSTER_LIST_DEPENDENCIES"] = "1";
  const auto began = std::chrono::system_clock::now();
  auto output = run_child(std::move(options), capture);
  if (!output || file.empty()) return output;
  const int code = output->exit.code;
  if (code != 0 && code != exit_code(Code::kUnsupported)) return output;
  const Json paths = listed_dependencies(program, output->err);
  const DependencyStates states = states_of_dependencies(paths);
  if (paths.is_null() || states.last_change + kTimestampStep > began) return output;
  const Json entry{{"states", states.digest + python_variables_digest()},
                   {"depends_on", paths},
                   {"code", code},
                   {"out", output->out}};
  std::error_code error;
  std::filesystem::create_directories(file.parent_path(), error);
  (void)write_file_atomically(file, to_cbor(entry));
  return output;
}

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
