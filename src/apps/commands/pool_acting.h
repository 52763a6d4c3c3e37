#pragma once

#include <string>
#include <string_view>

#include "apps/commands/late_server.h"
#include "web/accounts/pool_acts.h"

namespace muster::apps {

// What people ask the website to have done, done by the pool's server, with the commands that the
// command line would print. Each call has a connection of its own.
class PoolActing {
 public:
  // `machines_reach`: where lent machines reach the server; empty: as cli::address_for_reader() has
  // it. `server` outlives the object.
  PoolActing(LateServer& server, std::string machines_reach)
      : server_(server), machines_reach_(std::move(machines_reach)) {}

  // The object outlives what it gives.
  [[nodiscard]] web::PoolActs acts();

 private:
  Result<web::MadeToken> make_token(const pb::CreateToken& asked, std::string_view asked_at);
  // `call` gets the line, and returns a Result of any kind.
  template <typename Call>
  Status ask(Call call);
  [[nodiscard]] Result<Address> address_in_commands(std::string_view asked_at) const;

  LateServer& server_;
  const std::string machines_reach_;
};

}  // namespace muster::apps
