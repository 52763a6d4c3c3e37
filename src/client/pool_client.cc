#include "client/pool_client.h"

#include <grpcpp/grpcpp.h>
#include <sodium.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>
#include <type_traits>

#include "base/digest.h"
#include "base/printable.h"
#include "client/folder_hint.h"
#include "client/job_request.h"
#include "client/logging_in.h"
#include "client/whole_status.h"
#include "dial/tunnel.h"
#include "identity/certificate.h"
#include "identity/channels/client_credentials.h"
#include "identity/channels/knock.h"
#include "identity/openssl.h"
#include "muster/v1/pages.grpc.pb.h"
#include "muster/v1/pool.grpc.pb.h"
#include "muster/v1/weights.grpc.pb.h"
#include "wire/failure.h"
#include "wire/release.h"
#include "wire/results/row_changes.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::client {
namespace {

constexpr auto kConnectWait = std::chrono::seconds(5);
constexpr auto kReturnWait = std::chrono::seconds(30);  // For one that may have taken the order.
constexpr auto kDoorWait = std::chrono::seconds(1);     // Behind that, where nobody was reached.
constexpr auto kLook = std::chrono::milliseconds(200);
constexpr auto kCallWait = std::chrono::seconds(90);  // A pin may ask the Hub.
constexpr int kSubmitTries = 10;
constexpr int kTries = 2;  // Of what may be said twice, which is all the rest.
// A connection that nothing passes any more, though nobody closed it, is found by pings.
constexpr int kPingEveryMs = 5'000, kPingWaitMs = 5'000;
constexpr auto kWatchSilence = std::chrono::seconds(10);  // The server repeats itself every 2 s.

// Names one wish of a researcher, so that the server knows a repetition.
std::string draw_idempotency_key() {
  std::string bytes(16, '\0');
  randombytes_buf(bytes.data(), bytes.size());
  return to_hex(bytes);
}

// The Hub's rate limits reset every five minutes.
constexpr std::chrono::minutes kMaxRateLimitWait{10};
constexpr int kMaxRateLimitWaits = 3;
constexpr std::chrono::seconds kCoordinatorWait{2};

void say_on_stderr(const std::string& news) {
  std::fprintf(stderr, "muster: %s\n", printable(news).c_str());
}

}  // namespace

// A connection of its own, not one that gRPC shares with an earlier channel to the same address.
static std::shared_ptr<grpc::Channel> open_channel(
    const std::string& target, const std::shared_ptr<grpc::ChannelCredentials>& credentials) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1000);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kPingEveryMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kPingWaitMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  arguments.SetMaxReceiveMessageSize(64 << 20);
  arguments.SetUserAgentPrefix(wire::user_agent());
  identity::set_server_name(arguments);
  return grpc::CreateCustomChannel(target, credentials, arguments);
}

