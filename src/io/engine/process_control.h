#pragma once

#include <chrono>
#include <cstdint>

// Lowers the priority of a child process and observes what it gets of the machine.
namespace muster::io {

// Lets every thread of the process, present and future, use only the processor time and disk
// bandwidth that nothing else wants. The process must lead its own session, because Linux first
// divides the processor between sessions (autogroups). A setting that the kernel refuses is
// skipped.
void lower_priority(int pid);

// Frees the memory of a process that was sent SIGKILL, at the caller's priority. An idle-priority
// process on a busy machine would need many seconds to do that itself. Needs Linux 5.15.
void release_memory(int pid);

// The resident memory of a process that is not backed by a file; 0 if it is unknown.
uint64_t private_memory(int pid);

// Tells a process group that is loading a large model from one that hangs. Engines report nothing
// during a load, so the probe watches what the processes read and how their memory grows.
class LoadProbe {
 public:
  explicit LoadProbe(int group) : group_(group) {}

  // Whether those bytes have grown by 32 MB since it last returned true. It lists all processes.
  bool has_advanced();

 private:
  const int group_;
  uint64_t bytes_ = 0;
};

// Tells a process that waits for a busy machine from one that hangs.
class StarvationProbe {
 public:
  explicit StarvationProbe(int pid);

  // Whether the process has threads that are ready to run or wait for a disk, and they got less
  // than a quarter of the time since the last call.
  bool is_starved();

 private:
  const int pid_;
  std::chrono::steady_clock::time_point probed_at_;
  std::chrono::nanoseconds used_;  // Processor time until then.
};

}  // namespace muster::io
