#include "io/mesh/pool_service.h"

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <chrono>
#include <deque>
#include <mutex>
#include <optional>

#include "base/name_key.h"
#include "io/mesh/limits.h"
#include "io/mesh/peer.h"
#include "io/mesh/weights_service.h"
#include "io/unix_time.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/job_state.h"
#include "wire/records/keys.h"
#include "wire/records/link_key.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/runs/redundancy.h"
#include "wire/task_options.h"

namespace muster::io {
namespace {

constexpr std::chrono::seconds kAnswerWait{120};  // The clients' own deadline is sooner.
constexpr std::chrono::seconds kRepeatEvery{2};
constexpr const char* kBehind = "the server is busy; try again soon";

bool post(Lines& lines, const std::string& name, pb::Envelope ask) {
  *ask.mutable_from() = wire::address(pb::ROLE_CLIENT, name);
  *ask.mutable_to() = wire::address(pb::ROLE_SERVER);
  return lines.ask_server(std::move(ask), [] {});
}

// Nobody waits for the call's answers any more.
void hang_up(Lines& lines, const std::string& name) {
  pb::Envelope bye;
  bye.mutable_hang_up();
  post(lines, name, std::move(bye));
}

grpc::Status denied(const std::string& why) { return {grpc::StatusCode::PERMISSION_DENIED, why}; }

grpc::Status refusal_of_peer(const Error& error) {
  if (error.code != Code::kUnsupported) return denied(error.message);
  return {grpc::StatusCode::FAILED_PRECONDITION, error.message};
}

pb::Envelope submit_refusal(const Error& error) {
  pb::Envelope envelope;
  *envelope.mutable_submit_reply()->mutable_failure() = wire::to_failure(error);
  return envelope;
}

class Unary final : public grpc::ServerUnaryReactor, public Call {
 public:
  Unary(Lines& lines, std::function<void(const pb::Envelope&)> fill)
      : lines_(lines), fill_(std::move(fill)), begun_(std::chrono::steady_clock::now()) {}
  void begin(std::shared_ptr<Unary> self, pb::Envelope ask, const Result<Peer>& peer) {
    if (wire::route_of(ask.submit().request()).needs_lm_eval()) timeout_ += wire::kMaxResolveWait;
    self_ = self;
    name_ = lines_.add_call(std::move(self));
    if (!peer) return end(refusal_of_peer(peer.error()));
    *ask.mutable_holder() = peer->holder;
    user_ = key_of(peer->holder.owner());
    if (const Status checked = wire::check_bounds(ask); !checked) {
      if (ask.has_submit()) return answer(submit_refusal(checked.error()));
      return end({grpc::StatusCode::INVALID_ARGUMENT, checked.error().message});
    }
    if (post(lines_, name_, std::move(ask))) return;
    end({grpc::StatusCode::RESOURCE_EXHAUSTED, kBehind});
  }
  void answer(const pb::Envelope& envelope) override {
    if (finished_.exchange(true)) return;
    answered_ = true;
    if (envelope.has_refused()) return Finish(denied(envelope.refused().reason()));
    reserved_ = lines_.replies.reserve(user_, envelope.ByteSizeLong());
    if (!reserved_) return Finish({grpc::StatusCode::RESOURCE_EXHAUSTED, kBehind});
    fill_(envelope);
    Finish(grpc::Status::OK);
  }
  void tick(Instant now) override {
    if (now - begun_ < timeout_) return;
    end({grpc::StatusCode::DEADLINE_EXCEEDED, "the request timed out on the server"});
  }
  void OnCancel() override { end(grpc::Status::CANCELLED); }
  void OnDone() override {
    lines_.remove_call(name_);
    if (!answered_) hang_up(lines_, name_);
    self_.reset();
  }

 private:
  void end(const grpc::Status& status) {
    if (!finished_.exchange(true)) Finish(status);
  }

