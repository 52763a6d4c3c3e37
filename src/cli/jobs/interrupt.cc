#include "cli/jobs/interrupt.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <mutex>
#include <thread>

#include "base/printable.h"
#include "base/signals.h"

namespace muster::cli {
namespace {

std::atomic<client::PoolClient*> interruptible = nullptr;
std::atomic<bool> was_interrupted = false;
std::atomic<time_t> seconds_to_end = 0;

// Never destroyed, because the signal thread may read it while the program exits.
struct LastWords {
  std::mutex mutex;
  std::string text;
};
LastWords& last_words() {
  static auto* const words = new LastWords;
  return *words;
}

void print_last_words() {
  const std::lock_guard lock(last_words().mutex);
  if (last_words().text.empty()) return;
  std::fprintf(stderr, "\nmuster: %s\n", printable(last_words().text, 4000).c_str());
}

}  // namespace

// Ctrl-C detaches, and so does being told to end: the job goes on without us. Waited for, since a
// first process of a container ends on nothing that it does not wait for; what a script has this
// ignore stays ignored. interrupt() takes locks, so a thread calls it.
void watch_for_interrupt() {
  const sigset_t set = ending_signals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  std::thread([set] {
    int signal = 0;
    sigwait(&set, &signal);
    client::PoolClient* const pool = interruptible.load();
    if (pool == nullptr) _exit(130);  // Nothing is asked for yet, or all is there.
    was_interrupted = true;
    pool->interrupt();
    // A client that is following a job detaches now. Limit the wait for a server that has not yet
    // accepted or rejected the job, for example because the Hub does not respond.
    const timespec timeout{seconds_to_end, 0};
    const bool is_again = sigtimedwait(&set, nullptr, &timeout) > 0;
    if (!is_again && interruptible.load() == nullptr) sigwait(&set, &signal);
    print_last_words();
    _exit(130);
  }).detach();
}

InterruptScope::InterruptScope(client::PoolClient& pool, std::chrono::seconds timeout) {
  seconds_to_end = timeout.count();
  interruptible = &pool;
}

InterruptScope::~InterruptScope() {
  interruptible = nullptr;
  set_last_words("");
}

bool InterruptScope::is_interrupted() { return was_interrupted; }

void InterruptScope::set_last_words(const std::string& text) {
  const std::lock_guard lock(last_words().mutex);
  last_words().text = text;
}

}  // namespace muster::cli
