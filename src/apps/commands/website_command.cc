#include <spdlog/spdlog.h>

#include <optional>

#include "apps/commands/commands.h"
#include "apps/commands/late_server.h"
#include "apps/commands/pool_acting.h"
#include "apps/daemon/daemon.h"
#include "apps/daemon/own_certificate.h"
#include "apps/daemon/pool_state.h"
#include "base/address.h"
#include "base/disk/state_owner.h"
#include "base/file.h"
#include "base/network.h"
#include "base/printable.h"
#include "cli/flags/flag_checks.h"
#include "client/rescoring.h"
#include "eval/bundle.h"
#include "io/mesh/ticker.h"
#include "web/website.h"

namespace muster::apps {
namespace {

constexpr int kPagesPort = 30001;

struct WebsiteOptions {
  DaemonFlags daemon;
  cli::ServerAddress server;
  PoolStateFlags state;
  std::string listen = "127.0.0.1", certificate, key, machines_reach;
  std::vector<std::string> trusted_proxies;
  std::string downloads;
  std::string registration = "open";
  bool require_sign_in = false, allow_plain_http = false;
};

void warn(const std::string& news) { spdlog::warn(printable(news, 1000)); }

Result<Address> address_of_pages(const WebsiteOptions& options) {
  auto address = parse_address(options.listen);
  if (!address) return fail(address.error().in("--listen"));
  if (address->port == 0) address->port = kPagesPort;
  return address;
}

// Null for a website on loopback that was given no certificate.
Result<std::unique_ptr<web::TlsFiles>> tls_of(const WebsiteOptions& options, const Address& address,
                                              const Path& folder) {
  if (!options.certificate.empty())
    return web::TlsFiles::open(expanded(options.certificate), expanded(options.key), warn);
  if (is_loopback(address.host)) return nullptr;
  MUSTER_TRY(const OwnCertificate own, own_certificate(folder, options.machines_reach));
  spdlog::info("HTTPS uses the website's own certificate, whose SHA-256 fingerprint is {}",
               own.fingerprint);
  return web::TlsFiles::open(own.certificate, own.key, warn);
}

Result<Path> folder_of_downloads(const WebsiteOptions& options) {
  Path folder = expanded(options.downloads);
  std::error_code error;
  if (folder.empty() || std::filesystem::is_directory(folder, error)) return folder;
  return fail(Code::kNotFound, "--downloads: " + folder.string() + " is not a directory");
}

web::AccessPolicy access_policy_of(const WebsiteOptions& options) {
  web::AccessPolicy policy{.requires_sign_in = options.require_sign_in};
  if (options.registration == "invite") policy.registration = web::Registration::kInvite;
  if (options.registration == "closed") policy.registration = web::Registration::kClosed;
  if (options.allow_plain_http) policy.plain_http = web::PlainHttp::kAll;
  if (!options.certificate.empty()) policy.plain_http = web::PlainHttp::kNothing;
  return policy;
}

CLI::Validator address_or_network() {
  return {[](const std::string& text) {
            const std::string address = text.substr(0, text.find('/'));
            return is_in_network(address, text)
                       ? ""
                       : "must be an IP address or a network, such as 10.244.0.0/16";
          },
          "ADDRESS[/BITS]"};
}

Status serve_pages(const WebsiteOptions& options) {
  LateServer server(options.server, warn);
  MUSTER_TRY_STATUS(server.check());
  MUSTER_TRY(const Address address, address_of_pages(options));
  MUSTER_TRY(auto downloads, folder_of_downloads(options));
  MUSTER_TRY(const auto daemon, Daemon::begin(options.daemon, "website"));
  MUSTER_TRY(auto tls, tls_of(options, address, daemon->folder()));
  web::TlsFiles* const certificate = tls.get();
  const bool is_over_tls = !options.certificate.empty();
  MUSTER_TRY(const auto database, options.state.address(default_state_dir("server")));
  PoolActing acting(server, options.machines_reach);
  const io::StopSignal::Ending ending_pool(daemon->signal(), "the connection to the server");
  MUSTER_TRY(const auto website,
             web::Website::open({.address = address,
                                 .tls = std::move(tls),
                                 .database = database,
                                 .status = [&server] { return server.status(); },
                                 .acts = acting.acts(),
                                 .trusted_proxies = options.trusted_proxies,
                                 .downloads = std::move(downloads),
                                 .on_news = warn,
                                 .policy = access_policy_of(options),
                                 .current_rules = client::regrade_without_python}));
  const io::StopSignal::Ending ending_website(daemon->signal(), "open browser connections");
  if (const Status rows = eval::check_bundle(); !rows) warn(rows.error().message);
  if (options.allow_plain_http && !is_loopback(address.host))
    warn("with --allow_plain_http, others on the network can read passwords, sessions and tokens");
  spdlog::info("the website is at {}://{}", is_over_tls ? "https" : "http",
               Address{address.host, website->port()}.text());
  host::Driver driver("", {});
  std::optional<io::Ticker> expiry_check;
  if (is_over_tls)
    expiry_check.emplace(std::chrono::seconds(1), [&](auto now) { certificate->check(now); });
  daemon->run(driver, [&] {
    const bool has_expired = is_over_tls && certificate->has_expired();
    return has_expired ? "the certificate in --tls_cert has expired" : website->silence();
  });
  website->say_bye();
  return {};
}

}  // namespace

void add_website_command(CLI::App& app, cli::Commands& commands) {
  auto options = std::make_shared<WebsiteOptions>();
  auto* command = app.add_subcommand(
      "website", "Start the website, with the leaderboard, jobs, machines and accounts");
  command
      ->add_option("--listen", options->listen,
                   "The address to listen on, such as 0.0.0.0:30001; the port defaults to 30001")
      ->type_name("ADDRESS")
      ->check(cli::host_with_port())
      ->capture_default_str();
  command
      ->add_option("--trusted_proxy", options->trusted_proxies,
                   "The address or network, such as 10.244.0.0/16, of a reverse proxy whose "
                   "X-Forwarded-For and X-Forwarded-Proto headers are trusted. Can be repeated")
      ->type_name("NETWORK")
      ->check(address_or_network());
  command
      ->add_option("--downloads", options->downloads,
                   "A directory of programs and images from ./dev package, offered to everyone "
                   "with checksums")
      ->type_name("DIR");
  command
      ->add_option("--address", options->machines_reach,
                   "The server's address in the join commands that the website shows (default: "
                   "--ip, or the host in the browser's URL if --ip is local or has no dot)")
      ->envname("MUSTER_ADDRESS")
      ->check(cli::host_with_port());
  command
      ->add_option(
          "--registration", options->registration,
          "Who can create an account: anyone, only users whom an operator invites, or nobody")
      ->check(CLI::IsMember({"open", "invite", "closed"}))
      ->capture_default_str();
  command->add_flag("--require_sign_in", options->require_sign_in,
                    "Show nothing of the pool to visitors who have not signed in");
  auto* certificate =
      command
          ->add_option("--tls_cert", options->certificate,
                       "A PEM file with the website's certificate, followed by any intermediate "
                       "certificates. A renewed file is loaded within a minute")
          ->type_name("FILE");
  auto* key =
      command
          ->add_option("--tls_key", options->key, "A PEM file with the certificate's private key")
          ->type_name("FILE");
  certificate->needs(key);
  key->needs(certificate);
  command
      ->add_flag(
          "--allow_plain_http", options->allow_plain_http,
          "Accept passwords, sessions, tokens and link keys over plain HTTP from other machines")
      ->excludes(certificate);
  cli::add_server_flags(*command, options->server);
  add_database_flag(*command, options->state);
  add_daemon_flags(*command, options->daemon);
  cli::read_own_variables(*command);
  command->footer("Example:\n  muster website --listen 127.0.0.1:30001");
  commands["website"] = [options] {
    return told_in_log(options->daemon, "website", serve_pages(*options));
  };
}

}  // namespace muster::apps
