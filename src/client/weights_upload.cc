#include "client/weights_upload.h"

#include <algorithm>
#include <deque>
#include <fstream>
#include <set>
#include <thread>

#include "base/byte_size.h"
#include "wire/model/chunk_window.h"
#include "wire/model/shared_weights.h"

namespace muster::client {
namespace {

class WeightsUpload {
 public:
  WeightsUpload(const pb::JobRequest& request, const std::vector<Path>& paths,
                const UploadPorts& ports, UploadRetry retry)
      : files_(request.directory_pin().shared().files()),
        paths_(paths),
        ports_(ports),
        retry_(retry) {
    *begin_.mutable_request() = request;
    for (const pb::SharedFile& file : files_) total_ += file.bytes();
  }

  Status run() {
    MUSTER_TRY_STATUS(reserve());
    if (next_file() == files_.size()) {
      ports_.say("the server has these weights already");
      return {};
    }
    // Complete files, such as a tokenizer, may be there from another model's upload.
    if (progress_[next_file()].received() > 0) ports_.say("resuming the upload at " + position());
    while (next_file() < files_.size()) {
      const Status stepped = Clock::now() >= renew_at_ ? reserve() : send_chunks(next_file());
      if (!stepped) MUSTER_TRY_STATUS(recover(stepped.error()));
    }
    ports_.say("uploaded " + format_bytes(total_));
    return {};
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kRenewEvery{30}, kReportEvery{5};

  [[nodiscard]] int next_file() const {
    const auto is_open = [](const pb::UploadProgress& file) { return !file.verified(); };
    return static_cast<int>(std::find_if(progress_.begin(), progress_.end(), is_open) -
                            progress_.begin());
  }
  [[nodiscard]] uint64_t done() const {
    uint64_t bytes = 0;
    for (const pb::UploadProgress& file : progress_) bytes += file.received();
    return bytes;
  }
  [[nodiscard]] std::string position() const {
    return format_bytes(done()) + " of " + format_bytes(total_);
  }

  Status reserve() {
    MUSTER_TRY(const auto reply, ports_.begin(begin_));
    if (reply.files_size() != files_.size()) {
      return fail(Code::kFailed, "the server's reply does not match the upload");
    }
    progress_.assign(reply.files().begin(), reply.files().end());
    renew_at_ = Clock::now() + kRenewEvery;
    return {};
  }

  [[nodiscard]] Error changed(int index) const {
    return {Code::kDataLoss, paths_[index].string() +
                                 " changed during the upload; run the command again when it is "
                                 "no longer being written"};
  }

  Result<pb::UploadChunk> read_chunk(int index, uint64_t offset) const {
    pb::UploadChunk chunk;
    *chunk.mutable_file() = files_[index];
    const uint64_t size = files_[index].bytes();
    chunk.set_offset(std::min(offset, size));
    std::string& data = *chunk.mutable_data();
    data.resize(std::min<uint64_t>(size - chunk.offset(), wire::kSharedChunkBytes));
    std::ifstream file(paths_[index], std::ios::binary);
    file.seekg(static_cast<std::streamoff>(chunk.offset()));
    file.read(data.data(), static_cast<std::streamsize>(data.size()));
    if (file.bad()) return fail(Code::kDisk, paths_[index].string() + " cannot be read");
    if (!file) return fail(changed(index));
    return chunk;
  }

  struct SentChunk {
    uint64_t end = 0;
    Clock::time_point at;
    std::future<Result<pb::UploadChunkReply>> reply;
  };

  // Continues a file until its end, a setback or the next renewal. No call is in flight afterwards.
  Status send_chunks(int index) {
    std::deque<SentChunk> sent;
    Status status = stream(index, sent);
    for (SentChunk& chunk : sent) {
      Status later = take_reply(index, chunk);
      if (!later && later.error().code == Code::kDataLoss) status = std::move(later);
    }
    if (status || status.error().code != Code::kDataLoss) return status;
    // The fault may be in what the server had before, so the file gets one fresh start.
    if (!restarted_.insert(index).second) return fail(changed(index));
    return reserve();
  }

  // Once all earlier calls have ended, some reply has counted a chunk unless the server dropped it.
  Status stream(int index, std::deque<SentChunk>& sent) {
    uint64_t offset = progress_[index].received();
    for (bool has_more = true; has_more || !sent.empty();) {
      while (has_more && sent.size() < window_.size()) {
        MUSTER_TRY(auto chunk, read_chunk(index, offset));
        offset = chunk.offset() + chunk.data().size();
        sent.push_back({offset, Clock::now(), ports_.send(std::move(chunk))});
        has_more = offset < files_[index].bytes() && Clock::now() < renew_at_;
      }
      SentChunk oldest = std::move(sent.front());
      sent.pop_front();
      Status taken = take_reply(index, oldest);
      if (!taken || progress_[index].received() < oldest.end) {
        const bool were_too_many =
            !taken && taken.error().code == Code::kTryLater && window_.size() > 1;
        window_.on_setback();
        return were_too_many ? Status() : taken;
      }
      window_.on_success(Clock::now() - oldest.at);
      if (progress_[index].received() > offset) break;  // Another command uploads the same file.
    }
    return {};
  }

  Status take_reply(int index, SentChunk& chunk) {
    MUSTER_TRY(const auto reply, chunk.reply.get());
    pb::UploadProgress& known = progress_[index];
    // Replies overtake each other, but a call begun after `known` arrived has the newer state.
    if (chunk.at > progressed_at_ || reply.progress().verified() ||
        reply.progress().received() > known.received())
      known = reply.progress();
    progressed_at_ = Clock::now();
    if (progressed_at_ >= report_at_) {
      report_at_ = progressed_at_ + kReportEvery;
      ports_.say("uploading: " + position());
    }
    return {};
  }

  Status recover(const Error& error) {
    if (error.code != Code::kUnavailable && error.code != Code::kTryLater) return fail(error);
    if (Clock::now() - progressed_at_ >= retry_.patience) {
      return fail(error.code, "the upload stopped at " + position() +
                                  ", where the same command resumes it: " + error.message);
    }
    std::this_thread::sleep_for(retry_.pause);
    renew_at_ = {};  // A server that restarted has forgotten the reservation.
    return {};
  }

  const google::protobuf::RepeatedPtrField<pb::SharedFile>& files_;
  const std::vector<Path>& paths_;
  const UploadPorts& ports_;
  const UploadRetry retry_;
  pb::BeginUpload begin_;
  uint64_t total_ = 0;
  std::vector<pb::UploadProgress> progress_;  // By file.
  std::set<int> restarted_;
  wire::ChunkWindow window_;
  Clock::time_point renew_at_, report_at_, progressed_at_ = Clock::now();
};

}  // namespace

Status upload_weights(const pb::JobRequest& request, const std::vector<Path>& paths,
                      const UploadPorts& ports, UploadRetry retry) {
  return WeightsUpload(request, paths, ports, retry).run();
}

}  // namespace muster::client