// A Watch under way.
class PoolClient::Watching final : public grpc::ClientReadReactor<pb::JobUpdate> {
 public:
  // `timeout` outlives the object. It doubles when it expires, because a large row takes long on a
  // slow connection.
  Watching(pb::Pool::Stub& stub, const std::string& job, std::chrono::seconds& timeout)
      : timeout_(timeout) {
    request_.set_job(job);
    request_.set_takes_changes(true);
    stub.async()->Watch(&context_, &request_, this);
    StartRead(&update_);
    StartCall();
  }
  // Not before it is over.
  ~Watching() override {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return over_; });
  }
  void cancel() { context_.TryCancel(); }

  // The next update, with a whole row. None when the call has ended or timed out.
  std::optional<pb::JobUpdate> next() {
    std::unique_lock lock(mutex_);
    const auto ready = [this] { return over_ || !updates_.empty(); };
    if (!changed_.wait_for(lock, timeout_, ready)) {
      timeout_ = std::min(2 * timeout_, 16 * kWatchSilence);
      context_.TryCancel();
      return {};
    }
    if (updates_.empty()) return {};
    pb::JobUpdate update = take_oldest();
    if (update.is_change()) *update.mutable_row() = row_;
    update.clear_is_change();
    return update;
  }
  // Waits for the end.
  grpc::Status status() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return over_; });
    return status_;
  }

  void OnReadDone(bool ok) override {
    if (!ok) return;
    {
      std::lock_guard lock(mutex_);
      updates_.push_back(std::move(update_));
      if (updates_.size() > kMostAhead) {
        const pb::JobUpdate dropped = take_oldest();
        updates_.front().mutable_committed_items()->MergeFrom(dropped.committed_items());
      }
      changed_.notify_all();
    }
    update_.Clear();
    StartRead(&update_);
  }
  void OnDone(const grpc::Status& status) override {
    std::lock_guard lock(mutex_);
    status_ = status;
    over_ = true;
    changed_.notify_all();
  }

 private:
  static constexpr size_t kMostAhead = 1000;  // Then the oldest are left out.

  pb::JobUpdate take_oldest() {
    pb::JobUpdate update = std::move(updates_.front());
    updates_.pop_front();
    wire::apply_update(update, row_);
    return update;
  }

  std::chrono::seconds& timeout_;
  pb::JobRow row_;  // After the updates that were taken.
  pb::Watch request_;
  grpc::ClientContext context_;
  pb::JobUpdate update_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<pb::JobUpdate> updates_;  // kMostAhead.
  bool over_ = false;
  grpc::Status status_;
};

struct PoolClient::Line {
  Line(identity::Access to, const std::function<void(const std::string&)>& news)
      : access(std::move(to)), address(access.address), on_news(news), dialer(access.route()) {}
  // Before each call. kPermission, kUnavailable.
  Status open();
  // Gives the connection up: nothing may be under way on it.
  void renew() {
    channel = open_channel(tunnel ? tunnel->target() : address, credentials);
    stub = pb::Pool::NewStub(channel);
  }

  // Has a certificate that holds; `credentials` are others when it had to get one.
  Status prove();
  // What its door says of the server there, which gRPC does not tell from none: that it is of
  // another pool (kPermission), or does not hold by this clock. Nobody there is no error.
  Status check_pool();

  // False at once where a proxy refuses: waiting does not change that.
  [[nodiscard]] bool connects_by(std::chrono::system_clock::time_point until) const {
    while (true) {
      const auto now = std::chrono::system_clock::now();
      if (channel->WaitForConnected(std::min(until, now + kLook))) return true;
      const auto trouble = dialer.trouble();
      if (now >= until || (trouble && trouble->code == Code::kPermission)) return false;
    }
  }
  // Why nobody answers.
  [[nodiscard]] Error nobody(const std::string& otherwise) const {
    return dialer.trouble().value_or(Error{Code::kUnavailable, otherwise, Cause::kNoServer});
  }

  const identity::Access access;
  const std::string address;
  const std::function<void(const std::string&)>& on_news;  // Of the client, which outlives this.
  dial::Dialer dialer;                                     // Of the tunnel.
  std::unique_ptr<dial::Tunnel> tunnel;                    // Null: the server is reached directly.
  std::shared_ptr<grpc::ChannelCredentials> credentials;   // Null: it is not open.
  std::optional<identity::Login> login;                    // What they are of, but for --insecure.
  std::optional<identity::Certificate> certificate;        // Of the credentials; parsing is slow.
  std::atomic<bool> given_up = false;
  bool has_checked_release = false;
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<pb::Pool::Stub> stub;
  std::chrono::seconds watch_timeout = kWatchSilence;
  std::mutex mutex;  // Guards what follows.
  Watching* watching = nullptr;
  bool interrupted = false;
};

Status PoolClient::Line::open() {
  if (!credentials && access.proxy) {
    MUSTER_TRY(tunnel, dial::Tunnel::open(dialer));
  }
  const auto before = credentials;
  if (!access.insecure) {
    MUSTER_TRY_STATUS(prove());
  } else if (!credentials) {
    credentials = identity::insecure_client_credentials();
  }
  if (credentials != before) renew();
  return {};
}

