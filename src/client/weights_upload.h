#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "muster/v1/weights.pb.h"
#include "wire/pb.h"

namespace muster::client {

// What an upload talks to.
struct UploadPorts {
  std::function<Result<pb::BeginUploadReply>(const pb::BeginUpload&)> begin;
  // Starts a call. Several may be in flight, but none during `begin`.
  std::function<std::future<Result<pb::UploadChunkReply>>(pb::UploadChunk)> send;
  std::function<void(const std::string&)> say;  // A line of progress, at most every 5 s.
};

struct UploadRetry {
  std::chrono::milliseconds patience{30'000};  // Without progress.
  std::chrono::milliseconds pause{500};
};

// Sends the parts of the request's shared files that the server lacks. `paths` are the local files,
// in the order of the pin's list. Returns once the server has verified them all.
//
// A lost connection or a restarted server is waited for. Errors: the server's refusal; kUnavailable
// if it stays away; kDataLoss if a file no longer has its digest. Otherwise the server keeps what
// it has received, also if this process is killed.
Status upload_weights(const pb::JobRequest& request, const std::vector<Path>& paths,
                      const UploadPorts& ports, UploadRetry retry = {});

}  // namespace muster::client
