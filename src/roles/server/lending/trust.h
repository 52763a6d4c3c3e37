#pragma once

#include <string>

#include "roles/server/state/situation.h"
#include "wire/owner.h"

namespace muster::roles::server {

[[nodiscard]] inline bool has_trusted_token(const Situation& pool, const pb::Holder& holder) {
  return holder.role() == pb::POOL_ROLE_WORKER &&
         (holder.owner().empty() || pool.tokens.is_trusted(holder.token()));
}

// Whether the operator vouches for a machine: by marking it or its token, or by admitting
// it without an owner, which only an operator's token or the server's own can do. Nothing that the
// machine reports about itself counts.
[[nodiscard]] inline bool is_trusted(const Situation& pool, const std::string& machine,
                                     const pb::Holder& holder) {
  const pb::MachineRow* row = pool.standings.row_of(machine);
  if (row != nullptr && row->has_trusted()) return row->trusted();
  return has_trusted_token(pool, holder);
}
[[nodiscard]] inline bool is_trusted(const Situation& pool, const std::string& machine,
                                     const Nodes::Node& node) {
  return is_trusted(pool, machine, node.holder);
}

// The owner under which its votes count. A trusted machine is its own owner, so that any other
// machine may check it. With `votes_by_host`, its host is, so that a check comes from another.
[[nodiscard]] inline std::string voting_owner(const Situation& pool, const std::string& machine,
                                              const Nodes::Node& node) {
  if (is_trusted(pool, machine, node))
    return pool.votes_by_host ? wire::owner_of(machine, node.hello.hardware().host()) : machine;
  return wire::owner_of(machine,
                        node.hello.owner().empty() ? node.holder.token() : node.hello.owner());
}

}  // namespace muster::roles::server
