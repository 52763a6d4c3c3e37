#include "io/engine/process_control.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/file.h"

namespace muster::io {
namespace {

constexpr size_t kMaxProcFileBytes = 4096;

Path proc_folder(int pid) { return Path("/proc") / std::to_string(pid); }

std::vector<int> ids_in(const Path& folder) {
  std::vector<int> ids;
  std::error_code error;
  std::filesystem::directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const long id = std::strtol(entry->path().filename().c_str(), nullptr, 10);
    if (id > 0) ids.push_back(static_cast<int>(id));
  }
  return ids;
}

std::vector<int> thread_ids(int pid) { return ids_in(proc_folder(pid) / "task"); }

// Reading a mapped file shows only in read_bytes, or in the resident size if it was cached.
uint64_t read_and_resident_bytes(int pid) {
  std::istringstream pages(read_file(proc_folder(pid) / "statm", kMaxProcFileBytes).value_or(""));
  uint64_t mapped = 0, resident = 0, value = 0;
  pages >> mapped >> resident;
  uint64_t bytes = resident * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  std::istringstream counters(read_file(proc_folder(pid) / "io", kMaxProcFileBytes).value_or(""));
  for (std::string name; counters >> name >> value;) {
    if (name == "rchar:" || name == "read_bytes:") bytes += value;
  }
  return bytes;
}

void lower_thread_priority(int thread) {
  constexpr int kLowestNice = 19;
  constexpr int kIoOfThread = 1, kIoIdleClass = 3 << 13;  // From ioprio_set(2).
  const sched_param none{};
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(thread), kLowestNice);
  ::sched_setscheduler(thread, SCHED_IDLE, &none);
  ::syscall(SYS_ioprio_set, kIoOfThread, thread, kIoIdleClass);
}

// Linux accepts one such change per 100 ms from all unprivileged processes together.
void lower_session_weight(int pid) {
  constexpr int kMaxAttempts = 20;
  const Descriptor file(::open((proc_folder(pid) / "autogroup").c_str(), O_WRONLY | O_CLOEXEC));
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    if (::write(file.fd, "19", 2) >= 0 || errno != EAGAIN) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(110));
  }
}

std::chrono::nanoseconds processor_time(int pid) {
  clockid_t clock{};
  timespec used{};
  if (::clock_getcpuclockid(pid, &clock) != 0 || ::clock_gettime(clock, &used) != 0) return {};
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

// The state follows the thread's name, which is in parentheses and may contain any character.
bool is_runnable_or_in_io(int pid, int thread) {
  const Path file = proc_folder(pid) / "task" / std::to_string(thread) / "stat";
  const std::string stat = read_file(file, kMaxProcFileBytes).value_or("");
  const size_t name_end = stat.rfind(") ");
  if (name_end == std::string::npos) return false;
  const char state = stat[name_end + 2];
  return state == 'R' || state == 'D';
}

}  // namespace

void lower_priority(int pid) {
  lower_thread_priority(pid);  // First, so that the threads it starts from now on inherit it.
  for (const int thread : thread_ids(pid)) lower_thread_priority(thread);
  lower_session_weight(pid);
}

// The numbers are the same on x86-64 and aarch64, and the headers of glibc 2.28 lack them.
void release_memory(int pid) {
  constexpr long kPidfdOpen = 434, kProcessMrelease = 448;
  const Descriptor process(static_cast<int>(::syscall(kPidfdOpen, pid, 0)));
  if (process.fd >= 0) (void)::syscall(kProcessMrelease, process.fd, 0);
}

uint64_t private_memory(int pid) {
  std::istringstream pages(read_file(proc_folder(pid) / "statm", kMaxProcFileBytes).value_or(""));
  uint64_t mapped = 0, resident = 0, shared = 0;
  if (!(pages >> mapped >> resident >> shared) || resident < shared) return 0;
  return (resident - shared) * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
}

bool LoadProbe::has_advanced() {
  constexpr uint64_t kMinAdvanceBytes = 32'000'000;
  uint64_t bytes = 0;
  for (const int pid : ids_in("/proc")) {
    if (::getpgid(pid) == group_) bytes += read_and_resident_bytes(pid);
  }
  bytes_ = std::min(bytes_, bytes);  // A finished shard is unmapped.
  if (bytes - bytes_ < kMinAdvanceBytes) return false;
  bytes_ = bytes;
  return true;
}

StarvationProbe::StarvationProbe(int pid)
    : pid_(pid), probed_at_(std::chrono::steady_clock::now()), used_(processor_time(pid)) {}

bool StarvationProbe::is_starved() {
  const auto now = std::chrono::steady_clock::now();
  const auto used = processor_time(pid_);
  const auto elapsed = now - std::exchange(probed_at_, now);
  const auto gained = used - std::exchange(used_, used);
  const std::vector<int> threads = thread_ids(pid_);
  const auto waiting = std::count_if(threads.begin(), threads.end(),
                                     [this](int id) { return is_runnable_or_in_io(pid_, id); });
  return waiting > 0 && 4 * gained < waiting * elapsed;
}

}  // namespace muster::io