// Who goes on for months, as the website does, outlives a certificate, and maybe the token that it
// was got for.
Status PoolClient::Line::prove() {
  if (certificate && !identity::is_renewal_due(*certificate, std::time(nullptr))) return {};
  MUSTER_TRY(auto held, login          ? renewed(*login, dialer, given_up)
                        : access.login ? renewed_and_kept(*access.login, dialer, given_up, on_news)
                                       : log_in(access, dialer, given_up));
  if (credentials && login && login->certificate == held.certificate) return {};
  MUSTER_TRY(const auto key, identity::openssl::machine_key(held.secret_key));
  MUSTER_TRY(certificate, identity::read_certificate(held.certificate));
  credentials = identity::client_credentials(
      held.authority, {held.certificate, identity::openssl::to_pem(key.get())});
  login = std::move(held);
  return {};
}

Status PoolClient::Line::check_pool() {
  if (!login) return {};
  MUSTER_TRY(const Digest authority, identity::fingerprint(login->authority));
  const dial::Patience patience(kDoorWait, given_up);
  auto socket = dialer.dial(patience);
  if (!socket) return {};
  return identity::check_pool(std::move(*socket), address, authority, patience);
}

PoolClient::PoolClient(identity::Access access)
    : on_news(say_on_stderr), line_(std::make_unique<Line>(std::move(access), on_news)) {}

PoolClient::~PoolClient() = default;

std::unique_ptr<PoolClient> PoolClient::clone() const {
  auto other = std::make_unique<PoolClient>(line_->access);
  other->on_news = on_news;
  other->line_->login = line_->login;
  other->line_->has_checked_release = line_->has_checked_release;
  return other;
}

Status PoolClient::log_in_now() { return line_->open(); }

bool PoolClient::is_refused_by_proxy() const {
  const auto trouble = line_->dialer.trouble();
  return trouble && trouble->code == Code::kPermission;
}

namespace {

Error unfit_release(const Error& error, const std::string& address) {
  return error.in("this program cannot use the pool at " + address);
}

Error refused_by_transport(const grpc::Status& status, const std::string& address) {
  switch (status.error_code()) {
    case grpc::StatusCode::INVALID_ARGUMENT:
      return {Code::kInvalidArgument,
              "the server at " + address + " refused the request: " + status.error_message()};
    case grpc::StatusCode::PERMISSION_DENIED:
      return {Code::kPermission,
              "the server at " + address + " refused the request: " + status.error_message()};
    case grpc::StatusCode::FAILED_PRECONDITION:
      return unfit_release({Code::kUnsupported, status.error_message()}, address);
    case grpc::StatusCode::RESOURCE_EXHAUSTED:
      return {Code::kTryLater, "the server at " + address + ": " + status.error_message()};
    case grpc::StatusCode::DEADLINE_EXCEEDED:
      return {Code::kUnavailable,
              "the server at " + address +
                  " did not answer in time; try again, or check the server's log"};
    default:
      return {Code::kUnavailable,
              "the server at " + address + " did not answer: " + status.error_message()};
  }
}

}  // namespace

// One unary call, with a deadline that is short while nobody answers at all. Said again, on a new
// connection, while `tries` last when the server is lost before it has answered.
template <typename Reply, typename Call>
Result<Reply> PoolClient::call(Call&& send, int tries, bool is_repeated) {
  MUSTER_TRY_STATUS(check_server_release());
  MUSTER_TRY_STATUS(line_->open());
  const auto now = std::chrono::system_clock::now();
  const bool has_order = is_repeated && std::is_same_v<Reply, pb::SubmitReply>;
  if (!line_->connects_by(now + (has_order ? kReturnWait : kConnectWait))) {
    MUSTER_TRY_STATUS(line_->check_pool());
    return fail(line_->nobody("no muster server answers at " + line_->address +
                              (line_->access.insecure ? " without TLS; remove --insecure, "
                                                      : "; check --ip and --port, ") +
                              "or start a pool with 'muster up'"));
  }
  grpc::ClientContext context;
  context.set_deadline(now + kCallWait);
  Reply reply;
  const grpc::Status status = send(*line_->stub, &context, &reply);
  if constexpr (requires { reply.failure(); }) {  // The pool may say no.
    if (reply.has_failure()) return fail(wire::to_error(reply.failure()));
  }
  if (status.ok()) return reply;
  if (status.error_code() == grpc::StatusCode::UNAVAILABLE && tries > 1) {
    line_->renew();
    return call<Reply>(send, tries - 1, true);
  }
  const Error refused = refused_by_transport(status, line_->address);
  return fail(refused.code == Code::kUnavailable ? line_->nobody(refused.message) : refused);
}