  Lines& lines_;
  std::function<void(const pb::Envelope&)> fill_;
  const Instant begun_;
  std::chrono::seconds timeout_ = kAnswerWait;
  std::string name_, user_;
  std::optional<ReplyBudget::Reservation> reserved_;  // For the reply that is being written.
  std::atomic<bool> finished_ = false, answered_ = false;
  std::shared_ptr<Unary> self_;
};

// Tells every change, and what is known again after kRepeatEvery without one: a sign of life.
class Watching final : public grpc::ServerWriteReactor<pb::JobUpdate>, public Call {
 public:
  Watching(Lines& lines, std::shared_ptr<HalfSaid::Connection> connection)
      : lines_(lines), connection_(std::move(connection)) {}
  void begin(std::shared_ptr<Watching> self, const pb::Watch& request, const Result<Peer>& peer) {
    self_ = self;
    name_ = lines_.add_call(std::move(self));
    if (!peer) {
      std::lock_guard lock(mutex_);
      return finish(refusal_of_peer(peer.error()));
    }
    pb::Envelope ask;
    *ask.mutable_holder() = peer->holder;
    user_ = key_of(peer->holder.owner());
    *ask.mutable_watch() = request;
    if (const Status checked = wire::check_bounds(ask); !checked) {
      std::lock_guard lock(mutex_);
      return finish({grpc::StatusCode::INVALID_ARGUMENT, checked.error().message});
    }
    if (post(lines_, name_, std::move(ask))) return;
    std::lock_guard lock(mutex_);
    finish({grpc::StatusCode::UNAVAILABLE, kBehind});
  }
  void answer(const pb::Envelope& envelope) override {
    std::lock_guard lock(mutex_);
    if (finished_) return;
    if (envelope.has_refused()) return finish(denied(envelope.refused().reason()));
    pb::JobUpdate update = envelope.job_update();
    // Only the newest state matters to a slow reader; what was said in words is kept.
    if (!queue_.empty() && supersedes(update, queue_.back().update)) {
      update.mutable_committed_items()->MergeFrom(queue_.back().update.committed_items());
      queue_.pop_back();
    }
    auto reserved = lines_.replies.reserve(user_, update.ByteSizeLong());
    // No change may be dropped. The client watches again, and gets the whole row.
    if (!reserved || queue_.size() >= kMostWaiting)
      return finish({grpc::StatusCode::UNAVAILABLE, kBehind});
    queue_.push_back({std::move(update), *std::move(reserved)});
    write_next();
  }
  void tick(Instant now) override {
    std::lock_guard lock(mutex_);
    if (writing_ || !written_ || now - *written_ < kRepeatEvery) return;
    queue_.push_back({outgoing_, nullptr});
    queue_.back().update.clear_message();
    write_next();
  }
  void OnWriteDone(bool ok) override {
    std::lock_guard lock(mutex_);
    writing_ = false;
    written_ = std::chrono::steady_clock::now();
    const bool over = outgoing_.has_failure() || wire::is_over(outgoing_.row().state());
    if (!ok || over) return finish(grpc::Status::OK);
    // What is repeated as a sign of life stays small.
    outgoing_.set_is_change(true);
    outgoing_.mutable_row()->clear_request();
    outgoing_.mutable_row()->clear_partial();
    outgoing_.mutable_row()->clear_unchecked();
    outgoing_.mutable_row()->clear_appended();
    outgoing_.clear_committed_items();
    reserved_.reset();
    write_next();
  }
  void OnCancel() override {
    std::lock_guard lock(mutex_);
    finish(grpc::Status::OK);
  }
  void OnDone() override {
    lines_.remove_call(name_);
    hang_up(lines_, name_);
    self_.reset();
  }

 private:
  static constexpr size_t kMostWaiting = 100;
  static constexpr int kMaxMergedItems = 1024;

  struct Waiting {
    pb::JobUpdate update;
    ReplyBudget::Reservation reserved;
  };

  static bool supersedes(const pb::JobUpdate& later, const pb::JobUpdate& earlier) {
    const bool has_only_progress =
        earlier.is_change() && !earlier.row().has_partial() && !earlier.row().has_unchecked();
    return earlier.message().empty() && (!later.is_change() || has_only_progress) &&
           earlier.committed_items_size() < kMaxMergedItems;
  }
  void write_next() {
    if (writing_ || finished_ || queue_.empty()) return;
    writing_ = true;
    outgoing_ = std::move(queue_.front().update);
    reserved_ = std::move(queue_.front().reserved);
    queue_.pop_front();
    connection_->sent();
    StartWrite(&outgoing_);
  }
  void finish(const grpc::Status& status) {
    if (!std::exchange(finished_, true)) Finish(status);
  }

