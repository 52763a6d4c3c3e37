#include "io/mesh/half_said.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "base/file.h"

namespace muster::io {
namespace {

std::string text_of(int family, const void* address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(family, address, text.data(), text.size());
  return text.data();
}

// As gRPC names it: ipv4:192.0.2.7:40000, ipv6:%5B2001:db8::7%5D:40000.
std::string name_of_peer(int fd) {
  sockaddr_storage peer{};
  socklen_t bytes = sizeof peer;
  getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &bytes);
  if (peer.ss_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &peer, sizeof v4);
    return "ipv4:" + text_of(AF_INET, &v4.sin_addr) + ":" + std::to_string(ntohs(v4.sin_port));
  }
  sockaddr_in6 v6{};
  std::memcpy(&v6, &peer, sizeof v6);
  const std::string port = ":" + std::to_string(ntohs(v6.sin6_port));
  if (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr)) {
    return "ipv4:" + text_of(AF_INET, &v6.sin6_addr.s6_addr[12]) + port;
  }
  const std::string scope = v6.sin6_scope_id == 0 ? "" : "%25" + std::to_string(v6.sin6_scope_id);
  return "ipv6:%5B" + text_of(AF_INET6, &v6.sin6_addr) + scope + "%5D" + port;
}

}  // namespace

std::optional<uint64_t> HalfSaid::Connection::held() {
  if (closed_ || !socket_.is_open()) return std::nullopt;
  const uint64_t heard = heard_;  // First: all of that had come before.
  tcp_info info{};
  socklen_t bytes = sizeof info;
  getsockopt(socket_.fd(), IPPROTO_TCP, TCP_INFO, &info, &bytes);
  // Who is sent much says, again and again, that there is room for more.
  const uint64_t room = info.tcpi_bytes_acked / 256;
  const uint64_t come = info.tcpi_bytes_received + forgone_;
  if (come >= heard + room) return come - heard - room;
  forgone_ += heard + room - come;
  return 0;
}

// By a descriptor of its own: the other may be another socket's by now.
bool HalfSaid::Connection::close() {
  const Descriptor own(fcntl(socket_.fd(), F_DUPFD_CLOEXEC, 0));
  closed_ = own.fd >= 0 && socket_.is(own.fd) && shutdown(own.fd, SHUT_RDWR) == 0;
  return closed_;
}

void HalfSaid::add(int fd) {
  auto connection = std::make_shared<Connection>(fd);
  const std::string peer = name_of_peer(fd);
  std::lock_guard lock(mutex_);
  connections_[peer] = std::move(connection);
}

std::shared_ptr<HalfSaid::Connection> HalfSaid::find(const std::string& peer) {
  std::lock_guard lock(mutex_);
  const auto found = connections_.find(peer);
  return found == connections_.end() ? std::make_shared<Connection>(-1) : found->second;
}

std::vector<HalfSaid::Held> HalfSaid::held() {
  std::vector<Held> all;
  std::lock_guard lock(mutex_);
  std::erase_if(connections_, [&](const auto& entry) {
    const auto& [peer, connection] = entry;
    const auto bytes = connection->held();
    if (bytes.value_or(0) > 0) all.push_back({*bytes, peer, connection});
    return !bytes;
  });
  return all;
}

std::vector<std::string> HalfSaid::look() {
  std::vector<Held> all = held();
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.bytes > b.bytes; });
  uint64_t in_all = 0;
  for (const Held& one : all) in_all += one.bytes;
  std::vector<std::string> closed;
  for (const Held& one : all) {
    const uint64_t limit = one.connection->admitted_ ? limits_.of_node : limits_.of_one;
    if (one.bytes <= limit && in_all <= limits_.in_all) continue;
    in_all -= one.bytes;
    if (one.connection->close()) closed.push_back(one.peer);
  }
  return closed;
}

}  // namespace muster::io
