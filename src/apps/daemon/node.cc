#include "apps/daemon/node.h"

#include <spdlog/spdlog.h>

#include "base/printable.h"
#include "cli/local/daemon_process.h"
#include "io/mesh/ticker.h"
#include "wire/pool_role.h"
#include "wire/records/keys.h"

namespace muster::apps {
namespace {

constexpr std::chrono::seconds kRenewalCheckInterval{5};
constexpr const char* kCannotRenew = "cannot renew this machine's certificate: ";

void warn_of_connection(const std::string& trouble) { spdlog::warn(printable(trouble, 1000)); }

}  // namespace

Result<std::unique_ptr<Node>> Node::begin(const DaemonFlags& flags, const identity::Access& server,
                                          pb::PoolRole role, const std::string& owner) {
  std::unique_ptr<Node> node(new Node);
  MUSTER_TRY(node->daemon_, Daemon::begin(flags, std::string(wire::to_word(role))));
  MUSTER_TRY(auto keys, io::MachineKeys::open(node->folder()));
  node->keys_.emplace(std::move(keys));
  node->machine_ = wire::machine_id(node->keys_->public_key());
  node->membership_.emplace(server, node->folder(), *node->keys_, role, owner);
  node->membership_->on_warning = warn_of_connection;
  return node;
}

Status Node::run(const io::NodeIdentity& identity, host::Ports ports, std::vector<Hosted> roles,
                 const std::string& title, std::chrono::seconds drain) {
  std::vector<pb::Role> names;
  for (const Hosted& hosted : roles) names.push_back(hosted.name);
  Status ended;
  io::MeshClient mesh(
      *membership_, identity,
      {keys_->public_key(), [this](std::string_view bytes) { return keys_->sign(bytes); }}, names,
      loop());
  const io::StopSignal::Ending ending_mesh(signal(), "the connection to the server");
  mesh.on_news = [this](const std::string& news) {
    spdlog::info(printable(news, 1000));
    cli::notify_parent(cli::DaemonNotice::kConnected);  // The only news is an admission.
    if (on_first_admission) std::exchange(on_first_admission, nullptr)();
  };
  mesh.on_trouble = warn_of_connection;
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
  // The main connection may outlast its certificate, which the other connections need.
  const io::Ticker renewal(kRenewalCheckInterval, [&](auto) {
    const std::string before = membership_->problem();
    if (mesh.is_up() && !membership_->credentials() && membership_->problem() != before)
      warn_of_connection(kCannotRenew + membership_->problem());
  });
  daemon_->run(driver, [&]() -> std::string {
    if (!mesh.is_up()) return "not connected to the server";
    const std::string problem = membership_->problem();
    return problem.empty() ? "" : kCannotRenew + problem;
  });
  membership_->give_up();
  if (report_usage) (void)report_usage(mesh.is_up());
  return polled ? ended : polled;
}

}  // namespace muster::apps
