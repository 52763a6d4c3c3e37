#include "apps/daemon/daemon.h"

#include <poll.h>
#include <signal.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <ctime>

#include "base/address.h"
#include "cli/local/daemon_process.h"
#include "io/descriptors.h"
#include "io/status/health_pages.h"
#include "io/status/metrics.h"

namespace muster::apps {

Result<std::unique_ptr<Daemon>> Daemon::begin(const DaemonFlags& flags, const std::string& name) {
  std::unique_ptr<Daemon> daemon(new Daemon);
  ::signal(SIGPIPE, SIG_IGN);  // A console that is gone does not end a daemon.
  io::raise_descriptor_limit();
  begin_log(flags, name, daemon->signal_);
  MUSTER_TRY(auto folder, flags.state_dir.empty()
                              ? io::StateDir::open_default(name)
                              : io::StateDir::open(expanded(flags.state_dir), name));
  daemon->folder_.emplace(std::move(folder));
  MUSTER_TRY_STATUS(daemon->open_status_port(flags));
  return daemon;
}

// The port that daemons have where none is given may be another's: that is warned of.
Status Daemon::open_status_port(const DaemonFlags& flags) {
  if (flags.status_port == 0) return {};
  MUSTER_TRY(Address address, parse_address(flags.status_ip));
  address.port = flags.status_port;
  io::StatusPort::Pages pages = io::health_pages(health_);
  pages.merge(io::metrics_pages(readings_, std::time(nullptr)));
  auto port = io::StatusPort::open(address, std::move(pages));
  if (port) {
    status_ = std::move(*port);
    return {};
  }
  if (flags.status_port_is_given) return fail(port.error());
  spdlog::warn("no status port: {}, or pass 0 to disable it", port.error().message);
  return {};
}

// Unless nobody reads the log: then its work would stand still over it.
static void say_that_it_leaves() {
  pollfd stderr_takes{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&stderr_takes, 1, 0) != 1) return;
  spdlog::info("leaving after the current work is done; send the signal again to stop at once");
}

void Daemon::leave_first(std::chrono::seconds at_most) {
  signal_.on_leave(
      [this] {
        if (!is_leaving_.exchange(true)) loop_.ask(say_that_it_leaves);
        health_.end();
        loop_.leave([this] { signal_.leave_now(); });
      },
      at_most);
}

bool Daemon::leave() {
  if (is_leaving_.exchange(true)) return false;
  signal_.leave_now();
  return true;
}

void Daemon::run(host::Driver& driver, io::Health::Condition condition, const Refused& refused) {
  signal_.on_stop([this] {
    health_.end();
    loop_.stop();
  });
  health_.begin({std::move(condition)});
  readings_.begin([&] {
    return io::Reading{driver.measure(), refused ? std::optional(refused()) : std::nullopt,
                       computed_tokens_()};
  });
  cli::notify_parent(cli::DaemonNotice::kRunning);
  loop_.run(driver);
  readings_.end();
  health_.end();
  spdlog::info("stopping");
}

}  // namespace muster::apps
