#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "io/mesh/held_socket.h"
#include "io/mesh/limits.h"

namespace muster::io {

// Closes connections that begin messages and do not end them. gRPC 1.51 keeps what there is of one,
// whatever length it has announced (4 GiB at most), and compares that with its limit only once the
// message is whole; until then nobody here hears of it. But TCP counts what a connection has
// brought: as much of that as was not heard is in gRPC's memory.
//
// Guards itself; one thread looks.
class HalfSaid {
 public:
  struct Limits {
    uint64_t of_one = kHalfSaidBytes, in_all = kHalfSaidBytesInAll;
    uint64_t of_node = kHalfSaidBytesOfNode;  // Replaces `of_one` after Connection::admit().
  };
  class Connection;

  HalfSaid() : limits_() {}
  explicit HalfSaid(Limits limits) : limits_(limits) {}

  // A connected socket, before gRPC gets it.
  void add(int fd);
  // That of a peer as gRPC names him. Never null: one that is over counts for nothing.
  std::shared_ptr<Connection> find(const std::string& peer);

  // Closes who is over a limit, those first that hold the most, and names them. A microsecond or
  // two a connection.
  std::vector<std::string> look();

 private:
  struct Held {
    uint64_t bytes;
    std::string peer;
    std::shared_ptr<Connection> connection;
  };
  std::vector<Held> held();

  const Limits limits_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Connection>> connections_;  // By peer. Guarded.
};

class HalfSaid::Connection {
 public:
  explicit Connection(int fd) : socket_(fd) {}

  // A message of so many bytes was whole. Any thread.
  void heard(size_t bytes) { heard_ += bytes + bytes / 256 + kAround; }
  // One was sent to it, which it acknowledges. Any thread.
  void sent() { heard_ += kAcknowledgement; }
  // Marks it as the connection of a machine that has proven its key. Any thread.
  void admit() { admitted_ = true; }

 private:
  friend class HalfSaid;
  // What a message brings along: frames, headers, TLS, pings, windows. It is less than this, so who
  // says many small ones may hide some hundred bytes behind each.
  static constexpr size_t kAround = 512;
  static constexpr size_t kAcknowledgement = 64;  // 48 bytes with TLS.

  // None: it is over.
  std::optional<uint64_t> held();
  bool close();

  const HeldSocket socket_;
  std::atomic<uint64_t> heard_ = 0;
  std::atomic<bool> admitted_ = false;
  uint64_t forgone_ = 0;  // What was heard beyond what had come: nobody saves that up.
  bool closed_ = false;
};

}  // namespace muster::io