  Lines& lines_;
  const std::shared_ptr<HalfSaid::Connection> connection_;
  std::string name_, user_;
  std::optional<ReplyBudget::Reservation> reserved_;  // For the reply that is being written.
  std::mutex mutex_;
  std::deque<Waiting> queue_;  // kMostWaiting.
  pb::JobUpdate outgoing_;     // The last one, too, when nothing is being written.
  std::optional<Instant> written_;
  bool writing_ = false, finished_ = false;
  std::shared_ptr<Watching> self_;
};

// Whether visitors lack the run or its texts. Its submitter may have no account.
bool needs_link_key(const pb::JobRequest& request) {
  pb::JobRow run;
  *run.mutable_request() = request;
  *run.mutable_model() = request.directory_pin();
  *run.mutable_model()->mutable_options() = request.options();
  return wire::is_lab_run(run) || wire::has_owner_texts(run);
}

// Empty if `secret` is.
std::string link_key_of(const pb::Holder& holder, const std::string& secret,
                        const pb::SubmitReply& reply) {
  // "local" owns the researcher token in the server's --token_dir.
  if (holder.role() == pb::POOL_ROLE_OPERATOR || holder.owner() == "local")
    return wire::link_key(secret, reply.job());
  return wire::token_link_key(secret, reply.job(), reply.run(), holder.token());
}

}  // namespace

grpc::ServerUnaryReactor* PoolService::Submit(grpc::CallbackServerContext* context,
                                              const pb::Submit* request, pb::SubmitReply* reply) {
  pb::Envelope ask;
  *ask.mutable_submit() = *request;
  ask.mutable_submit()->set_received_at_ms(unix_ms_now());
  pb::JobRequest& job = *ask.mutable_submit()->mutable_request();
  if (settings_.private_runs) job.set_is_private(true);
  if (job.redundancy() == 0 && !wire::has_lone_voters(job))
    wire::set_redundancy(settings_.redundancy, job);
  auto release = weights_.hold_files(*context, ask);
  if (!release) {
    lines_.half_said.find(context->peer())->heard(request->ByteSizeLong());
    *reply = submit_refusal(release.error()).submit_reply();
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    reactor->Finish(grpc::Status::OK);
    return reactor;
  }
  const Result<Peer> peer = Peer::of(*context, secure_);
  const bool gets_key = peer && request->acting_for().empty() && !job.is_private();
  const bool needs_key = needs_link_key(job);
  return start(*context, std::move(ask),
               [reply, site = settings_.website_url, secret = gets_key ? settings_.link_secret : "",
                holder = peer ? peer->holder : pb::Holder(), needs_key,
                release = std::move(*release)](const pb::Envelope& e) {
                 release();
                 *reply = e.submit_reply();
                 if (site.empty() || reply->has_failure()) return;
                 const std::string key = link_key_of(holder, secret, *reply);
                 reply->set_page(site + (site.ends_with('/') ? "jobs/" : "/jobs/") + reply->job() +
                                 "/" + std::to_string(reply->run()));
                 if (key.empty()) return;
                 reply->set_own_page(reply->page() + "#key=" + key);
                 if (needs_key) reply->set_page(reply->own_page());
               });
}

grpc::ServerUnaryReactor* PoolService::List(grpc::CallbackServerContext* context,
                                            const pb::ListJobs* request, pb::JobList* reply) {
  pb::Envelope ask;
  *ask.mutable_list_jobs() = *request;
  return start(*context, std::move(ask), [reply](const pb::Envelope& e) { *reply = e.job_list(); });
}

grpc::ServerUnaryReactor* PoolService::Status(grpc::CallbackServerContext* context,
                                              const pb::GetStatus* request, pb::PoolStatus* reply) {
  pb::Envelope ask;
  *ask.mutable_get_status() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.pool_status(); });
}

grpc::ServerUnaryReactor* PoolService::Cancel(grpc::CallbackServerContext* context,
                                              const pb::CancelJob* request,
                                              pb::CancelReply* reply) {
  pb::Envelope ask;
  *ask.mutable_cancel_job() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.cancel_reply(); });
}

grpc::ServerUnaryReactor* PoolService::Append(grpc::CallbackServerContext* context,
                                              const pb::Append* request, pb::AppendReply* reply) {
  pb::Envelope ask;
  *ask.mutable_append() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.append_reply(); });
}

grpc::ServerUnaryReactor* PoolService::ChangeJob(grpc::CallbackServerContext* context,
                                                 const pb::ChangeJob* request,
                                                 pb::ChangeJobReply* reply) {
  pb::Envelope ask;
  *ask.mutable_change_job() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.change_job_reply(); });
}

