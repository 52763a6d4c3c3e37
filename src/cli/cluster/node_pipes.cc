#include "cli/cluster/node_pipes.h"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace muster::cli {

Result<SocketPair> make_socket_pair() {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return fail(Code::kFailed, std::string("cannot create a pipe: ") + std::strerror(errno));
  return SocketPair{Descriptor(ends[0]), Descriptor(ends[1])};
}

Result<NodePipe> pipe_to_child(ChildOptions child) {
  MUSTER_TRY(SocketPair ends, make_socket_pair());
  child.descriptors = {{0, ends.theirs.fd}, {1, ends.theirs.fd}, {2, ends.theirs.fd}};
  child.group = ProcessGroup::kOwnSession;
  child.dies_with_parent = true;
  MUSTER_TRY(ChildProcess process, ChildProcess::start(child));
  return NodePipe{std::move(ends.ours), std::move(process)};
}

}  // namespace muster::cli
