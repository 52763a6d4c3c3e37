#include "io/mesh/weights_service.h"

#include <grpcpp/grpcpp.h>

#include <atomic>

#include "io/mesh/peer.h"
#include "roles/server/permissions.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/keys.h"
#include "wire/shared_weights.h"

namespace muster::io {
namespace {

constexpr size_t kMaxWaitingTasks = 256;
constexpr std::chrono::seconds kSweepEvery{3600};
constexpr std::chrono::seconds kRoleTimeout{30};

Error transfers_busy() {
  return {Code::kTryLater, "the server is busy with other transfers; try again soon"};
}

// Whose files an upload writes.
Result<std::string> uploader_of(const pb::Holder& holder) {
  if (holder.role() == pb::POOL_ROLE_OPERATOR) return std::string();
  if (holder.role() == pb::POOL_ROLE_RESEARCHER && !holder.owner().empty()) return holder.owner();
  return fail(Code::kPermission, "sharing weights requires a researcher's token");
}

void copy_progress(const WeightStore::Progress& progress, pb::UploadProgress& message) {
  message.set_received(progress.received);
  message.set_verified(progress.verified);
}

}  // namespace

// One RPC. Only its current owner may finish it: first the handler, then the event that ends the
// wait for the role (its answer, a timeout or a cancellation), then a task on a disk thread.
class WeightsService::Transfer final : public grpc::ServerUnaryReactor,
                                       public Call,
                                       public std::enable_shared_from_this<Transfer> {
 public:
  using OnAllowed = std::function<void(const pb::WeightsReply&)>;

  Transfer(WeightsService& service, Result<Peer> peer, std::function<pb::Failure*()> failure)
      : service_(service), peer_(std::move(peer)), failure_(std::move(failure)) {}
  void keep_until_done() { self_ = shared_from_this(); }

  // Refuses the call if sharing is disabled or the caller has no certificate.
  bool admit() {
    const Status may = peer_ ? service_.check_enabled() : fail(peer_.error());
    if (!may) end(may);
    return may.has_value();
  }
  [[nodiscard]] const Peer& peer() const { return *peer_; }

  void end(const Status& status) {
    if (!status) *failure_() = wire::to_failure(wire::in_words(status).error());
    Finish(grpc::Status::OK);
  }

  // Asks the role. `on_allowed` runs on the loop and must not block.
  void authorize(pb::AskWeights ask, OnAllowed on_allowed) {
    pb::Envelope envelope = wire::envelope_to_server();
    *envelope.mutable_holder() = peer_->holder;
    *envelope.mutable_ask_weights() = std::move(ask);
    if (const Status fits = wire::check_bounds(envelope); !fits) return end(fits);
    on_allowed_ = std::move(on_allowed);
    is_waiting_ = true;
    name_ = service_.lines_.add_call(shared_from_this());
    *envelope.mutable_from() = wire::address(pb::ROLE_CLIENT, name_);
    if (!service_.lines_.ask_server(std::move(envelope), [] {})) stop_waiting();
  }

  // Refuses the call if too many chunks are in flight.
  bool take_slot(const std::string& caller) {
    if (service_.take_slot(caller)) {
      slot_ = caller;
      return true;
    }
    end(fail(transfers_busy()));
    return false;
  }

  // Ends the call with the outcome of `work`.
  void finish_on(WorkThread<Task>& thread, std::function<Status()> work) {
    auto task = [self = shared_from_this(), work = std::move(work)] { self->end(work()); };
    if (!thread.put(std::move(task))) end(fail(transfers_busy()));
  }

  void answer(const pb::Envelope& envelope) override {
    if (!is_waiting_.exchange(false)) return;
    if (envelope.has_refused()) return end(fail(Code::kPermission, envelope.refused().reason()));
    const pb::WeightsReply& reply = envelope.weights_reply();
    if (reply.has_failure()) return end(fail(wire::to_error(reply.failure())));
    on_allowed_(reply);
  }
  void tick(Instant now) override {
    if (now - begun_ > kRoleTimeout) stop_waiting();
  }
  void OnCancel() override { stop_waiting(); }
  void OnDone() override {
    if (!name_.empty()) service_.lines_.remove_call(name_);
    if (slot_) service_.return_slot(*slot_);
    self_.reset();
  }

 private:
  void stop_waiting() {
    if (is_waiting_.exchange(false)) end(fail(transfers_busy()));
  }

  WeightsService& service_;
  const Result<Peer> peer_;
  const std::function<pb::Failure*()> failure_;
  const Instant begun_ = std::chrono::steady_clock::now();
  std::string name_;
  OnAllowed on_allowed_;
  std::atomic<bool> is_waiting_ = false;
  std::optional<std::string> slot_;
  std::shared_ptr<Transfer> self_;
};

WeightsService::WeightsService(Lines& lines, WeightStore* store, bool secure)
    : lines_(lines),
      store_(store),
      secure_(secure),
      writer_([this](const std::deque<Task>& tasks) { run_writes(tasks); }, kMaxWaitingTasks,
              kSweepEvery),
      reader_(
          [](const std::deque<Task>& tasks) {
            for (const Task& task : tasks) task();
          },
          kMaxWaitingTasks) {}

void WeightsService::run_writes(const std::deque<Task>& tasks) {
  if (tasks.empty() && store_ != nullptr) store_->sweep(WeightStore::Clock::now());
  for (const Task& task : tasks) task();
}

template <typename Reply>
std::shared_ptr<WeightsService::Transfer> WeightsService::start(
    const grpc::CallbackServerContext& context, size_t request_bytes, Reply* reply) {
  const auto connection = lines_.half_said.find(context.peer());
  connection->heard(request_bytes);
  connection->sent();
  auto transfer = std::make_shared<Transfer>(*this, Peer::of(context, secure_),
                                             [reply] { return reply->mutable_failure(); });
  transfer->keep_until_done();
  return transfer;
}

Status WeightsService::check_enabled() const {
  if (store_ != nullptr) return {};
  return fail(Code::kUnsupported,
              "this pool does not accept shared weights: its server has --shared_weights_gb 0");
}

bool WeightsService::take_slot(const std::string& caller) {
  std::lock_guard lock(mutex_);
  if (slots_.size() >= kMaxChunks || slots_.count(caller) >= kMaxChunksOfOne) return false;
  slots_.insert(caller);
  return true;
}

void WeightsService::return_slot(const std::string& caller) {
  std::lock_guard lock(mutex_);
  slots_.erase(slots_.find(caller));
}

grpc::ServerUnaryReactor* WeightsService::Begin(grpc::CallbackServerContext* context,
                                                const pb::BeginUpload* request,
                                                pb::BeginUploadReply* reply) {
  const auto owner = start(*context, request->ByteSizeLong(), reply);
  Transfer* const transfer = owner.get();
  if (!transfer->admit()) return transfer;
  const auto uploader = uploader_of(transfer->peer().holder);
  if (!uploader || !request->has_request()) {
    transfer->end(uploader ? Status() : fail(uploader.error()));
    return transfer;
  }
  pb::AskWeights ask;
  *ask.mutable_request() = request->request();
  const auto asked_at = WeightStore::Clock::now();
  transfer->authorize(std::move(ask), [=, this](const pb::WeightsReply& allowed) {
    const WeightStore::Needed needed{{allowed.needed().begin(), allowed.needed().end()}, asked_at};
    transfer->finish_on(writer_, [=, this]() -> Status {
      MUSTER_TRY(const auto files,
                 store_->reserve(*uploader, request->request().directory_pin().shared(), needed,
                                 WeightStore::Clock::now()));
      for (const auto& progress : files) copy_progress(progress, *reply->add_files());
      return {};
    });
  });
  return transfer;
}

// The reservation is the authorization: the role has allowed it within the last two minutes.
grpc::ServerUnaryReactor* WeightsService::Upload(grpc::CallbackServerContext* context,
                                                 const pb::UploadChunk* request,
                                                 pb::UploadChunkReply* reply) {
  const auto owner = start(*context, request->ByteSizeLong(), reply);
  Transfer* const transfer = owner.get();
  if (!transfer->admit()) return transfer;
  auto uploader = uploader_of(transfer->peer().holder);
  const bool fits =
      request->data().size() <= wire::kSharedChunkBytes && request->file().ByteSizeLong() <= 1024;
  if (!fits) uploader = fail(Code::kInvalidArgument, "a chunk of an upload has at most 1 MiB");
  if (!uploader) {
    transfer->end(fail(uploader.error()));
  } else if (transfer->take_slot("user " + *uploader)) {
    transfer->finish_on(writer_, [=, this]() -> Status {
      MUSTER_TRY(const auto progress, store_->write(*uploader, request->file(), request->offset(),
                                                    request->data(), WeightStore::Clock::now()));
      copy_progress(progress, *reply->mutable_progress());
      return {};
    });
  }
  return transfer;
}

grpc::ServerUnaryReactor* WeightsService::Download(grpc::CallbackServerContext* context,
                                                   const pb::DownloadChunk* request,
                                                   pb::DownloadChunkReply* reply) {
  const auto owner = start(*context, request->ByteSizeLong(), reply);
  Transfer* const transfer = owner.get();
  if (!transfer->admit()) return transfer;
  const Peer& peer = transfer->peer();
  const std::string machine =
      peer.is_known ? wire::machine_id(peer.public_key) : request->machine();
  pb::AskWeights ask;
  ask.set_machine(machine);
  ask.set_digest(request->digest());
  transfer->authorize(std::move(ask), [=, this](const pb::WeightsReply& allowed) {
    if (!transfer->take_slot("machine " + machine)) return;
    transfer->finish_on(reader_, [=, this, key = allowed.needed(0)]() -> Status {
      if (request->report_damage()) {
        store_->suspect(key);
        return {};
      }
      MUSTER_TRY(*reply->mutable_data(), store_->read(key, request->offset()));
      return {};
    });
  });
  return transfer;
}

Result<std::function<void()>> WeightsService::hold_files(const grpc::CallbackServerContext& context,
                                                         const pb::Envelope& submit) {
  const pb::ModelPin& pin = submit.submit().request().directory_pin();
  if (!pin.has_shared()) return std::function<void()>([] {});
  MUSTER_TRY_STATUS(check_enabled());
  MUSTER_TRY(const Peer peer, Peer::of(context, secure_));
  pb::Envelope call = submit;
  *call.mutable_holder() = peer.holder;
  MUSTER_TRY(const std::string uploader, uploader_of(roles::server::acting_holder(call)));
  MUSTER_TRY_STATUS(wire::check_shared(pin));
  MUSTER_TRY_STATUS(store_->hold(uploader, pin.shared(), WeightStore::Clock::now()));
  return std::function<void()>([store = store_, uploader, shared = pin.shared()] {
    store->release(uploader, shared, WeightStore::Clock::now());
  });
}

}  // namespace muster::io