grpc::ServerUnaryReactor* PoolService::Why(grpc::CallbackServerContext* context,
                                           const pb::Why* request, pb::WhyReply* reply) {
  pb::Envelope ask;
  *ask.mutable_why() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.why_reply(); });
}

grpc::ServerUnaryReactor* PoolService::Items(grpc::CallbackServerContext* context,
                                             const pb::GetItems* request, pb::ItemsReply* reply) {
  pb::Envelope ask;
  *ask.mutable_get_items() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.items_reply(); });
}

grpc::ServerUnaryReactor* PoolService::Pardon(grpc::CallbackServerContext* context,
                                              const pb::Pardon* request, pb::PardonReply* reply) {
  pb::Envelope ask;
  *ask.mutable_pardon() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.pardon_reply(); });
}

grpc::ServerUnaryReactor* PoolService::RemoveMachine(grpc::CallbackServerContext* context,
                                                     const pb::RemoveMachine* request,
                                                     pb::RemoveMachineReply* reply) {
  pb::Envelope ask;
  *ask.mutable_remove_machine() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.remove_machine_reply(); });
}

grpc::ServerUnaryReactor* PoolService::CreateToken(grpc::CallbackServerContext* context,
                                                   const pb::CreateToken* request,
                                                   pb::CreateTokenReply* reply) {
  pb::Envelope ask;
  *ask.mutable_create_token() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.create_token_reply(); });
}

grpc::ServerUnaryReactor* PoolService::ListTokens(grpc::CallbackServerContext* context,
                                                  const pb::ListTokens* request,
                                                  pb::TokenList* reply) {
  pb::Envelope ask;
  *ask.mutable_list_tokens() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.token_list(); });
}

grpc::ServerUnaryReactor* PoolService::RevokeToken(grpc::CallbackServerContext* context,
                                                   const pb::RevokeToken* request,
                                                   pb::RevokeTokenReply* reply) {
  pb::Envelope ask;
  *ask.mutable_revoke_token() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.revoke_token_reply(); });
}

grpc::ServerUnaryReactor* PoolService::SetAccount(grpc::CallbackServerContext* context,
                                                  const pb::SetAccount* request,
                                                  pb::SetAccountReply*) {
  pb::Envelope ask;
  *ask.mutable_set_account() = *request;
  return start(*context, std::move(ask), [](const pb::Envelope&) {});
}

grpc::ServerUnaryReactor* PoolService::TrustToken(grpc::CallbackServerContext* context,
                                                  const pb::TrustToken* request,
                                                  pb::RevokeTokenReply* reply) {
  pb::Envelope ask;
  *ask.mutable_trust_token() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.revoke_token_reply(); });
}

grpc::ServerUnaryReactor* PoolService::TrustMachine(grpc::CallbackServerContext* context,
                                                    const pb::TrustMachine* request,
                                                    pb::RemoveMachineReply* reply) {
  pb::Envelope ask;
  *ask.mutable_trust_machine() = *request;
  return start(*context, std::move(ask),
               [reply](const pb::Envelope& e) { *reply = e.remove_machine_reply(); });
}

grpc::ServerWriteReactor<pb::JobUpdate>* PoolService::Watch(grpc::CallbackServerContext* context,
                                                            const pb::Watch* request) {
  auto connection = lines_.half_said.find(context->peer());
  connection->heard(request->ByteSizeLong());
  auto watching = std::make_shared<Watching>(lines_, std::move(connection));
  watching->begin(watching, *request, Peer::of(*context, secure_));
  return watching.get();
}

grpc::ServerUnaryReactor* PoolService::start(const grpc::CallbackServerContext& context,
                                             pb::Envelope ask, Fill fill) {
  lines_.half_said.find(context.peer())->heard(ask.ByteSizeLong());
  const Result<Peer> peer = Peer::of(context, secure_);
  if (peer &&
      peer->holder.role() == pb::POOL_ROLE_WORKER) {  // It can pause and resume only itself.
    const std::string machine = wire::machine_id(peer->public_key);
    if (ask.has_remove_machine()) ask.mutable_remove_machine()->set_machine(machine);
    if (ask.has_pardon()) ask.mutable_pardon()->set_machine(machine);
  }
  auto unary = std::make_shared<Unary>(lines_, std::move(fill));
  unary->begin(unary, std::move(ask), peer);
  return unary.get();
}

}  // namespace muster::io
