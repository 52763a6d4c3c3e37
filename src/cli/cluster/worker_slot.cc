#include "cli/cluster/worker_slot.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/printable.h"

namespace muster::cli {

WorkerSlot WorkerSlot::at(const Path& fleet, size_t index) {
  return {fleet / ("worker-" + std::to_string(index + 1))};
}

Status WorkerSlot::reset() const {
  std::error_code ignored;
  std::filesystem::rename(log(), folder / "log.old", ignored);
  MUSTER_TRY_STATUS(write_file_atomically(log(), ""));
  return write_file_atomically(folder / "stage",
                               std::string(1, static_cast<char>(WorkerStage::kSubmitted)));
}

void WorkerSlot::report(WorkerStage stage) const {
  const Descriptor file(::open((folder / "stage").c_str(), O_WRONLY | O_CLOEXEC));
  if (file.fd < 0) return;
  [[maybe_unused]] const ssize_t written = ::write(file.fd, &stage, 1);
}

WorkerStage WorkerSlot::stage() const {
  const std::string text = read_file(folder / "stage", 1).value_or("");
  return text.empty() ? WorkerStage::kSubmitted : static_cast<WorkerStage>(text.front());
}

std::string WorkerSlot::last_log_line() const {
  constexpr size_t kMaxBytes = 1000;
  std::string tail;
  const Status read = read_pieces(log(), [&](std::string_view piece) -> Status {
    tail += piece;
    if (tail.size() > kMaxBytes) tail.erase(0, tail.size() - kMaxBytes);
    return {};
  });
  if (!read) return "";
  tail.erase(tail.find_last_not_of('\n') + 1);
  return printable(tail.substr(tail.rfind('\n') + 1), kMaxBytes);
}

}  // namespace muster::cli
