#include <spdlog/spdlog.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>

#include "apps/commands/commands.h"
#include "apps/daemon/daemon.h"
#include "apps/daemon/kept_run_flags.h"
#include "apps/daemon/pool_state.h"
#include "apps/daemon/wait_for_database.h"
#include "base/address.h"
#include "base/hex.h"
#include "cli/flags/flag_checks.h"
#include "cli/local/daemon_process.h"
#include "identity/certificate.h"
#include "identity/local_token.h"
#include "io/database/disk_reserve.h"
#include "io/database/jobs/page_archive.h"
#include "io/database/kept/kept_pages.h"
#include "io/database/pool_authority.h"
#include "io/database/remote_pages.h"
#include "io/database/schema/schema.h"
#include "io/database/server_database.h"
#include "io/disk_watch.h"
#include "io/listening_socket.h"
#include "io/mesh/mesh_server.h"
#include "io/unix_time.h"
#include "io/uptime_file.h"
#include "io/weights/weight_store.h"
#include "roles/server/server.h"
#include "wire/release.h"
#include "wire/runs/redundancy.h"
#include "wire/runs/waiting_words.h"

namespace muster::apps {
namespace {

constexpr int kServerPort = 30000;
constexpr size_t kMaxWebsiteUrlBytes = 500, kMaxReaderNameBytes = 256;

struct ServerOptions {
  DaemonFlags daemon;
  std::string ip = "127.0.0.1";
  int port = 0;  // 0: that of --ip, else kServerPort.
  uint32_t storage_nodes = 2;
  uint32_t quarantine_after = 3;
  uint32_t min_release = wire::kRelease - 1;
  double retain_days = 30;
  std::optional<double> shared_weights_gb;
  std::vector<std::string> coordinators, gated_readers;
  roles::server::LimitOptions limits;
  PoolStateFlags state;
  KeptRunFlags kept_runs;
  std::string token_dir, operator_dir;
  std::string redundancy = "2", website_url;
  bool insecure = false, no_reuse = false, private_runs = false, idle_after_takeover = false;
  bool own_worker = false, serves_one_command = false, votes_by_host = false;
};

// CLI11's way to say no: a sentence.
std::string is_machine_id(const std::string& text) {
  return is_hex(text, 16) ? "" : "'" + text + "' is not a machine id; an id has 16 hex digits";
}

// What a server begins with. The authority comes first: who has not the key of a pool takes it from
// nobody.
struct Pool {
  identity::Authority authority;
  std::unique_ptr<io::RunStore> kept_runs;  // May be null. The database uses it.
  std::unique_ptr<io::ServerDatabase> database;
};
Result<Pool> open_pool(const io::DatabaseAddress& address, const Path& folder,
                       const std::optional<identity::PoolKey>& key, host::Inbox& inbox,
                       const io::ServerDatabase::Listener& listener,
                       const KeptRunFlags& kept_run_flags, io::DiskReserve* reserve) {
  long long schema = 0;
  MUSTER_TRY(auto authority,
             io::open_authority(address, folder, key, io::unix_ms_now() / 1000, &schema));
  if (schema > 0 && schema < io::kSchema) {
    spdlog::info("migrated the database from schema {} to {}; older servers can no longer open it",
                 schema, io::kSchema);
  }
  if (schema == 0 && key) {
    spdlog::info(
        "this is a new pool; save a copy of --pool_key, because neither the database nor a backup "
        "restores the pool without it (on Kubernetes: kubectl get secret muster -o yaml)");
  }
  MUSTER_TRY(auto kept_runs, kept_run_flags.open(folder, address));
  MUSTER_TRY(auto database, io::ServerDatabase::open(address, inbox, listener, io::unix_ms_now(),
                                                     kept_runs.get(), reserve));
  return Pool{std::move(authority), std::move(kept_runs), std::move(database)};
}

std::unique_ptr<io::DiskReserve> reserve_for(const io::DatabaseAddress& address,
                                             const Path& folder) {
  if (address.is_postgres()) return std::make_unique<io::DiskReserve>(folder / "reserve", Path());
  const Path file = std::filesystem::absolute(address.file());
  return std::make_unique<io::DiskReserve>(file.string() + ".reserve", file);
}

// Whose jobs those are that were submitted with the token in --token_dir.
constexpr char kLocalResearcher[] = "local";

// What lets in whoever may read this machine's files, for as long as this server runs.
class LocalTokens {
 public:
  explicit LocalTokens(const Digest& pool)
      : operators_(identity::Token::make(pool)),
        workers_(identity::Token::make(pool)),
        coordinators_(identity::Token::make(pool)),
        researchers_(identity::Token::make(pool)) {}

