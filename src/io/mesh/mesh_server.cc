#include "io/mesh/mesh_server.h"

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <ctime>
#include <functional>

#include "identity/channels/server_credentials.h"
#include "io/descriptors.h"
#include "io/mesh/doorway.h"
#include "io/mesh/join_door.h"
#include "io/mesh/limits.h"
#include "io/mesh/lines.h"
#include "io/mesh/listener.h"
#include "io/mesh/node_line.h"
#include "io/mesh/pages_service.h"
#include "io/mesh/pool_service.h"
#include "io/mesh/ticker.h"
#include "io/mesh/weights_service.h"

namespace muster::io {
namespace {

using Acceptor = grpc::experimental::ExternalConnectionAcceptor;

constexpr std::chrono::seconds kTick{1};
constexpr std::chrono::milliseconds kLookEvery{100};  // For messages that do not end.
constexpr int kHandshakeMs = 8'000;   // Until a connection has said that it speaks HTTP/2.
constexpr int kIdleMs = 60'000;       // Without a stream.
constexpr int kPingEveryMs = 20'000;  // Finds connections whose other end is gone without a word,
constexpr int kPingWaitMs = 8'000;    // whatever is open on them.
constexpr int kPingsFromMs = 1'000;   // Clients may ping as often.

constexpr int64_t kOwnSeconds = 90L * 86'400;  // The server's own certificate.

void set_limits(grpc::ServerBuilder& builder) {
  builder.SetMaxReceiveMessageSize(kMaxReceivedBytes);
  // Nobody here packs messages, and gRPC unpacks them before it looks how large they are: of 300 KB
  // it made 300 MB.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeMs);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, kIdleMs);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kStreams);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kPingEveryMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kPingWaitMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, kPingsFromMs);
}

}  // namespace

// What a server has beside its lines when it speaks TLS.
struct Secure {
  const identity::Authority* authority = nullptr;
  std::shared_ptr<identity::ServerCredentials> credentials;
  std::unique_ptr<JoinDoor> join;
  std::unique_ptr<Doorway> doorway;
  int64_t issued_at = 0;  // The server's own certificate.

  // A new one, once it is due, or when the clock was set back: then it may not hold yet.
  void renew();
};

void Secure::renew() {
  const int64_t now = std::time(nullptr);
  if (issued_at <= now && now < issued_at + kOwnSeconds / 3 * 2) return;
  const auto own = authority->issue_server(now, kOwnSeconds);
  if (!own || !join->replace(*own)) return;
  credentials->replace(*own);
  issued_at = now;
}

struct MeshServer::Running {
  explicit Running(Intake& intake) : lines(intake) {}
  Status begin_secure(const identity::Authority& authority);
  void begin_to_look();

  Lines lines;
  std::unique_ptr<MeshService> mesh;
  std::unique_ptr<WeightsService> weights;
  std::unique_ptr<PagesService> pages;
  std::unique_ptr<PoolService> pool;
  Secure secure;
  std::unique_ptr<Acceptor> acceptor;
  std::unique_ptr<grpc::Server> server;
  Listener listener;
  std::unique_ptr<Ticker> ticker, looker;
};

MeshServer::MeshServer(Intake& intake) : running_(std::make_unique<Running>(intake)) {}

MeshServer::~MeshServer() { stop(); }

Status MeshServer::Running::begin_secure(const identity::Authority& authority) {
  secure.issued_at = std::time(nullptr);
  MUSTER_TRY(const auto own, authority.issue_server(secure.issued_at, kOwnSeconds));
  secure.authority = &authority;
  secure.credentials = std::make_shared<identity::ServerCredentials>(authority.certificate(), own);
  MUSTER_TRY(secure.join, JoinDoor::open(authority, own, lines));
  return {};
}

// With very many connections less often: it may take a hundredth of a core.
void MeshServer::Running::begin_to_look() {
  using Clock = Ticker::Clock;
  looker =
      std::make_unique<Ticker>(kLookEvery, [this, next = Clock::time_point()](auto now) mutable {
        if (now < next) return;
        lines.end_half_said();
        next = now + 100 * (Clock::now() - now);
      });
}

Status MeshServer::listen(const std::string& host, int port, const identity::Authority* authority) {
  MUSTER_TRY_STATUS(running_->listener.listen(host, port));
  running_->lines.on_news = on_news;
  running_->lines.on_refusal = on_refusal;
  if (authority != nullptr) MUSTER_TRY_STATUS(running_->begin_secure(*authority));
  grpc::EnableDefaultHealthCheckService(true);
  grpc::ServerBuilder builder;
  running_->acceptor = builder.experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
      authority == nullptr ? identity::insecure_server_credentials()
                           : running_->secure.credentials);
  set_limits(builder);
  running_->mesh = std::make_unique<MeshService>(running_->lines, authority != nullptr);
  running_->weights =
      std::make_unique<WeightsService>(running_->lines, weights, authority != nullptr);
  running_->pool =
      std::make_unique<PoolService>(running_->lines, *running_->weights, authority != nullptr);
  running_->pool->configure(submit_settings);
  if (pages != nullptr) {
    running_->pages = std::make_unique<PagesService>(running_->lines, *pages, authority != nullptr);
    builder.RegisterService(running_->pages.get());
  }
  builder.RegisterService(running_->weights.get());
  builder.RegisterService(running_->mesh.get());
  builder.RegisterService(running_->pool.get());
  running_->server = builder.BuildAndStart();
  if (!running_->server) return fail(Code::kUnavailable, "gRPC failed to start; see its log above");
  for (const char* service : {pb::Mesh::service_full_name(), pb::Pool::service_full_name()}) {
    running_->server->GetHealthCheckService()->SetServingStatus(service, true);
  }
  std::function<void(int fd)> accept = [this](int fd) {
    running_->lines.half_said.add(fd);
    Acceptor::NewConnectionParameters connection;
    connection.fd = fd;
    running_->acceptor->HandleNewConnection(&connection);
  };
  if (authority != nullptr) {
    running_->secure.doorway = std::make_unique<Doorway>(
        Doorway::Doors{[this](int fd) { running_->secure.join->take(fd); }, accept, on_news});
    accept = [this](int fd) { running_->secure.doorway->take(fd); };
  }
  running_->listener.start(Listener::limits_for(descriptor_limit()), {accept, on_news});
  running_->ticker = std::make_unique<Ticker>(kTick, [this](auto now) {
    running_->lines.tick(now);
    if (running_->secure.authority != nullptr) running_->secure.renew();
  });
  running_->begin_to_look();
  return {};
}

void MeshServer::stop() {
  running_->listener.stop();
  running_->ticker.reset();
  running_->looker.reset();
  running_->secure.doorway.reset();
  running_->secure.join.reset();
  if (!running_->server) return;
  running_->server->GetHealthCheckService()->SetServingStatus(false);
  running_->lines.close_all();
  running_->server->Shutdown(std::chrono::system_clock::now() + std::chrono::milliseconds(500));
  running_->server.reset();
}

MeshServer::Refused MeshServer::refused() const {
  return {running_->listener.refused(), running_->lines.refusals()};
}

void MeshServer::send(pb::Envelope envelope) { running_->lines.tell(std::move(envelope)); }

}  // namespace muster::io
