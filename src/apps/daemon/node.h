#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/daemon/daemon.h"
#include "identity/access.h"
#include "io/mesh/mesh_client.h"
#include "io/records/machine_keys.h"

namespace muster::apps {

// What every node of a pool has, be it a worker or a coordinator: a daemon with a key of its own
// and one line to the server.
//
// Whoever makes one makes it before any thread of its own; ports that use its loop come after it
// and are gone before it.
class Node {
 public:
  // `role` is that of a worker or a coordinator, and `owner` is as in io::Membership.
  static Result<std::unique_ptr<Node>> begin(const DaemonFlags& flags,
                                             const identity::Access& server, pb::PoolRole role,
                                             const std::string& owner = "");

  Daemon& daemon() { return *daemon_; }
  io::Loop& loop() { return daemon_->loop(); }
  io::StopSignal& signal() { return daemon_->signal(); }
  [[nodiscard]] const Path& folder() const { return daemon_->folder(); }
  [[nodiscard]] const io::MachineKeys& keys() const { return *keys_; }
  [[nodiscard]] const std::string& machine() const { return machine_; }
  io::Membership& membership() { return *membership_; }

  // If set, run() calls it on the loop's thread four times a second. An error ends run().
  std::function<Status(const roles::Gauges& gauges, bool is_connected)> on_poll;
  // The same, and once more when the roles have stopped. The result goes to the server.
  std::function<pb::MachineUsage(bool is_connected)> report_usage;
  // If it is set, the connection's thread calls it, without waiting for the next poll.
  std::function<void()> on_first_admission;

  struct Hosted {
    pb::Role name;
    std::unique_ptr<roles::Role> role;
  };
  // Connects to the server and drives the roles until the process is told to end, and has worked
  // off and handed over what it has, which may take `drain`. `ports` are those
  // of the roles; the line and the console are its own. `title` says to a person what it is.
  // kPermission: the server does not let it in.
  Status run(const io::NodeIdentity& identity, host::Ports ports, std::vector<Hosted> roles,
             const std::string& title, std::chrono::seconds drain);

 private:
  Node() = default;
  std::unique_ptr<Daemon> daemon_;
  std::optional<io::MachineKeys> keys_;
  std::string machine_;
  std::optional<io::Membership> membership_;
};

}  // namespace muster::apps
