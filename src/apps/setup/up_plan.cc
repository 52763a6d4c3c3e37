#include "apps/setup/up_plan.h"

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "apps/setup/own_archive.h"
#include "base/disk/state_owner.h"
#include "base/network.h"
#include "cli/output/join_command.h"

namespace muster::apps {
namespace {

constexpr int kUpServerPort = 30000, kUpWebsitePort = 30001;

class UpPlanner {
 public:
  UpPlanner(const UpFlags& flags, const ConfigFile& config) : flags_(flags), config_(config) {}

  Result<UpPlan> plan() {
    if (setting("", "server", "insecure") == "true") {
      return fail(Code::kInvalidArgument,
                  "'muster up' always uses TLS; remove 'insecure' from [server]");
    }
    MUSTER_TRY_STATUS(choose_addresses());
    plan_.own_state_dir = state_dir("up");
    plan_.server_state_dir = state_dir("server");
    plan_.website_state_dir = state_dir("website");
    plan_.worker_state_dir = state_dir("worker");
    add_commands();
    return std::move(plan_);
  }

 private:
  // The flag of `up` if it was given, else the daemon's setting, else `fallback`.
  [[nodiscard]] std::string setting(const std::string& flag, const std::string& section,
                                    const std::string& key,
                                    const std::string& fallback = "") const {
    if (!flag.empty()) return flag;
    const std::string* value = config_.find(section, key);
    return value != nullptr ? *value : fallback;
  }

  [[nodiscard]] Path state_dir(const std::string& name) const {
    const Path usual =
        flags_.state_dir.empty() ? default_state_dir(name) : expanded(flags_.state_dir) / name;
    const std::string own = name == "up" ? "" : setting("", name, "state_dir");
    std::error_code error;
    return std::filesystem::absolute(own.empty() ? usual : expanded(own), error);
  }

  Status choose_addresses() {
    MUSTER_TRY(plan_.server, parse_address(setting(flags_.ip, "server", "ip", "0.0.0.0")));
    const bool flag_has_port = !flags_.ip.empty() && plan_.server.port > 0;
    if (const std::string* port = config_.find("server", "port");
        port != nullptr && !flag_has_port) {
      plan_.server.port = static_cast<int>(std::strtol(port->c_str(), nullptr, 10));
    }
    if (flags_.port > 0) plan_.server.port = flags_.port;
    if (plan_.server.port == 0) plan_.server.port = kUpServerPort;
    plan_.local_server = plan_.server;
    if (is_wildcard_host(plan_.server.host)) plan_.local_server.host = "127.0.0.1";

    const std::string same_host = Address{plan_.server.host, 0}.text();
    MUSTER_TRY(plan_.website,
               parse_address(setting(flags_.listen, "website", "listen", same_host)));
    if (plan_.website.port == 0) plan_.website.port = kUpWebsitePort;
    plan_.website_has_tls = config_.find("website", "tls_cert") != nullptr;
    plan_.public_address = setting(flags_.address, "website", "address");
    if (plan_.website.port != plan_.server.port) return {};
    return fail(Code::kInvalidArgument, "the server and the website cannot both use port " +
                                            std::to_string(plan_.server.port) +
                                            "; change --port or --listen");
  }

  void add_commands() {
    const std::string server = "--ip=" + plan_.local_server.text();
    const std::string port = "--port=" + std::to_string(plan_.server.port);
    const std::string token = "--token_file=" + plan_.token_file().string();
    const std::string database = "--server_state_dir=" + plan_.server_state_dir.string();
    add_command({"server", "--ip=" + plan_.server.text(), port, "--website_url=" + public_url()});
    if (!flags_.no_worker) plan_.commands.back().emplace_back("--own_worker");
    if (!flags_.redundancy.empty())
      plan_.commands.back().push_back("--redundancy=" + flags_.redundancy);
    // The whole pool stops together, so a node has nobody to hand its work to.
    add_command({"coordinator", server, port, token, "--drain=0"});
    add_command({"website", server, port, token, database, "--listen=" + plan_.website.text()});
    if (!flags_.address.empty()) plan_.commands.back().push_back("--address=" + flags_.address);
    if (flags_.allow_plain_http) plan_.commands.back().emplace_back("--allow_plain_http");
    if (config_.find("website", "downloads") == nullptr) plan_.offered_prefix = package_prefix();
    if (plan_.offered_prefix) {
      plan_.commands.back().push_back("--downloads=" + plan_.own_downloads().string());
    }
    const char* smtp = std::getenv("MUSTER_SMTP");
    if (!setting("", "mailer", "smtp", smtp != nullptr ? smtp : "").empty()) {
      add_command({"mailer", database});
    }
    if (flags_.no_worker) return;
    add_command({"worker", server, port, token, "--drain=0"});
    // This worker runs its owner's jobs, which would starve at a lender's low priority.
    const char* priority = std::getenv("MUSTER_PRIORITY");
    if (setting("", "worker", "priority", priority != nullptr ? priority : "").empty()) {
      plan_.commands.back().emplace_back("--priority=normal");
    }
  }

  [[nodiscard]] std::string public_url() const {
    const std::string host =
        plan_.public_address.empty() ? cli::own_network_host() : plan_.public_address;
    const std::string own = website_url(plan_, parse_address(host).value_or(plan_.local_server));
    return setting("", "server", "website_url", setting("", "mailer", "url", own));
  }

  // Appends the flags that every daemon has.
  void add_command(std::vector<std::string> words) {
    const std::string name = words.front();
    words.push_back("--state_dir=" + state_dir(name).string());
    if (!flags_.config.empty()) words.push_back("--config=" + flags_.config);
    if (!flags_.log_level.empty()) words.push_back("--log_level=" + flags_.log_level);
    // The server's lines tell how each job goes. The nodes would add several for every lease.
    const bool is_node = name == "coordinator" || name == "worker";
    if (is_node && setting(flags_.log_level, name, "log_level").empty())
      words.emplace_back("--brief_log");
    if (!flags_.log_format.empty()) words.push_back("--log_format=" + flags_.log_format);
    // All daemons have the same default status port, so only the server keeps it.
    if (name == "server" && flags_.status_port >= 0) {
      words.push_back("--status_port=" + std::to_string(flags_.status_port));
    } else if (name != "server" && config_.find(name, "status_port") == nullptr) {
      words.emplace_back("--status_port=0");
    }
    plan_.commands.push_back(std::move(words));
  }

  const UpFlags& flags_;
  const ConfigFile& config_;
  UpPlan plan_;
};

}  // namespace

Result<UpPlan> plan_up(const UpFlags& flags, const ConfigFile& config) {
  return UpPlanner(flags, config).plan();
}

bool is_wildcard_host(const std::string& host) {
  const std::string plain = plain_address(host);
  return plain == "0.0.0.0" || plain == "::";
}

std::string website_url(const UpPlan& plan, const Address& server) {
  Address address = plan.website;
  if (is_wildcard_host(address.host)) address.host = server.host;
  return (plan.website_has_tls ? "https://" : "http://") + address.text();
}

}  // namespace muster::apps