// A server before release 10 does not read the client's release, and would ignore the parts of a
// request that it does not know. So the client asks once, before its first call.
Status PoolClient::check_server_release() {
  if (std::exchange(line_->has_checked_release, true)) return {};
  const auto server = brief_status();
  // A worker's certificate may not ask. Any other refusal recurs in the call itself.
  if (!server && server.error().code == Code::kPermission) return {};
  Status fits =
      server ? wire::check_release(wire::kRelease, 0, server->release()) : fail(server.error());
  line_->has_checked_release = fits.has_value();
  if (fits || !server) return fits;
  return fail(unfit_release(fits.error(), line_->address));
}

// The server refuses to change a record while it writes an earlier change to it.
template <typename Reply, typename Call>
Result<Reply> PoolClient::call_to_change(const Call& send, bool may_repeat) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  for (std::chrono::milliseconds pause(20);; pause *= 2) {
    auto reply = call<Reply>(send, may_repeat ? kTries : 1);
    const bool is_busy = !reply && reply.error().code == Code::kTryLater;
    if (!is_busy || std::chrono::steady_clock::now() >= deadline) return reply;
    std::this_thread::sleep_for(pause);
  }
}

// The server cannot hold a call for as long as a rate limit of the Hub or the upgrade of a
// coordinator lasts, so the client waits.
Result<pb::SubmitReply> PoolClient::submit(const pb::JobRequest& request, const std::string& name) {
  pb::Submit asked;
  asked.set_name(name);
  *asked.mutable_request() = request;
  std::string shown;
  for (int rate_limits = 0;;) {
    auto reply = submit(asked);
    if (reply) return reply;
    const Error& error = reply.error();
    std::chrono::seconds wait(error.retry_after_s);
    if (error.cause == Cause::kCoordinatorRefused) {
      wait = kCoordinatorWait;
      if (std::exchange(shown, error.message) != error.message) on_news(error.message);
    } else if (wait.count() == 0 || wait > kMaxRateLimitWait ||
               ++rate_limits > kMaxRateLimitWaits) {
      return reply;
    } else {
      on_news(error.message + "; waiting until then");
    }
    for (const auto end = std::chrono::steady_clock::now() + wait;
         std::chrono::steady_clock::now() < end;) {
      if (line_->given_up) return fail(Code::kInterrupted, "the job was not submitted");
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  }
}

Result<pb::SubmitReply> PoolClient::submit(pb::Submit asked) {
  if (asked.idempotency_key().empty()) asked.set_idempotency_key(draw_idempotency_key());
  const auto send = [&](auto& stub, auto* context, auto* out) {
    if (wire::route_of(asked.request()).needs_lm_eval())
      context->set_deadline(std::chrono::system_clock::now() + wire::kMaxResolveWait);
    return stub.Submit(context, asked, out);
  };
  auto reply = call<pb::SubmitReply>(send, kSubmitTries);
  if (!reply) return fail(with_folder_hint(reply.error(), asked.request()));
  return reply;
}

Status PoolClient::check_job(const pb::JobRequest& request) {
  pb::Submit asked;
  *asked.mutable_request() = request;
  asked.set_check_only(true);
  const auto reply = submit(std::move(asked));
  if (reply || reply.error().code == Code::kTryLater) return {};
  const auto fallback = without_default_examples(request, reply.error());
  return fallback ? check_job(*fallback) : fail(reply.error());
}

Result<pb::JobList> PoolClient::list(const std::string& name) {
  pb::ListJobs asked;
  asked.set_name(name);
  return call<pb::JobList>(
      [&](auto& stub, auto* context, auto* out) { return stub.List(context, asked, out); }, kTries);
}

Result<pb::JobList> PoolClient::list_all() {
  pb::ListJobs asked;
  pb::JobRow& after = *asked.mutable_after();
  const auto send = [&](auto& stub, auto* context, auto* out) {
    return stub.List(context, asked, out);
  };
  pb::JobList all;
  while (true) {
    MUSTER_TRY(pb::JobList page, call<pb::JobList>(send, kTries));
    const bool is_last = page.left_out() == 0 || page.rows().empty();
    for (pb::JobRow& row : *page.mutable_rows()) *all.add_rows() = std::move(row);
    all.set_left_out(page.left_out());
    if (is_last) return all;
    const pb::JobRow& last = *all.rows().rbegin();
    after.set_accepted_at_ms(last.accepted_at_ms());
    after.set_job(last.job());
    after.set_run(last.run());
  }
}

// A removal is sent only once, because an operator's second one takes a run from its other
// submitters too.
Result<pb::ChangeJobReply> PoolClient::change_job(const pb::ChangeJob& asked) {
  return call_to_change<pb::ChangeJobReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.ChangeJob(context, asked, out); },
      !asked.remove());
}

