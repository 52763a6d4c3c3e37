#pragma once

#include <chrono>

#include "io/mesh/service_call.h"
#include "io/tasks/page_store.h"
#include "io/work_thread.h"
#include "muster/v1/pages.grpc.pb.h"

namespace muster::io {

// Serves pages.proto. The server's role admits the caller of every call, so a revoked token or a
// removed coordinator loses access at once. The store is used on two threads of this class, one for
// writing and one for reading, and never on the loop or on gRPC's threads.
//
// Memory: at most kMaxCalls calls are in flight, kMaxCallsOfOne of them for one machine or user. A
// caller beyond that is told to try again.
class PagesService final : public pb::Pages::CallbackService {
 public:
  static constexpr size_t kMaxCalls = 64, kMaxCallsOfOne = 16;
  static constexpr std::chrono::seconds kSweepInterval{300};

  // `lines` and `store` outlive the object, which outlives the gRPC server. `secure`: callers have
  // certificates.
  PagesService(Lines& lines, PageStore& store, bool secure);

  grpc::ServerUnaryReactor* Missing(grpc::CallbackServerContext* context,
                                    const pb::MissingPages* request,
                                    pb::MissingPagesReply* reply) override;
  grpc::ServerUnaryReactor* Put(grpc::CallbackServerContext* context, const pb::PutPage* request,
                                pb::PutPageReply* reply) override;
  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const pb::GetPage* request,
                                pb::GetPageReply* reply) override;
  grpc::ServerUnaryReactor* Report(grpc::CallbackServerContext* context,
                                   const pb::PutReport* request,
                                   pb::PutReportReply* reply) override;
  grpc::ServerUnaryReactor* Find(grpc::CallbackServerContext* context,
                                 const pb::FindAnswers* request,
                                 pb::FindAnswersReply* reply) override;
  grpc::ServerUnaryReactor* KeepGrading(grpc::CallbackServerContext* context,
                                        const pb::PutGrading* request,
                                        pb::PutGradingReply* reply) override;
  grpc::ServerUnaryReactor* ReadGradings(grpc::CallbackServerContext* context,
                                         const pb::GetGradings* request,
                                         pb::GetGradingsReply* reply) override;
  grpc::ServerUnaryReactor* KeepExperiment(grpc::CallbackServerContext* context,
                                           const pb::PutExperiment* request,
                                           pb::PutExperimentReply* reply) override;
  grpc::ServerUnaryReactor* ReadExperiments(grpc::CallbackServerContext* context,
                                            const pb::GetExperiments* request,
                                            pb::GetExperimentsReply* reply) override;

 private:
  using Task = ServiceCall::Task;

  // `work` takes the caller's Peer and returns a Result<Reply>.
  template <typename Reply, typename Work>
  grpc::ServerUnaryReactor* serve(const grpc::CallbackServerContext& context, size_t request_bytes,
                                  Reply* reply, WorkThread<Task>& thread, Work work);
  void sweep_if_due();

  Lines& lines_;
  PageStore& store_;
  const bool secure_;
  CallSlots slots_{kMaxCalls, kMaxCallsOfOne};
  std::chrono::steady_clock::time_point next_sweep_{};  // Used only by the writer.
  WorkThread<Task> writer_, reader_;
};

}  // namespace muster::io
