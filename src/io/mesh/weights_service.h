#pragma once

#include <deque>
#include <functional>

#include "io/mesh/lines.h"
#include "io/mesh/service_call.h"
#include "io/weights/weight_store.h"
#include "io/work_thread.h"
#include "muster/v1/weights.grpc.pb.h"

namespace muster::io {

// Serves uploads and downloads of shared weights (weights.proto). The server's role authorizes
// every reservation and every downloaded chunk. The disk is used on two threads of this class, one
// for writing and one for reading, and never on the loop or on gRPC's threads.
//
// Memory: at most kMaxChunks chunks of 1 MiB are in flight, kMaxChunksOfOne of them for one machine
// or user. A caller beyond that is told to try again.
class WeightsService final : public pb::Weights::CallbackService {
 public:
  static constexpr size_t kMaxChunks = 64, kMaxChunksOfOne = 8;

  // `store`: null if sharing is disabled. `lines` and `store` outlive the object, which outlives
  // the gRPC server. `secure`: callers have certificates.
  WeightsService(Lines& lines, WeightStore* store, bool secure);

  grpc::ServerUnaryReactor* Begin(grpc::CallbackServerContext* context,
                                  const pb::BeginUpload* request,
                                  pb::BeginUploadReply* reply) override;
  grpc::ServerUnaryReactor* Upload(grpc::CallbackServerContext* context,
                                   const pb::UploadChunk* request,
                                   pb::UploadChunkReply* reply) override;
  grpc::ServerUnaryReactor* Download(grpc::CallbackServerContext* context,
                                     const pb::DownloadChunk* request,
                                     pb::DownloadChunkReply* reply) override;

  // For a Submit: checks that the submitter has uploaded every file that the job
  // shares, and keeps those files until the returned function is called. Does not block.
  Result<std::function<void()>> hold_files(const grpc::CallbackServerContext& context,
                                           const pb::Envelope& submit);

 private:
  using Task = ServiceCall::Task;

  [[nodiscard]] Status check_enabled() const;
  void run_writes(const std::deque<Task>& tasks);

  Lines& lines_;
  WeightStore* const store_;
  const bool secure_;
  CallSlots slots_{kMaxChunks, kMaxChunksOfOne};
  WorkThread<Task> writer_, reader_;
};

}  // namespace muster::io