Result<pb::Demand> PoolClient::demand(bool has_queued_workers) {
  pb::GetStatus request;
  request.set_demand_only(true);
  request.set_has_queued_workers(has_queued_workers);
  const auto send = [&](auto& stub, auto* context, auto* out) {
    return stub.Status(context, request, out);
  };
  MUSTER_TRY(const auto status, call<pb::PoolStatus>(send, kTries));
  return status.demand();
}

Result<pb::PoolStatus> PoolClient::status(bool all) {
  pb::GetStatus request;
  request.set_all(all);
  return whole_status([&](const std::string& after) {
    request.set_after(after);
    return call<pb::PoolStatus>(
        [&](auto& stub, auto* context, auto* out) { return stub.Status(context, request, out); },
        kTries);
  });
}

Result<pb::PoolStatus> PoolClient::brief_status() {
  pb::GetStatus request;
  request.set_after("g");  // After every machine id, so that none is listed.
  const auto send = [&](auto& stub, auto* context, auto* out) {
    return stub.Status(context, request, out);
  };
  return call<pb::PoolStatus>(send, kTries);
}

Result<pb::RemoveMachineReply> PoolClient::remove_machine(const pb::RemoveMachine& asked) {
  return call_to_change<pb::RemoveMachineReply>([&](auto& stub, auto* context, auto* out) {
    return stub.RemoveMachine(context, asked, out);
  });
}

Result<pb::CancelReply> PoolClient::cancel(const pb::CancelJob& asked) {
  return call_to_change<pb::CancelReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Cancel(context, asked, out); });
}

Result<pb::AppendReply> PoolClient::append(const pb::Append& asked) {
  return call<pb::AppendReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Append(context, asked, out); },
      kTries);
}

Result<pb::WhyReply> PoolClient::why(const std::string& what) {
  pb::Why request;
  request.set_what(what);
  return call<pb::WhyReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Why(context, request, out); },
      kTries);
}

Result<pb::ItemsReply> PoolClient::items(const pb::GetItems& asked) {
  return call<pb::ItemsReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Items(context, asked, out); },
      kTries);
}

Result<pb::ItemsReply> PoolClient::items(const std::string& job, uint32_t run) {
  pb::GetItems asked;
  asked.set_job(job);
  asked.set_run(run);
  return items(asked);
}

