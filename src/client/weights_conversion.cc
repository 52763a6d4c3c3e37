#include "client/weights_conversion.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "base/child_process.h"
#include "base/disk/file_system.h"
#include "base/engines.h"
#include "host/model/model_directory.h"

namespace muster::client {
namespace {

// Not open (fd < 0) if another process holds the lock.
Descriptor lock_folder(const Path& folder) {
  Descriptor lock(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const bool is_taken =
      lock.fd >= 0 && ::flock(lock.fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  if (is_taken) return Descriptor(-1);
  return lock;
}

// An empty folder may have been made a moment ago and be about to get its lock.
void remove_abandoned_copies(const Path& parent) {
  std::error_code error, ignored;
  std::filesystem::directory_iterator entry(parent, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    if (std::filesystem::is_empty(entry->path(), ignored)) continue;
    const Descriptor lock = lock_folder(entry->path());
    if (lock.fd >= 0) std::filesystem::remove_all(entry->path(), ignored);
  }
}

// The converter's last line, without the program's name.
std::string converter_message(std::string text) {
  while (text.ends_with('\n')) text.pop_back();
  text.erase(0, text.rfind('\n') + 1);
  constexpr std::string_view kPrefix = "muster-engine: ";
  return text.starts_with(kPrefix) ? text.substr(kPrefix.size()) : text;
}

Status run_converter(const Path& program, const Path& weights, const Path& output) {
  // `muster run` blocks the signals that end it, and the converter must not outlive it.
  const auto ended =
      run_child({.arguments = {program, "convert", "--weights", weights, "--output", output},
                 .dies_with_parent = true,
                 .inherits_signals = true});
  if (!ended) return fail(Code::kFailed, ended.error().message);
  const std::string message = converter_message(ended->err);
  const int code = ended->exit.code;
  if (code == 0) return {};
  if (message.empty() || code < 0) {
    return fail(Code::kFailed, program.string() + " failed to convert " + weights.string() +
                                   (code < 0 ? "; it may have run out of memory" : ""));
  }
  for (const Code known : {Code::kUnsupported, Code::kDisk}) {
    if (code == exit_code(known)) return fail(known, message);
  }
  return fail(Code::kFailed, message);
}

Status link_other_files(const host::ModelLayout& layout, const Path& from, const Path& to) {
  std::error_code error;
  std::filesystem::create_directories(to, error);
  for (const std::string& name : layout.files) {
    if (error || name == layout.weights) continue;
    std::filesystem::create_symlink(from / name, to / name, error);
  }
  if (error) return fail(Code::kDisk, to.string() + ": " + error.message());
  return {};
}

}  // namespace

Result<std::unique_ptr<ConvertedCopy>> ConvertedCopy::make(const Path& directory,
                                                           const host::FileChoice& choice) {
  MUSTER_TRY(const auto reader, host::open_directory(directory, choice));
  std::error_code error;
  const Path source = std::filesystem::absolute(directory / choice.folder, error);
  const Path program = find_transformers_engine();
  if (program.empty()) {
    return fail(Code::kUnsupported,
                "only safetensors are shared, and converting " + reader.layout.weights +
                    " requires the transformers engine; " + transformers_engine_advice() +
                    ", or save the weights as safetensors");
  }
  Path parent = state_home() / "converted";
  // Other hosts do not see the lock of a directory, and would delete the copy as abandoned.
  if (file_system_of(parent).is_shared) parent += "@" + host_name();
  std::filesystem::create_directories(parent, error);
  remove_abandoned_copies(parent);
  std::string name = (parent / "XXXXXX").string();
  if (::mkdtemp(name.data()) == nullptr) {
    return fail(Code::kDisk, parent.string() + ": " + std::strerror(errno));
  }
  std::unique_ptr<ConvertedCopy> copy(new ConvertedCopy(name, lock_folder(name)));
  const Path target = copy->directory() / choice.folder;
  MUSTER_TRY_STATUS(link_other_files(reader.layout, source, target));
  MUSTER_TRY_STATUS(run_converter(program, source / reader.layout.weights, target));
  return copy;
}

ConvertedCopy::~ConvertedCopy() {
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

}  // namespace muster::client
