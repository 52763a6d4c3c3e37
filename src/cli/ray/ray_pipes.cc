#include "cli/ray/ray_pipes.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstring>

#include "base/json.h"
#include "base/printable.h"
#include "base/python_program.h"

namespace muster::cli {
namespace {

constexpr const char* kRayDriver =
#include <ray_driver.inc>
    ;

// The interpreter of the environment that has the program `ray`.
std::string python_of_ray() {
  for (const Path& folder : python_program_folders("ray")) {
    if (::access((folder / "ray").c_str(), X_OK) != 0) continue;
    if (::access((folder / "python3").c_str(), X_OK) == 0) return folder / "python3";
    break;
  }
  return "python3";
}

// Ray tries for minutes to reach a cluster whose address a stopped one has left behind.
Status wait_for_ray_driver(int socket) {
  using Clock = std::chrono::steady_clock;
  const auto give_up_at = Clock::now() + kNodeSilence;
  std::string line, last_line;
  while (Clock::now() < give_up_at) {
    constexpr int kPollMs = 200;
    if (pollfd wait{socket, POLLIN, 0}; ::poll(&wait, 1, kPollMs) <= 0) continue;
    char letter = 0;
    if (::read(socket, &letter, 1) != 1) break;
    if (letter != '\n') line += letter;
    if (letter != '\n' || line.empty()) continue;
    const auto message = parse_node_line(line);
    if (message && message->kind == NodeSays::kReady) return {};
    if (message) return fail(Code::kUnavailable, printable(message->text, 1000));
    last_line = printable(std::exchange(line, ""), 500);
  }
  return fail(Code::kUnavailable, "cannot join the Ray cluster; check that 'ray status' works" +
                                      (last_line.empty() ? "" : " (" + last_line + ")"));
}

}  // namespace

Result<std::unique_ptr<RayPipes>> RayPipes::connect(const Options& options) {
  const Json settings{{"workers", options.workers},
                      {"gpus", options.gpus ? Json(*options.gpus) : Json()},
                      {"cpus", options.cpus ? Json(*options.cpus) : Json()},
                      {"may_use_gpus", options.may_use_gpus},
                      {"host", is_loopback(options.server.host) ? "" : options.server.host},
                      {"port", options.server.port}};
  auto driver = pipe_to_child(
      {.arguments = {python_of_ray(), "-c", kRayDriver, settings.dump()}, .variables = {}});
  if (!driver) return fail(Code::kUnsupported, "--ray needs Python: " + driver.error().message);
  MUSTER_TRY_STATUS(wait_for_ray_driver(driver->socket.fd));
  return std::unique_ptr<RayPipes>(new RayPipes(*std::move(driver)));
}

Result<NodePipe> RayPipes::open(size_t /*slot*/) const {
  MUSTER_TRY(SocketPair ends, make_socket_pair());
  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  cmsghdr* header = CMSG_FIRSTHDR(&message);
  header->cmsg_len = CMSG_LEN(sizeof(int));
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(header), &ends.theirs.fd, sizeof(int));
  if (::sendmsg(driver_.socket.fd, &message, MSG_NOSIGNAL) != 1) {
    return fail(Code::kUnsupported,
                "the connection to the Ray cluster was lost; check that 'ray status' works");
  }
  return NodePipe{.socket = std::move(ends.ours), .known = {{NodeSays::kPending, ""}}};
}

std::string RayPipes::unreachable_advice() const {
  return "check that the server listens there, and pass --port if a firewall allows only some "
         "ports";
}

}  // namespace muster::cli
