#include "apps/setup/up_summary.h"

#include <pwd.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "cli/flags/server_address.h"
#include "cli/output/join_command.h"
#include "cli/output/shell_word.h"
#include "client/pool_client.h"

namespace muster::apps {
namespace {

constexpr uint64_t kJoinTokenSeconds = uint64_t{24} * 3600;

// Where other machines reach the server. `note` gets advice if that is uncertain.
Address advertised_address(const UpPlan& plan, std::string& note) {
  if (plan.public_address.empty()) return cli::address_for_others(plan.local_server, note);
  Address address = parse_address(plan.public_address).value_or(plan.local_server);
  if (address.port == 0) address.port = plan.server.port;
  return address;
}

Result<std::string> new_join_line(const UpPlan& plan, const Address& server) {
  cli::ServerAddress local;
  local.ip = plan.local_server.text();
  local.token_file = plan.token_file().string();
  MUSTER_TRY(const auto access, local.access());
  pb::CreateToken request;
  request.set_role(pb::POOL_ROLE_WORKER);
  request.set_ttl_s(kJoinTokenSeconds);
  request.set_trusted(true);
  MUSTER_TRY(const auto made, client::PoolClient(access).create_token(request));
  return cli::join_command(pb::POOL_ROLE_WORKER, made.token, server);
}

// The reader of a log may have another home directory, so its commands name the state explicitly.
std::string account_command(const UpPlan& plan, bool is_for_log) {
  std::string command = "muster user create NAME --email EMAIL --role operator";
  if (!is_for_log && plan.server_state_dir == state_home() / "server") return command;
  return command + " --state_dir " + cli::shell_word(plan.server_state_dir.string());
}

std::string token_command(const UpPlan& plan) {
  std::string command = "muster token create --trusted --print_join_command --ip " +
                        cli::shell_word(plan.local_server.text()) + " --token_file " +
                        cli::shell_word(plan.token_file().string());
  if (plan.public_address.empty()) return command;
  return command + " --address " + cli::shell_word(plan.public_address);
}

void log_summary(const UpPlan& plan, const Address& server) {
  const passwd* user = ::getpwuid(::geteuid());
  const std::string as_user = user != nullptr ? std::string(" as ") + user->pw_name : "";
  spdlog::info("the pool is up; its website is {}", website_url(plan, server));
  if (!plan.website_fingerprint.empty())
    spdlog::info("other machines sign in over HTTPS; the certificate's SHA-256 fingerprint is {}",
                 plan.website_fingerprint);
  spdlog::info("to create the first account, run{}: {}", as_user, account_command(plan, true));
  spdlog::info("to get a join line for another machine, run{}: {}", as_user, token_command(plan));
}

void print_summary(const UpPlan& plan, const Address& server, const std::string& note) {
  std::string text =
      "\nThe pool is up. Ctrl-C stops it.\n\nWebsite:\n  " + website_url(plan, server) + "\n";
  if (!plan.website_fingerprint.empty()) {
    text +=
        "Other machines sign in over HTTPS on the same port. When a browser warns, check that the\n"
        "certificate has this SHA-256 fingerprint:\n  " +
        plan.website_fingerprint + "\n";
  }
  text += "\nCreate the first account:\n  " + account_command(plan, false) + "\n\n";
  if (const auto line = new_join_line(plan, server)) {
    text +=
        "Add a machine by running this on it within 24 hours:\n  " + *line +
        "\nThese machines are trusted to check each other, so use the line only for your own.\n";
  } else {
    text += "No join line could be created (" + line.error().message + "). To get one, run:\n  " +
            token_command(plan) + "\n";
  }
  if (!note.empty()) text += "Note: " + note + "\n";
  // With the address, a saved login or MUSTER_SERVER cannot send the job to another pool.
  text += "\nEvaluate a model:\n  muster run --llm_name EleutherAI/pythia-14m --ip " +
          cli::shell_word(plan.local_server.text()) + "\n\n";
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
}

}  // namespace

void announce_pool(const UpPlan& plan) {
  std::string note;
  const Address server = advertised_address(plan, note);
  if (::isatty(STDOUT_FILENO) == 1) {
    print_summary(plan, server, note);
  } else {
    log_summary(plan, server);
  }
}

}  // namespace muster::apps
