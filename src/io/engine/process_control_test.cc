#include "io/engine/process_control.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstring>
#include <thread>

namespace muster::io {
namespace {

// A child that computes without end on one core.
class Spinner {
 public:
  explicit Spinner(int core) : pid_(::fork()) {
    if (pid_ != 0) return;
    cpu_set_t cores;
    CPU_ZERO(&cores);
    CPU_SET(core, &cores);
    ::sched_setaffinity(0, sizeof cores, &cores);
    ::alarm(120);
    while (::getpid() > 0) {
    }
    ::_exit(0);
  }
  ~Spinner() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  Spinner(const Spinner&) = delete;
  Spinner& operator=(const Spinner&) = delete;
  [[nodiscard]] int pid() const { return pid_; }

 private:
  const int pid_;
};

TEST(ProcessControl, AProcessThatWaitsForItsCoreIsStarvedAndAStoppedOneIsNot) {
  const int core = ::sched_getcpu();
  const Spinner engine(core), owner(core);
  const sched_param none{};
  ASSERT_EQ(::sched_setscheduler(engine.pid(), SCHED_IDLE, &none), 0);
  StarvationProbe probe(engine.pid());
  bool is_starved = false;
  for (int attempt = 0; attempt < 600 && !is_starved; ++attempt) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    is_starved = probe.is_starved();
  }
  EXPECT_TRUE(is_starved);

  ::kill(owner.pid(), SIGSTOP);
  ::kill(engine.pid(), SIGSTOP);
  ::waitpid(engine.pid(), nullptr, WUNTRACED);
  EXPECT_FALSE(probe.is_starved());
}

TEST(ProcessControl, ALoadAdvancesOnlyWhileItTakesInBytes) {
  constexpr size_t kBytes = 64'000'000;
  const int child = ::fork();
  ASSERT_GE(child, 0);
  if (child == 0) {
    ::setpgid(0, 0);
    (void)::raise(SIGSTOP);
    std::memset(::mmap(nullptr, kBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0),
                1, kBytes);
    (void)::raise(SIGSTOP);
    ::_exit(0);
  }
  ::waitpid(child, nullptr, WUNTRACED);
  LoadProbe probe(child);
  probe.has_advanced();
  EXPECT_FALSE(probe.has_advanced());
  ::kill(child, SIGCONT);
  ::waitpid(child, nullptr, WUNTRACED);
  EXPECT_TRUE(probe.has_advanced());
  EXPECT_FALSE(probe.has_advanced());
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
}

}  // namespace
}  // namespace muster::io