Result<pb::ItemChunk> PoolClient::answers(const std::string& job, uint32_t run,
                                          const std::string& task, uint32_t item) {
  pb::GetItems asked;
  asked.set_job(job);
  asked.set_run(run);
  asked.set_task(task);
  asked.set_from(item);
  MUSTER_TRY(auto reply, items(asked));
  const pb::ItemChunk& chunk = reply.chunk();
  const size_t end = chunk.first() + static_cast<size_t>(chunk.results_size());
  if (chunk.first() <= item && item < end) return std::move(*reply.mutable_chunk());
  return fail(Code::kNotFound,
              "item " + std::to_string(item) + " of " + task + " is not stored on the server");
}

Result<pb::PardonReply> PoolClient::pardon(const std::string& machine) {
  pb::Pardon request;
  request.set_machine(machine);
  return pardon(request);
}

Result<pb::PardonReply> PoolClient::pardon(const pb::Pardon& request) {
  return call_to_change<pb::PardonReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Pardon(context, request, out); });
}

Result<pb::BeginUploadReply> PoolClient::begin_upload(const pb::BeginUpload& asked) {
  const auto send = [&](auto&, auto* context, auto* out) {
    return pb::Weights::NewStub(line_->channel)->Begin(context, asked, out);
  };
  return call<pb::BeginUploadReply>(send, kTries);
}

std::future<Result<pb::UploadChunkReply>> PoolClient::upload(pb::UploadChunk chunk) {
  auto send = [this, channel = line_->channel,
               chunk = std::move(chunk)]() -> Result<pb::UploadChunkReply> {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + kCallWait);
    pb::UploadChunkReply reply;
    const grpc::Status status = pb::Weights::NewStub(channel)->Upload(&context, chunk, &reply);
    if (!status.ok()) return fail(refused_by_transport(status, line_->address));
    if (reply.has_failure()) return fail(wire::to_error(reply.failure()));
    return reply;
  };
  return std::async(std::launch::async, std::move(send));
}

template <typename Reply, typename Call>
Result<Reply> PoolClient::call_pages(const Call& send) {
  const auto send_to_pages = [&](auto&, grpc::ClientContext* context, Reply* out) {
    return send(*pb::Pages::NewStub(line_->channel), context, out);
  };
  return call<Reply>(send_to_pages, kTries);
}

Result<pb::MissingPagesReply> PoolClient::missing_pages(const pb::MissingPages& asked) {
  return call_pages<pb::MissingPagesReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Missing(context, asked, out); });
}

Result<pb::PutPageReply> PoolClient::put_page(const pb::PutPage& asked) {
  return call_pages<pb::PutPageReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Put(context, asked, out); });
}

Result<pb::GetPageReply> PoolClient::get_page(const pb::GetPage& asked) {
  return call_pages<pb::GetPageReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Get(context, asked, out); });
}

Status PoolClient::put_report(const pb::PutReport& asked) {
  MUSTER_TRY_STATUS(call_pages<pb::PutReportReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.Report(context, asked, out); }));
  return {};
}

Status PoolClient::put_grading(const pb::PutGrading& asked) {
  MUSTER_TRY_STATUS(call_pages<pb::PutGradingReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.KeepGrading(context, asked, out); }));
  return {};
}

Result<pb::GetGradingsReply> PoolClient::get_gradings(const pb::GetGradings& asked) {
  return call_pages<pb::GetGradingsReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.ReadGradings(context, asked, out); });
}

Result<pb::PutExperimentReply> PoolClient::put_experiment(const pb::PutExperiment& asked) {
  return call_pages<pb::PutExperimentReply>([&](auto& stub, auto* context, auto* out) {
    return stub.KeepExperiment(context, asked, out);
  });
}

Result<pb::GetExperimentsReply> PoolClient::get_experiments(const pb::GetExperiments& asked) {
  return call_pages<pb::GetExperimentsReply>([&](auto& stub, auto* context, auto* out) {
    return stub.ReadExperiments(context, asked, out);
  });
}

