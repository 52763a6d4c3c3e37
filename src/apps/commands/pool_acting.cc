#include "apps/commands/pool_acting.h"

#include "cli/output/join_command.h"
#include "client/job_request.h"

namespace muster::apps {

web::PoolActs PoolActing::acts() {
  return {
      .make_token = [this](const pb::CreateToken& asked,
                           std::string_view asked_at) { return make_token(asked, asked_at); },
      .revoke_token =
          [this](const std::string& id) {
            return ask([&](client::PoolClient& pool) { return pool.revoke_token(id); });
          },
      .submit =
          [this](const pb::Submit& asked) {
            return server_.ask([&](client::PoolClient& pool) { return pool.submit(asked); });
          },
      .cancel =
          [this](const pb::CancelJob& asked) {
            return ask([&](client::PoolClient& pool) { return pool.cancel(asked); });
          },
      .remove_machine =
          [this](const pb::RemoveMachine& asked) {
            return ask([&](client::PoolClient& pool) { return pool.remove_machine(asked); });
          },
      .pardon =
          [this](const pb::Pardon& asked) {
            return ask([&](client::PoolClient& pool) { return pool.pardon(asked); });
          },
      .without_default_examples = client::without_default_examples,
      .change_job =
          [this](const pb::ChangeJob& asked) {
            return server_.ask([&](client::PoolClient& pool) { return pool.change_job(asked); });
          },
      .set_account =
          [this](const pb::SetAccount& asked) {
            return server_.ask([&](client::PoolClient& pool) { return pool.set_account(asked); });
          },
  };
}

template <typename Call>
Status PoolActing::ask(Call call) {
  MUSTER_TRY([[maybe_unused]] const auto reply, server_.ask(call));
  return {};
}

Result<web::MadeToken> PoolActing::make_token(const pb::CreateToken& asked,
                                              std::string_view asked_at) {
  MUSTER_TRY(auto made, server_.ask([&](auto& pool) { return pool.create_token(asked); }));
  web::MadeToken token{made.row, made.token.word(), {}};
  const pb::PoolRole role = made.row.role();
  if (role != pb::POOL_ROLE_WORKER && role != pb::POOL_ROLE_COORDINATOR) return token;
  MUSTER_TRY(const Address address, address_in_commands(asked_at));
  token.commands = {{"docker", cli::docker_command(role, made.token, address)},
                    {"program", cli::join_command(role, made.token, address)}};
  return token;
}

Result<Address> PoolActing::address_in_commands(std::string_view asked_at) const {
  MUSTER_TRY(const Address server, parse_address(server_.found_at()));
  if (machines_reach_.empty()) return cli::address_for_reader(server, asked_at);
  MUSTER_TRY(Address address, parse_address(machines_reach_));
  if (address.port == 0) address.port = server.port;
  return address;
}

}  // namespace muster::apps
