#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/daemon/config_file.h"
#include "base/address.h"
#include "base/file.h"
#include "base/result.h"

namespace muster::apps {

// The flags of `muster up`. An empty text or a negative number means that the flag was not given,
// and the daemon's own section of the configuration applies.
struct UpFlags {
  std::string redundancy;
  std::string ip, listen, address, state_dir, log_level, log_format, config;
  int port = -1, status_port = -1;
  bool no_worker = false, allow_plain_http = false;
};

// What `muster up` starts.
struct UpPlan {
  Address server, website;          // Where they listen.
  Address local_server;             // Where processes on this machine reach the server.
  std::string public_address;       // Where other machines do, if the operator has said so.
  bool website_has_tls = false;     // The operator has given it a certificate.
  std::string website_fingerprint;  // Of its own certificate, if signing in needs that.
  Path own_state_dir, server_state_dir, website_state_dir, worker_state_dir;
  // Where the programs are installed, if the website offers them from own_downloads().
  std::optional<Path> offered_prefix;
  // The daemons' arguments, the server's first. They contain no value from the configuration that
  // could be secret, because other users can list them; each daemon reads the file itself.
  std::vector<std::vector<std::string>> commands;

  [[nodiscard]] Path token_file() const { return server_state_dir / "operator.token"; }
  [[nodiscard]] Path own_downloads() const { return own_state_dir / "downloads"; }
};

// kInvalidArgument: the settings cannot work together.
Result<UpPlan> plan_up(const UpFlags& flags, const ConfigFile& config);

// Whether the host stands for all addresses of this machine, as 0.0.0.0 does.
bool is_wildcard_host(const std::string& host);

// `server` is where other machines reach the server.
std::string website_url(const UpPlan& plan, const Address& server);

}  // namespace muster::apps