  [[nodiscard]] std::vector<roles::server::LocalToken> known() const {
    return {{hash_of(operators_), pb::POOL_ROLE_OPERATOR},
            {hash_of(workers_), pb::POOL_ROLE_WORKER},
            {hash_of(coordinators_), pb::POOL_ROLE_COORDINATOR},
            {hash_of(researchers_), pb::POOL_ROLE_RESEARCHER, kLocalResearcher}};
  }
  // The operator's in the state folder, where commands find it, and in `operator_dir`; the others
  // in `token_dir`. Unless these are empty. kDisk.
  [[nodiscard]] Status leave(const Path& state_dir, const Address& address,
                             const std::string& token_dir, const std::string& operator_dir) const {
    MUSTER_TRY_STATUS(leave_one(state_dir, "operator", operators_));
    if (const Status linked = identity::link_local_token(state_dir, address); !linked) {
      spdlog::warn("{}; commands here need --token_file {}", linked.error().message,
                   (state_dir / "operator.token").string());
    }
    if (!operator_dir.empty()) {
      MUSTER_TRY_STATUS(leave_one(expanded(operator_dir), "operator", operators_));
    }
    if (token_dir.empty()) return {};
    const Path folder = expanded(token_dir);
    MUSTER_TRY_STATUS(leave_one(folder, "worker", workers_));
    MUSTER_TRY_STATUS(leave_one(folder, "coordinator", coordinators_));
    return leave_one(folder, "researcher", researchers_);
  }

