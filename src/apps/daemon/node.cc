#include "apps/daemon/node.h"

#include <spdlog/spdlog.h>

#include "base/printable.h"
#include "cli/local/daemon_process.h"
#include "io/mesh/ticker.h"
#include "wire/records/keys.h"

namespace muster::apps {

Result<std::unique_ptr<Node>> Node::begin(const DaemonFlags& flags, const std::string& kind) {
  std::unique_ptr<Node> node(new Node);
  MUSTER_TRY(node->daemon_, Daemon::begin(flags, kind));
  MUSTER_TRY(auto keys, io::MachineKeys::open(node->folder()));
  node->keys_.emplace(std::move(keys));
  node->machine_ = wire::machine_id(node->keys_->public_key());
  return node;
}

Status Node::run(const identity::Access& server, const io::NodeIdentity& identity,
                 host::Ports ports, std::vector<Hosted> roles, const std::string& title,
                 std::chrono::seconds drain) {
  std::vector<pb::Role> names;
  for (const Hosted& hosted : roles) names.push_back(hosted.name);
  const auto role = identity.role_flag == pb::ROLE_FLAG_COORDINATOR ? pb::POOL_ROLE_COORDINATOR
                                                                    : pb::POOL_ROLE_WORKER;
  Status ended;
  io::Membership membership(server, folder(), *keys_, role, identity.owner);
  io::MeshClient mesh(
      membership, identity,
      {keys_->public_key(), [this](std::string_view bytes) { return keys_->sign(bytes); }}, names,
      loop());
  const io::StopSignal::Ending ending_mesh(signal(), "the connection to the server");
  mesh.on_news = [](const std::string& news) {
    spdlog::info(printable(news, 1000));
    cli::notify_parent(cli::DaemonNotice::kConnected);  // The only news is an admission.
  };
  mesh.on_trouble = [](const std::string& trouble) { spdlog::warn(printable(trouble, 1000)); };
  mesh.on_credentials = [this](const auto& credentials) { credentials_.set(credentials); };
  mesh.on_denied = [&](const Error& error) {
    ended = fail(error);
    loop().stop();
  };
  LogConsole console;
  ports.net = &mesh;
  ports.console = &console;
  host::Driver driver(machine_, ports);
  for (Hosted& hosted : roles) driver.add_role(hosted.name, std::move(hosted.role));
  spdlog::info("machine {} ({})", machine_, title);
  mesh.start();
  daemon_->leave_first(drain);
  Status polled;
  const auto poll = [&] {
    if (report_usage) driver.report_usage(report_usage(mesh.is_up()));
    if (on_poll && polled) polled = on_poll(driver.measure().gauges, mesh.is_up());
    if (!polled) loop().stop();
  };
  std::optional<io::Ticker> ticker;
  if (on_poll || report_usage) ticker.emplace(milliseconds(250), [&](auto) { loop().ask(poll); });
  daemon_->run(driver,
               [&mesh] { return std::string(mesh.is_up() ? "" : "not connected to the server"); });
  if (report_usage) (void)report_usage(mesh.is_up());
  return polled ? ended : polled;
}

}  // namespace muster::apps
