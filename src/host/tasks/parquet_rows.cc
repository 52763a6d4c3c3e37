#include "host/tasks/parquet_rows.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>

#include "base/child_process.h"
#include "base/printable.h"
#include "host/engine_program.h"
#include "host/tasks/parquet_limits.h"

namespace muster::host {
namespace {

// Runs muster-parquet to its end. The program limits its own time.
Result<ChildOutput> run_parquet_program(const Path& file, const Descriptor& out,
                                        ParquetExtras* extras) {
  // In its own process group, it survives the Ctrl-C that makes a coordinator drain.
  ChildOptions child{.arguments = {engine_program().replace_filename("muster-parquet"), file},
                     .descriptors = {{STDOUT_FILENO, out.fd}},
                     .group = ProcessGroup::kOwn,
                     .inherits_signals = true};
  if (extras != nullptr && !extras->keeps_binary) {
    child.arguments.emplace_back(parquet_limits::kMetadataFlag);
  } else if (extras != nullptr) {
    MUSTER_TRY(const int fd, extras->binary_values.descriptor());
    child.arguments.emplace_back(parquet_limits::kBinaryFlag);
    child.descriptors.insert(child.descriptors.end(), {parquet_limits::kBinaryFd, fd});
  }
  auto ended = run_child(child);
  if (ended) return ended;
  if (ended.error().code == Code::kNotFound) {
    return fail(Code::kUnsupported,
                "reading Parquet requires the program muster-parquet; install it beside muster");
  }
  // The message can become a job's public failure reason, so it omits the program's folder.
  const std::string& why = ended.error().message;
  return fail(Code::kFailed, why.substr(engine_program().remove_filename().string().size()));
}

Error parquet_error(const ChildExit& exit, std::string reason) {
  if (const int signal = exit.signal; signal != 0) {
    if (signal != SIGXCPU && signal != SIGALRM) {
      return {Code::kDataLoss, "muster-parquet ended with signal " + std::to_string(signal) +
                                   "; the file may be damaged, or the machine out of memory"};
    }
    const int seconds =
        signal == SIGXCPU ? parquet_limits::kMaxCpuSeconds : parquet_limits::kMaxSeconds;
    return {Code::kUnsupported,
            "reading the file exceeds the limit of " + std::to_string(seconds) + " s"};
  }
  reason = printable(reason.substr(0, reason.find('\n')), 300);
  if (exit.code == parquet_limits::kInvalidFile) return {Code::kDataLoss, reason};
  if (exit.code == parquet_limits::kOverLimit) return {Code::kUnsupported, reason};
  return {Code::kFailed, "muster-parquet failed: " + reason};
}

Result<std::vector<Json>> parse_row_lines(std::string_view lines) {
  std::vector<Json> rows;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    auto row = parse_json(line, parquet_limits::kMaxRowBytes);
    if (!row) return fail(row.error().in("row " + std::to_string(rows.size() + 1)));
    rows.push_back(*std::move(row));
  }
  return rows;
}

Path descriptor_path(const Descriptor& file) { return "/proc/self/fd/" + std::to_string(file.fd); }

}  // namespace

Result<std::vector<Json>> read_parquet(const Path& path, ParquetExtras* extras) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return fail(Code::kNotFound, "no such file");
  if (!std::filesystem::is_regular_file(path, error)) {
    return fail(Code::kUnsupported, "Parquet must be read from a regular file");
  }
  if (::access(path.c_str(), R_OK) != 0) return fail(Code::kDisk, std::strerror(errno));
  // Nothing is parsed until the whole file has proved to be within the limits.
  const Descriptor out(::memfd_create("rows", MFD_CLOEXEC));
  if (out.fd < 0) return fail(Code::kFailed, std::string("memfd_create: ") + std::strerror(errno));
  MUSTER_TRY(const ChildOutput ended, run_parquet_program(path, out, extras));
  if (!ended.exit.succeeded()) return fail(parquet_error(ended.exit, ended.err));
  MUSTER_TRY(const MappedFile lines, MappedFile::open(descriptor_path(out)));
  std::string_view text = lines.bytes();
  if (extras != nullptr) {
    const std::string_view first = text.substr(0, text.find('\n'));
    extras->hub_metadata = parse_json(first, first.size()).value_or(Json());
    text.remove_prefix(std::min(text.size(), first.size() + 1));
  }
  return parse_row_lines(text);
}

}  // namespace muster::host
