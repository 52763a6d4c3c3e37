// token create, ls, trust, distrust, revoke: an operator's.
#include <cstdio>
#include <ctime>
#include <memory>

#include "base/json.h"
#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/flags/duration.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/server_address.h"
#include "cli/output/join_command.h"
#include "cli/output/table.h"
#include "cli/output/times.h"
#include "client/pool_client.h"
#include "wire/pool_role.h"

namespace muster::cli {
namespace {

struct TokenOptions {
  ServerAddress server;
  bool json = false, all = false, print_join_command = false, print_docker_command = false;
  std::string role = "worker", owner, ttl = "24h", id, address;
  uint32_t uses = 0;
  bool trusted = false;

  [[nodiscard]] bool prints_command() const { return print_join_command || print_docker_command; }
};

std::string state_of(const pb::TokenRow& row) {
  const int64_t now_ms = static_cast<int64_t>(std::time(nullptr)) * 1000;
  if (row.revoked_at_ms() != 0) return "revoked";
  if (row.is_suspended()) return "suspended";
  if (row.uses() != 0 && row.used() >= row.uses()) return "spent";
  return row.expires_at_ms() <= now_ms ? "expired" : "good";
}

Json token_json(const pb::TokenRow& row) {
  return {{"token", row.id()},
          {"role", wire::to_word(row.role())},
          {"owner", row.owner()},
          {"name", row.label()},
          {"state", state_of(row)},
          {"trusted", row.trusted()},
          {"uses", row.uses()},
          {"used", row.used()},
          {"created_ms", row.created_at_ms()},
          {"expires_ms", row.expires_at_ms()},
          {"revoked_ms", row.revoked_at_ms()},
          {"created_by", row.created_by()}};
}

std::string uses_of(const pb::TokenRow& row) {
  return std::to_string(row.used()) + (row.uses() == 0 ? "" : " of " + std::to_string(row.uses()));
}

// Where whoever types the command reaches the server; `warning` as in address_for_others.
Result<Address> address_in_command(const TokenOptions& options, const std::string& reached,
                                   std::string& warning) {
  MUSTER_TRY(const Address server, parse_address(reached));
  if (options.address.empty()) return address_for_others(server, warning);
  MUSTER_TRY(Address address, parse_address(options.address));
  if (address.port == 0) address.port = server.port;
  return address;
}

void print_made(const TokenOptions& options, const client::PoolClient::MadeToken& made,
                const Address& address) {
  const std::string join = join_command(made.row.role(), made.token, address);
  const std::string docker = docker_command(made.row.role(), made.token, address);
  if (options.json) {
    Json json = token_json(made.row);
    json["word"] = made.token.word();
    json["join_command"] = join;
    if (!docker.empty()) json["docker_command"] = docker;
    std::printf("%s\n", json.dump(-1, ' ', true).c_str());
    return;
  }
  if (!options.prints_command()) std::printf("%s\n", made.token.word().c_str());
  if (options.print_join_command) std::printf("%s\n", join.c_str());
  if (options.print_docker_command) std::printf("%s\n", docker.c_str());
}

Status create(const TokenOptions& options) {
  const bool lends = options.role == "worker" || options.role == "coordinator";
  if (options.print_docker_command && !lends) {
    return fail(Code::kInvalidArgument,
                "--print_docker_command requires --role worker or --role coordinator");
  }
  MUSTER_TRY(const auto server, options.server.access_of_person());
  pb::CreateToken asked;
  asked.set_role(wire::to_pool_role(options.role));
  asked.set_owner(options.owner);
  asked.set_uses(options.uses);
  asked.set_trusted(options.trusted);
  MUSTER_TRY(const auto ttl, parse_duration(options.ttl));
  asked.set_ttl_s(static_cast<uint64_t>(ttl.count()));
  client::PoolClient pool(server);
  MUSTER_TRY(const auto made, pool.create_token(asked));
  std::string warning;
  MUSTER_TRY(const Address address, address_in_command(options, server.address, warning));
  if (options.prints_command() && !warning.empty()) {
    std::fprintf(stderr, "muster: warning: %s\n", warning.c_str());
  }
  print_made(options, made, address);
  return {};
}

Status list_tokens(const TokenOptions& options) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  client::PoolClient pool(server);
  MUSTER_TRY(const auto list, pool.tokens(options.all));
  if (options.json) {
    Json rows = Json::array();
    for (const auto& row : list.rows()) rows.push_back(token_json(row));
    std::printf("%s\n",
                Json{{"tokens", rows}, {"in_all", list.in_all()}}.dump(-1, ' ', true).c_str());
    return {};
  }
  Table table({{"Token"},
               {"Role"},
               {"Owner"},
               {"Name"},
               {"State"},
               {"Used"},
               {"Expires"},
               {"Created by"},
               {"Trusted"}});
  for (const auto& row : list.rows()) {
    table.add_row({row.id(), std::string(wire::to_word(row.role())), row.owner(), row.label(),
                   state_of(row), uses_of(row), local_time(row.expires_at_ms()), row.created_by(),
                   row.trusted() ? "yes" : ""});
  }
  std::printf("%s", table.text().c_str());
  if (list.in_all() > static_cast<uint64_t>(list.rows_size())) {
    std::printf("showing the newest %d of %llu tokens\n", list.rows_size(),
                static_cast<unsigned long long>(list.in_all()));
  }
  return {};
}

void print_token_change(const TokenOptions& options, const pb::TokenRow& row, const char* text) {
  if (options.json) {
    std::printf("%s\n", token_json(row).dump(-1, ' ', true).c_str());
  } else {
    std::printf("token %s %s\n", printable(row.id()).c_str(), text);
  }
}

Status revoke(const TokenOptions& options) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  MUSTER_TRY(const auto reply, client::PoolClient(server).revoke_token(options.id));
  print_token_change(options, reply.row(), "is revoked; its holders have lost access");
  return {};
}

