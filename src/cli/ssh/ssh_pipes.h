#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/address.h"
#include "cli/cluster/node_pipes.h"

namespace muster::cli {

// kInvalidArgument unless ssh, and any shell that its configuration starts, can only take the text
// for a host: [USER@]HOST[:PORT], or such an ssh:// address.
Status check_ssh_host(const std::string& host);

// Reaches one host for each slot through the user's own ssh and its configuration. "localhost" is
// this machine, without ssh.
class SshPipes final : public NodePipes {
 public:
  // ssh forwards a port of each host to `server`, unless the hosts connect to a `direct` address.
  SshPipes(std::vector<std::string> hosts, Address server, std::optional<Address> direct)
      : hosts_(std::move(hosts)), server_(std::move(server)), direct_(std::move(direct)) {}

  [[nodiscard]] Result<NodePipe> open(size_t slot) const override;
  [[nodiscard]] std::optional<NodeMessage> read_own_line(size_t slot,
                                                         std::string_view line) const override;
  [[nodiscard]] std::string unreachable_advice() const override;

  [[nodiscard]] std::vector<std::string> command(size_t slot) const;

 private:
  std::vector<std::string> hosts_;
  Address server_;
  std::optional<Address> direct_;
};

}  // namespace muster::cli