Result<PoolClient::MadeToken> PoolClient::create_token(pb::CreateToken asked) {
  if (line_->access.insecure) {
    return fail(
        Code::kUnsupported,
        "a server that was started with --insecure has no tokens; restart it without that flag");
  }
  MUSTER_TRY_STATUS(line_->open());
  MUSTER_TRY(const Digest authority, identity::fingerprint(line_->login->authority));
  MadeToken made{identity::Token::make(authority), {}};
  asked.set_id(made.token.id);
  asked.set_hash(std::string(made.token.hash().view()));
  MUSTER_TRY(auto reply, call<pb::CreateTokenReply>(
                             [&](auto& stub, auto* context, auto* out) {
                               return stub.CreateToken(context, asked, out);
                             },
                             kTries));
  made.row = std::move(*reply.mutable_row());
  return made;
}

Result<pb::TokenList> PoolClient::tokens(bool all) {
  pb::ListTokens request;
  request.set_all(all);
  return call<pb::TokenList>(
      [&](auto& stub, auto* context, auto* out) { return stub.ListTokens(context, request, out); },
      kTries);
}

Result<pb::RevokeTokenReply> PoolClient::trust_token(const pb::TrustToken& asked) {
  return call_to_change<pb::RevokeTokenReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.TrustToken(context, asked, out); });
}

Result<pb::RemoveMachineReply> PoolClient::trust_machine(const pb::TrustMachine& asked) {
  return call_to_change<pb::RemoveMachineReply>(
      [&](auto& stub, auto* context, auto* out) { return stub.TrustMachine(context, asked, out); });
}

Status PoolClient::set_account(const pb::SetAccount& asked) {
  return call_to_change<pb::SetAccountReply>([&](auto& stub, auto* context, auto* out) {
           return stub.SetAccount(context, asked, out);
         })
      .map([](const auto&) {});
}

Result<pb::RevokeTokenReply> PoolClient::revoke_token(const std::string& id) {
  pb::RevokeToken request;
  request.set_id(id);
  return call_to_change<pb::RevokeTokenReply>([&](auto& stub, auto* context, auto* out) {
    return stub.RevokeToken(context, request, out);
  });
}

Status PoolClient::watch(const std::string& job,
                         const std::function<bool(const pb::JobUpdate&)>& visit) {
  MUSTER_TRY_STATUS(line_->open());
  Watching watching(*line_->stub, job, line_->watch_timeout);
  {
    std::lock_guard lock(line_->mutex);
    line_->watching = &watching;
    if (line_->interrupted) watching.cancel();
  }
  const bool wanted = follow(watching, visit);
  watching.cancel();
  const grpc::Status status = watching.status();
  {
    std::lock_guard lock(line_->mutex);
    line_->watching = nullptr;
    if (line_->interrupted) return fail(Code::kInterrupted, "");
  }
  if (status.ok() || !wanted) return {};
  const Error refused = refused_by_transport(status, line_->address);
  if (refused.code == Code::kPermission || refused.code == Code::kUnsupported) return fail(refused);
  line_->renew();
  MUSTER_TRY_STATUS(line_->check_pool());
  return fail(Code::kUnavailable,
              "no muster server answers at " + line_->address + " (" + status.error_message() +
                  "); check --ip and --port",
              Cause::kNoServer);
}

// Shows what is new, not what the server repeats to be heard. False when no more is wanted.
bool PoolClient::follow(Watching& watching,
                        const std::function<bool(const pb::JobUpdate&)>& visit) const {
  std::string shown;
  while (const auto update = watching.next()) {
    std::string row = update->row().SerializeAsString();
    const bool again = row == shown && update->message().empty() && !update->has_failure() &&
                       update->committed_items().empty();
    shown = std::move(row);
    if (again && on_unchanged) on_unchanged();
    if (!again && !visit(*update)) return false;
  }
  return true;
}

void PoolClient::interrupt() {
  line_->given_up = true;
  std::lock_guard lock(line_->mutex);
  line_->interrupted = true;
  if (line_->watching != nullptr) line_->watching->cancel();
}

}  // namespace muster::client