Status trust_token(const TokenOptions& options, bool trusted) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  pb::TrustToken asked;
  asked.set_id(options.id);
  asked.set_trusted(trusted);
  MUSTER_TRY(const auto reply, client::PoolClient(server).trust_token(asked));
  print_token_change(options, reply.row(),
                     trusted ? "is trusted: its machines may check each other"
                             : "is not trusted: its machines' answers need a second owner");
  return {};
}

CLI::App* add(CLI::App& token, const char* name, const char* what,
              const std::shared_ptr<TokenOptions>& options) {
  auto* command = token.add_subcommand(name, what);
  command->add_flag("--json", options->json, "Print JSON instead of text");
  add_server_flags(*command, options->server);
  return command;
}

CLI::App* add_token_change(CLI::App& token, const char* name, const char* what,
                           const std::shared_ptr<TokenOptions>& options) {
  auto* command = add(token, name, what, options);
  command
      ->add_option("token", options->id, "The token's id from 'muster token ls', or a prefix of it")
      ->required()
      ->check(line_of_text(kMostNameBytes));
  command->footer(std::string("Example:\n  muster token ") + name + " 3fa9c2d1");
  return command;
}

}  // namespace

void add_token_commands(CLI::App& app, Commands& commands) {
  auto* token = app.add_subcommand(
      "token", "Create, list, trust or revoke the tokens that admit machines and users");
  token->require_subcommand(1);
  token->footer("Example:\n  muster token create --role worker --owner lab --print_join_command");
  const auto creating = std::make_shared<TokenOptions>(),
             listing = std::make_shared<TokenOptions>(),
             revoking = std::make_shared<TokenOptions>();
  auto* made =
      add(*token, "create", "Create a token and print it; it cannot be shown again", creating);
  made->add_option("--role", creating->role, "The role that the token grants")
      ->check(CLI::IsMember({"worker", "coordinator", "researcher", "operator"}))
      ->capture_default_str();
  made->add_option("--owner", creating->owner,
                   "The user, or the owner of the machines. An item's votes come from different "
                   "owners where possible")
      ->check(line_of_text(kMostNameBytes));
  made->add_flag("--trusted", creating->trusted,
                 "Let the token's machines check each other, without a second owner");
  made->add_option("--uses", creating->uses,
                   "How many times the token can be used; 0 means no limit")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  made->add_option("--ttl", creating->ttl,
                   "How long the token can be used to join, such as 90s, 30m, 24h or 7d")
      ->type_name("DURATION")
      ->check(duration())
      ->capture_default_str();
  made->add_flag("--print_join_command", creating->print_join_command,
                 "Print the command that joins the pool with this token");
  made->add_flag("--print_docker_command", creating->print_docker_command,
                 "Print the command that joins the pool from a Docker container");
  made->add_option("--address", creating->address,
                   "The server's address in the printed commands (default: --ip, or this machine's "
                   "network address if the server is local)")
      ->envname("MUSTER_ADDRESS")
      ->check(host_with_port());
  read_own_variables(*made);
  made->footer("Example:\n  muster token create --role worker --owner lab --print_join_command");
  auto* listed = add(*token, "ls", "List the active tokens, newest first", listing);
  listed->alias("list");
  listed->add_flag("--all", listing->all, "Include the tokens that no longer give anyone access");
  listed->footer("Example:\n  muster token ls --all");
  const auto trusting = std::make_shared<TokenOptions>(),
             distrusting = std::make_shared<TokenOptions>();
  const auto* trusted = add_token_change(
      *token, "trust", "Let the machines that joined with a token check each other", trusting);
  const auto* distrusted =
      add_token_change(*token, "distrust",
                       "Require a second owner for the answers of a token's machines", distrusting);
  add_token_change(*token, "revoke", "Revoke a token and disconnect its holders within seconds",
                   revoking);

  commands["token"] = [=] {
    if (trusted->parsed()) return trust_token(*trusting, true);
    if (distrusted->parsed()) return trust_token(*distrusting, false);
    if (made->parsed()) return create(*creating);
    return listed->parsed() ? list_tokens(*listing) : revoke(*revoking);
  };
}

}  // namespace muster::cli
