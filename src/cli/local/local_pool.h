#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/address.h"
#include "base/file.h"
#include "base/result.h"
#include "cli/flags/server_address.h"
#include "cli/local/daemon_process.h"
#include "wire/pb.h"

namespace muster::cli {

// A pool for one command: a server, a coordinator, a storage node and a worker, as children of
// this process. The server admits only holders of the token in
// the pool's directory. The children end with this object or with this process.
//
// Storage and computing are separate nodes, because a restarted server gives its storage nodes no
// work for kServerGrace.
class LocalPool {
 public:
  struct Options {
    // Private to the user. An earlier pool's job in it continues only when it is submitted again.
    Path folder;
    std::vector<std::string> server_flags, node_flags, coordinator_flags, worker_flags;
    std::map<std::string, std::string> variables, worker_variables;
    Address listen{"127.0.0.1", 0};  // It must include 127.0.0.1. Port 0 selects a free one.
    // The worker only submits other workers. It reports on them, and needs time to cancel them.
    bool is_cluster = false;
    bool has_nodes = true;  // False: only the server runs.
  };

  // Returns when the server accepts connections. If a daemon dies after a wait for it has ended,
  // this process prints the reason and exits with code 69. Call it on the main thread.
  static Result<std::unique_ptr<LocalPool>> start(Options options);
  ~LocalPool();

  // Returns when the coordinator and the storage node have connected.
  Status wait_for_coordinator();
  // Returns when the worker has connected too, which takes seconds on a machine with GPUs.
  Status wait_for_worker();
  [[nodiscard]] bool is_worker_connected() const;

  // Lets the worker load the model of its first job early. Only the first call has an effect.
  void preload(const pb::ModelPin& model) const;

  [[nodiscard]] ServerAddress address() const;
  [[nodiscard]] Result<identity::Access> access() const { return address().access(); }

  [[nodiscard]] Path server_folder() const { return options_.folder / "server"; }
  [[nodiscard]] Path worker_folder() const { return options_.folder / "worker"; }

 private:
  struct Part {
    std::string name;
    std::unique_ptr<DaemonProcess> process;
    bool is_watched = false;  // It has started, and the watcher reads its notices.
  };

  explicit LocalPool(Options options) : options_(std::move(options)) {}
  Status start_part(const std::string& name, std::vector<std::string> arguments);
  Status start_server();
  Status start_nodes();
  Status wait_for_node(Part& node);
  Status start_watcher();
  void stop_watcher();
  void exit_if_a_part_dies() const;

  Options options_;
  int port_ = 0;
  std::vector<Part> parts_;  // The server is the first, and the worker the second.
  std::unique_ptr<Descriptor> stop_watching_;
  std::thread watcher_;
};

}  // namespace muster::cli