 private:
  // Says its id: by that it is revoked, and 'muster token ls' does not have it.
  static Status leave_one(const Path& folder, const std::string& role,
                          const identity::Token& token) {
    MUSTER_TRY_STATUS(identity::leave_local_token(folder, role, token));
    spdlog::info("{} is token {}", (folder / (role + ".token")).string(), token.id);
    return {};
  }
  static std::string hash_of(const identity::Token& token) {
    return std::string(token.hash().view());
  }
  identity::Token operators_, workers_, coordinators_, researchers_;
};

void warn_of_clock(const io::ServerDatabase& database) {
  if (database.clock_ahead().count() <= 0) return;
  spdlog::warn(
      "this machine's clock is {} days ahead of the pool's recorded time, so answers are kept that "
      "much longer; check the clock",
      std::chrono::ceil<std::chrono::days>(database.clock_ahead()).count());
}

Duration retention_of(const ServerOptions& options, const io::ServerDatabase& database) {
  return from_seconds(options.retain_days * 86400) + database.clock_ahead();
}

std::string link_secret_of(const identity::Authority& authority) {
  return sha256("muster links " + authority.credentials().key).hex();
}

roles::server::ServerOptions role_options(const ServerOptions& options,
                                          const io::ServerDatabase& database,
                                          const LocalTokens& tokens,
                                          const identity::Authority& authority) {
  std::vector<std::string> gated_readers = options.gated_readers;
  // That token is the operator's own, and no account can have its name.
  if (!options.token_dir.empty()) gated_readers.emplace_back(kLocalResearcher);
  return {.storage_nodes = options.storage_nodes,
          .version = MUSTER_VERSION,
          .min_release = options.min_release,
          .quarantine_after = options.quarantine_after,
          .started_at_ms = io::unix_ms_now(),
          .retain = retention_of(options, database),
          .insecure = options.insecure,
          .coordinators = options.coordinators,
          .local_tokens = tokens.known(),
          .limits = options.limits,
          // Every server of the pool has this key, also after a restore or a takeover.
          .pool_secret = sha256("muster records " + authority.credentials().key).hex(),
          .gated_readers = std::move(gated_readers),
          .link_secret = link_secret_of(authority),
          .has_own_worker = options.own_worker,
          .serves_one_command = options.serves_one_command,
          .votes_by_host = options.votes_by_host};
}

io::SubmitSettings submit_settings(const ServerOptions& options) {
  return {.private_runs = options.private_runs,
          .redundancy = options.redundancy,
          .website_url = options.website_url};
}

Result<Address> address_of_server(const ServerOptions& options) {
  MUSTER_TRY(Address address, parse_address(options.ip));
  if (options.port > 0) address.port = options.port;
  if (address.port == 0) address.port = kServerPort;
  if (is_loopback(address.host) || !options.insecure) return address;
  return fail(Code::kPermission,
              "--insecure works only on a loopback address such as 127.0.0.1, because on " +
                  options.ip + " anyone could join the pool and read its data; remove the flag");
}

// Asked before the pool is taken from whoever has it: one that cannot serve would leave it without.
Status may_listen(const Address& address) {
  MUSTER_TRY(const int socket, io::open_listening_socket(address, "--port"));
  const Descriptor closed(socket);
  return {};
}

void idle_until_stopped(io::StopSignal& signal) {
  spdlog::warn("this server stays idle until it is restarted (--idle_after_takeover)");
  const auto stop = std::make_shared<std::promise<void>>();
  const auto stopped = stop->get_future();
  signal.on_stop([stop] { stop->set_value(); });
  stopped.wait();
}

Status serve_pool(const ServerOptions& options) {
  MUSTER_TRY(const Address address, address_of_server(options));
  MUSTER_TRY(const auto daemon, Daemon::begin(options.daemon, "server"));
  MUSTER_TRY_STATUS(may_listen(address));
  io::Loop& loop = daemon->loop();
  io::StopSignal& signal = daemon->signal();
  std::atomic<bool> superseded = false;
  MUSTER_TRY(const auto address_of_database, options.state.address(daemon->folder()));
  MUSTER_TRY(const auto key, options.state.key());
  // The server of a local command has no operator, and its database is temporary.
  const auto reserve =
      options.kept_runs.file.empty() ? reserve_for(address_of_database, daemon->folder()) : nullptr;
  std::optional<io::DiskReserve::Release> room_to_start;
  if (reserve != nullptr) room_to_start.emplace(*reserve);
  io::WeightStore weights(
      daemon->folder() / "shared-weights",
      {.quota_bytes = static_cast<uint64_t>(options.shared_weights_gb.value_or(50) * 1e9),
       .is_quota_soft = !options.shared_weights_gb});
  const io::ServerDatabase::Listener listener{
      .superseded =
          [&] {
            superseded = true;
            loop.stop();
          },
      .news = [](const std::string& news) { spdlog::warn(news); },
      .unused_weights =
          [&](const auto& keys) { weights.discard(keys, io::WeightStore::Clock::now()); }};
  MUSTER_TRY(const auto opened, wait_for_database<Pool>(signal, [&] {
               return open_pool(address_of_database, daemon->folder(), key, loop, listener,
                                options.kept_runs, reserve.get());
             }));
  if (!opened) return {};
  const auto& [authority, kept_runs, database] = *opened;
  MUSTER_TRY_STATUS(options.state.leave_address(daemon->folder()));
  spdlog::info("the pool's state is in {}", address_of_database.text());
  warn_of_clock(*database);
  const io::StopSignal::Ending ending_database(signal, "the database");
  MUSTER_TRY(const auto pool, identity::fingerprint(authority.certificate()));
  const LocalTokens tokens(pool);
  io::PageArchive pages(
      address_of_database,
      {.retain = std::chrono::ceil<std::chrono::milliseconds>(retention_of(options, *database)),
       .reuse = !options.no_reuse});
  io::RemotePages remote_pages(pages, address_of_database);
  std::optional<io::KeptPages> kept_pages;
  io::MeshServer mesh(loop);
  mesh.pages = &remote_pages;
  if (kept_runs != nullptr) mesh.pages = &kept_pages.emplace(pages, *kept_runs);
  mesh.submit_settings = submit_settings(options);
  mesh.submit_settings.link_secret = link_secret_of(authority);
  if (options.shared_weights_gb != 0.0) mesh.weights = &weights;
  const io::StopSignal::Ending ending_mesh(signal, "open connections");
  mesh.on_news = [](const std::string& news) { spdlog::warn(news); };
  mesh.on_refusal = [&](const std::string& machine, const std::string& why) {
    loop.post(pb::ROLE_SERVER, roles::Misspoken{machine, why});
  };
  LogConsole console;
  host::Driver driver("", {.net = &mesh, .console = &console, .database = database.get()});
  roles::server::ServerOptions role = role_options(options, *database, tokens, authority);
  roles::server::ServerState state = database->take_state();
  const io::UptimeFile uptime(daemon->folder() / "uptime", state.pool_epoch, role.started_at_ms);
  role.outage = uptime.outage();
  if (role.outage && !role.outage->was_stopped()) {
    spdlog::warn("the previous server ended unexpectedly, and the pool was down for {}",
                 wire::time_span_text(role.outage->to_ms() - role.outage->from_ms()));
  }
  driver.add_role(pb::ROLE_SERVER, std::make_unique<roles::server::Server>(
                                       std::move(role), std::move(state), io::Loop::now()));
  if (options.insecure) {
    spdlog::warn("--insecure: anyone on this machine can join the pool and act as an operator");
  } else {
    // Before anybody can ask, who would be refused by the tokens of the server before. But while
    // the database took its time another pool's may have got the port, and left its own.
    MUSTER_TRY_STATUS(may_listen(address));
    MUSTER_TRY_STATUS(
        tokens.leave(daemon->folder(), address, options.token_dir, options.operator_dir));
  }
  room_to_start.reset();
  MUSTER_TRY_STATUS(
      mesh.listen(address.host, address.port, options.insecure ? nullptr : &authority));
  spdlog::info("serving on {}", address.text());
  loop.post(pb::ROLE_SERVER, roles::Tick{});
  // Of a database elsewhere its own host tells.
  const io::DiskWatch disk(
      address_of_database.is_postgres() ? daemon->folder() : address_of_database.file(), loop);
  daemon->run(
      driver,
      [opened_database = database.get()] {
        return std::string(opened_database->is_reachable() ? "" : "the database is unavailable");
      },
      [&] {
        const auto refused = mesh.refused();
        return io::Reading::Refused{refused.connections, refused.messages};
      });
  mesh.stop();
  // No failure: where that is started again, the two would take the pool from each other for ever.
  if (superseded) {
    spdlog::error(
        "another server has taken over this pool: it opened {} after this one, or a backup was "
        "restored there; restart this server only if it should take the pool back",
        address_of_database.text());
    cli::notify_parent(cli::DaemonNotice::kReplaced);
    if (options.idle_after_takeover) idle_until_stopped(signal);
  }
  return {};
}

}  // namespace

void add_server_command(CLI::App& app, cli::Commands& commands) {
  auto options = std::make_shared<ServerOptions>();
  auto* command = app.add_subcommand(
      "server", "Start the pool's server, which admits machines and schedules jobs");
  command
      ->add_option("--ip", options->ip, "The address to listen on; 0.0.0.0 accepts other machines")
      ->check(cli::host_with_port())
      ->capture_default_str();
  command->add_option("--port", options->port, "The port to listen on (default: 30000)")
      ->check(CLI::Range(1, 65535));
  command
      ->add_option("--storage_nodes", options->storage_nodes,
                   "The number of storage nodes; each keeps a copy of every answer")
      ->check(CLI::Range(1, 7))
      ->capture_default_str();
  command
      ->add_option("--quarantine_after", options->quarantine_after,
                   "Quarantine a machine after it is outvoted N times; 200 agreeing items in a row "
                   "reset the count. 0 disables this")
      ->capture_default_str();
  command
      ->add_option(
          "--retain", options->retain_days,
          "The number of days that storage nodes keep the answers of a finished job, and that "
          "the server keeps its requests")
      ->check(cli::number_between(0, 36500))
      ->capture_default_str();
  command
      ->add_option("--coordinator", options->coordinators,
                   "With --insecure, the machine id of a coordinator, which it logs at startup. "
                   "Can be repeated (default: the first coordinator that connects, permanently)")
      ->check(CLI::Validator(is_machine_id, "MACHINE"));
  command
      ->add_option(
          "--min_release", options->min_release,
          "Refuse workers older than release N, which is muster 0.N. It can only raise the default")
      ->check(CLI::Range(uint32_t{1}, wire::kRelease))
      ->capture_default_str();
  add_database_flag(*command, options->state);
  add_pool_key_flag(*command, options->state);
  add_kept_run_flags(*command, options->kept_runs);
  command->add_option(
      "--token_dir", options->token_dir,
      "An existing directory in which to write worker.token, coordinator.token and "
      "researcher.token for other containers or processes. They are valid while the server runs");
  command->add_option("--operator_token_dir", options->operator_dir,
                      "An existing directory in which to write operator.token, for a website that "
                      "acts for signed-in users");
  command->add_option("--jobs_per_researcher", options->limits.running_jobs,
                      "The number of jobs that one researcher may run at once (default: no limit)");
  command->add_option(
      "--items_per_day", options->limits.items_a_day,
      "The number of items that one researcher may evaluate in 24 hours (default: no limit)");
  command
      ->add_option("--allow_model", options->limits.models,
                   "A model that researchers may evaluate; * matches any characters, as in "
                   "'EleutherAI/*'. Can be repeated (default: every model)")
      ->check(cli::line_of_text(cli::kMostModelBytes));
  command
      ->add_option("--shared_weights_gb", options->shared_weights_gb,
                   "Disk space for weights from 'muster run --share_weights', in GB; 0 disables "
                   "sharing (default: 50, and more for running jobs if the disk has room)")
      ->check(cli::number_between(0, 1'000'000));
  command
      ->add_option(
          "--redundancy", options->redundancy,
          "The votes per item of jobs that name no --redundancy; 'auto' and 'trusted' skip most "
          "second votes")
      ->type_name("N|auto|trusted")
      ->check(CLI::IsMember(wire::redundancy_values()))
      ->capture_default_str();
  command
      ->add_option("--website_url", options->website_url,
                   "The address of the pool's website, for the link that 'muster run' prints")
      ->type_name("URL")
      ->check(cli::line_of_text(kMaxWebsiteUrlBytes));
  command->add_flag("--no_reuse", options->no_reuse,
                    "Compute every item of every job, even if an earlier job has answered it");
  command
      ->add_option("--gated_reader", options->gated_readers,
                   "A user who may read the prompts and answers of gated data sets, or '*' for all "
                   "users. Can be repeated (default: only operators)")
      ->type_name("NAME")
      ->check(cli::line_of_text(kMaxReaderNameBytes));
  command->add_flag("--private_runs", options->private_runs,
                    "Make every new run private, so that only its owner and operators see it");
  command->add_flag("--own_worker", options->own_worker,
                    "Until a second worker has joined the pool, let no job wait for another vote "
                    "unless it has --quorum_wait. 'muster up' sets this");
  command->add_flag("--of_local_run", options->serves_one_command)->group("");
  command->add_flag("--votes_by_host", options->votes_by_host)->group("");
  command->add_flag("--idle_after_takeover", options->idle_after_takeover,
                    "When another server takes over the pool, stay idle instead of exiting. Use it "
                    "with a restart policy that also restarts after exit code 0");
  command->add_flag("--insecure", options->insecure,
                    "Run without TLS and admit everyone; works only on a loopback address");
  add_daemon_flags(*command, options->daemon);
  command->footer("Example:\n  muster server --port 30000");
  commands["server"] = [options] {
    return told_in_log(options->daemon, "server", serve_pool(*options));
  };
}

}  // namespace muster::apps
