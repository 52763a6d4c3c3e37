#include "io/mesh/pages_service.h"

#include <deque>

#include "base/guarded.h"
#include "base/name_key.h"
#include "wire/envelope.h"
#include "wire/records/keys.h"

namespace muster::io {
namespace {

// How often an idle writer checks whether a sweep is due.
constexpr std::chrono::seconds kSweepPollInterval{60};

}  // namespace

PagesService::PagesService(Lines& lines, PageStore& store, bool secure)
    : lines_(lines),
      store_(store),
      secure_(secure),
      writer_(
          [this](const std::deque<Task>& tasks) {
            for (const Task& task : tasks) task();
            sweep_if_due();
          },
          kMaxCalls, kSweepPollInterval),
      reader_(
          [](const std::deque<Task>& tasks) {
            for (const Task& task : tasks) task();
          },
          kMaxCalls) {}

void PagesService::sweep_if_due() {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_sweep_) return;
  next_sweep_ = now + kSweepInterval;
  if (const Status swept = guarded([this] { return store_.sweep(); }); !swept) {
    lines_.on_news("unused pages could not be deleted: " + swept.error().message);
  }
}

template <typename Reply, typename Work>
grpc::ServerUnaryReactor* PagesService::serve(const grpc::CallbackServerContext& context,
                                              size_t request_bytes, Reply* reply,
                                              WorkThread<Task>& thread, Work work) {
  const auto owner = ServiceCall::start(lines_, secure_, context, request_bytes, reply);
  ServiceCall* const call = owner.get();
  if (!call->admit({})) return call;
  const Peer& peer = call->peer();
  const bool is_coordinator = peer.holder.role() == pb::POOL_ROLE_COORDINATOR;
  const std::string machine = is_coordinator ? wire::machine_id(peer.public_key) : "";
  std::string caller =
      is_coordinator ? "machine " + machine : "user " + key_of(peer.holder.owner());
  pb::Envelope ask = wire::envelope_to_server();
  ask.mutable_ask_pages()->set_machine(machine);
  call->authorize(std::move(ask), [this, call, reply, &thread, work,
                                   caller = std::move(caller)](const pb::Envelope&) {
    if (!call->take_slot(slots_, caller)) return;
    call->finish_on(thread, [call, reply, work]() -> Status {
      MUSTER_TRY(*reply, work(call->peer()));
      return {};
    });
  });
  return call;
}

grpc::ServerUnaryReactor* PagesService::Missing(grpc::CallbackServerContext* context,
                                                const pb::MissingPages* request,
                                                pb::MissingPagesReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, writer_,
               [=, this](const Peer& peer) { return store_.missing(peer.holder, *request); });
}

grpc::ServerUnaryReactor* PagesService::Put(grpc::CallbackServerContext* context,
                                            const pb::PutPage* request, pb::PutPageReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, writer_,
               [=, this](const Peer& peer) { return store_.put(peer.holder, *request); });
}

grpc::ServerUnaryReactor* PagesService::Get(grpc::CallbackServerContext* context,
                                            const pb::GetPage* request, pb::GetPageReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, reader_,
               [=, this](const Peer& peer) { return store_.get(peer.holder, *request); });
}

grpc::ServerUnaryReactor* PagesService::Report(grpc::CallbackServerContext* context,
                                               const pb::PutReport* request,
                                               pb::PutReportReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, writer_,
               [=, this](const Peer& peer) { return store_.report(peer.holder, *request); });
}

grpc::ServerUnaryReactor* PagesService::Find(grpc::CallbackServerContext* context,
                                             const pb::FindAnswers* request,
                                             pb::FindAnswersReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, reader_,
               [=, this](const Peer& peer) -> Result<pb::FindAnswersReply> {
                 if (peer.is_known && peer.holder.role() != pb::POOL_ROLE_COORDINATOR) {
                   return fail(Code::kPermission, "only a coordinator may look up earlier answers");
                 }
                 return store_.find(*request);
               });
}

grpc::ServerUnaryReactor* PagesService::KeepGrading(grpc::CallbackServerContext* context,
                                                    const pb::PutGrading* request,
                                                    pb::PutGradingReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, writer_,
               [=, this](const Peer& peer) { return store_.keep_grading(peer.holder, *request); });
}

grpc::ServerUnaryReactor* PagesService::ReadGradings(grpc::CallbackServerContext* context,
                                                     const pb::GetGradings* request,
                                                     pb::GetGradingsReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, reader_,
               [=, this](const Peer& peer) { return store_.gradings(peer.holder, *request); });
}

grpc::ServerUnaryReactor* PagesService::KeepExperiment(grpc::CallbackServerContext* context,
                                                       const pb::PutExperiment* request,
                                                       pb::PutExperimentReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, writer_, [=, this](const Peer& peer) {
    return store_.keep_experiment(peer.holder, *request);
  });
}

grpc::ServerUnaryReactor* PagesService::ReadExperiments(grpc::CallbackServerContext* context,
                                                        const pb::GetExperiments* request,
                                                        pb::GetExperimentsReply* reply) {
  return serve(*context, request->ByteSizeLong(), reply, reader_,
               [=, this](const Peer& peer) { return store_.experiments(peer.holder, *request); });
}

}  // namespace muster::io
