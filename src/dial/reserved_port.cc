#include "dial/reserved_port.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

namespace muster::dial {

Result<ReservedPort> reserve_port() {
  Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  const int on = 1;
  if (socket.fd < 0 || ::bind(socket.fd, generic, size) != 0 ||
      ::setsockopt(socket.fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      ::getsockname(socket.fd, generic, &size) != 0) {
    return fail(Code::kUnavailable, std::string("cannot reserve a port: ") + std::strerror(errno));
  }
  return ReservedPort{std::move(socket), ntohs(address.sin_port)};
}

}  // namespace muster::dial
