#pragma once

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <filesystem>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "io/intake.h"
#include "io/records/machine_keys.h"

namespace muster::io {

// An intake whose owner takes when the test says so.
class Desk final : public Intake {
 public:
  // As a daemon does, because TLS may write to a peer that has gone.
  Desk() { std::signal(SIGPIPE, SIG_IGN); }

  void post(pb::Role, roles::Event event) override {
    change([&] { events.push_back(std::move(event)); });
  }
  bool offer(pb::Envelope envelope, std::function<void()> taken) override {
    change([&] {
      bytes += envelope.ByteSizeLong();
      peak = std::max(peak, bytes);
      waiting.emplace_back(std::move(envelope), std::move(taken));
    });
    return true;
  }
  // Waits for the next envelope and is through with it.
  pb::Envelope take() {
    std::unique_lock lock(mutex);
    changed.wait(lock, [&] { return !waiting.empty(); });
    auto [envelope, taken] = std::move(waiting.front());
    waiting.pop_front();
    bytes -= envelope.ByteSizeLong();
    lock.unlock();
    taken();
    return envelope;
  }
  void wait(const std::function<bool()>& condition) {
    std::unique_lock lock(mutex);
    changed.wait(lock, condition);
  }
  template <typename T>
  size_t count() const {
    return std::count_if(events.begin(), events.end(),
                         [](const auto& event) { return std::holds_alternative<T>(event); });
  }

  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::pair<pb::Envelope, std::function<void()>>> waiting;
  std::vector<roles::Event> events;
  size_t bytes = 0, peak = 0;

 private:
  void change(const std::function<void()>& how) {
    std::lock_guard lock(mutex);
    how();
    changed.notify_all();
  }
};

inline MachineKeys new_keys() {
  char folder[] = "/tmp/muster-mesh-XXXXXX";
  const Path path = mkdtemp(folder);
  auto keys = MachineKeys::open(path);
  std::filesystem::remove_all(path);
  return *keys;
}

}  // namespace muster::io
