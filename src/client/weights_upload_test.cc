#include "client/weights_upload.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <set>

#include "wire/model/shared_weights_for_test.h"

namespace muster::client {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

// Uploads one file of two and a half chunks to a server in memory.
class WeightsUploadTest : public testing::Test {
 protected:
  WeightsUploadTest() { make_file(5 * wire::kSharedChunkBytes / 2); }
  void make_file(size_t bytes) {
    while (content_.size() < bytes) content_ += "abcdefghijklmnopqrstuvw";
    content_.resize(bytes);
    EXPECT_TRUE(write_file_atomically(path_, content_));
    *request_.mutable_directory_pin() = wire::shared_pin_for_test({{"model/a.txt", content_}});
  }
  ~WeightsUploadTest() override { std::filesystem::remove(path_); }

  [[nodiscard]] pb::UploadProgress progress() const {
    pb::UploadProgress progress;
    progress.set_received(stored_.size());
    progress.set_verified(stored_ == content_);
    return progress;
  }
  Result<pb::UploadChunkReply> receive(const pb::UploadChunk& chunk) {
    pb::UploadChunkReply reply;
    *reply.mutable_progress() = progress();
    if (chunk.offset() != stored_.size() || dropped_.erase(chunk.offset()) > 0) return reply;
    if (chunk.offset() > 0 && !failures_.empty()) {
      const Code code = failures_.front();
      failures_.pop_front();
      return fail(code, "trouble");
    }
    stored_ += chunk.data();
    bytes_sent_ += chunk.data().size();
    if (stored_.size() == content_.size() && stored_ != content_) {
      stored_.clear();
      return fail(Code::kDataLoss, "another digest");
    }
    *reply.mutable_progress() = progress();
    return reply;
  }
  std::future<Result<pb::UploadChunkReply>> send(const pb::UploadChunk& chunk) {
    ++calls_;
    most_in_flight_ = std::max(most_in_flight_, ++in_flight_);
    return std::async(std::launch::deferred, [this, chunk] {
      --in_flight_;
      return receive(chunk);
    });
  }
  Status upload(std::chrono::milliseconds patience = 1h) {
    const UploadPorts ports{[this](const pb::BeginUpload&) -> Result<pb::BeginUploadReply> {
                              pb::BeginUploadReply reply;
                              *reply.add_files() = progress();
                              return reply;
                            },
                            [this](const pb::UploadChunk& chunk) { return send(chunk); },
                            [](const std::string&) {}};
    return upload_weights(request_, {path_}, ports, {patience, 0ms});
  }

  const Path path_ = testing::TempDir() + "upload-" + std::to_string(getpid());
  pb::JobRequest request_;
  std::string content_, stored_;
  std::deque<Code> failures_;   // For the chunks after the first.
  std::set<uint64_t> dropped_;  // Offsets of chunks that are ignored once.
  size_t bytes_sent_ = 0, calls_ = 0, in_flight_ = 0, most_in_flight_ = 0;
};

TEST_F(WeightsUploadTest, WaitsOutTroubleAndSendsEachByteOnce) {
  failures_ = {Code::kUnavailable, Code::kTryLater};
  EXPECT_TRUE(upload());
  EXPECT_TRUE(upload());
  EXPECT_TRUE(stored_ == content_);
  EXPECT_EQ(bytes_sent_, content_.size());
}

TEST_F(WeightsUploadTest, ACutUploadSaysHowFarItGotAndResumes) {
  failures_ = {Code::kUnavailable};
  const Status cut = upload(0ms);
  EXPECT_EQ(cut.error().code, Code::kUnavailable);
  EXPECT_THAT(cut.error().message, HasSubstr("stopped at 1.0 MB of 2.6 MB"));
  EXPECT_TRUE(upload());
  EXPECT_EQ(bytes_sent_, content_.size());
}

TEST_F(WeightsUploadTest, KeepsSeveralChunksInFlightAndRepeatsThoseThatWereIgnored) {
  make_file(12 * wire::kSharedChunkBytes);
  dropped_ = {6 * wire::kSharedChunkBytes};
  EXPECT_TRUE(upload());
  EXPECT_TRUE(stored_ == content_);
  EXPECT_GT(most_in_flight_, 1u);
  EXPECT_LE(calls_, 12 + most_in_flight_);
  EXPECT_EQ(in_flight_, 0u);
}

TEST_F(WeightsUploadTest, ARefusalEndsIt) {
  failures_ = {Code::kPermission};
  EXPECT_EQ(upload().error().code, Code::kPermission);
}

TEST_F(WeightsUploadTest, StartsAgainIfTheServersPartWasDamaged) {
  stored_ = "damaged";
  EXPECT_TRUE(upload());
  EXPECT_TRUE(stored_ == content_);
}

TEST_F(WeightsUploadTest, NamesAFileThatChanged) {
  for (const std::string& changed : {"X" + content_.substr(1), content_.substr(1)}) {
    ASSERT_TRUE(write_file_atomically(path_, changed));
    EXPECT_THAT(upload().error().message, HasSubstr(path_.string() + " changed during the upload"));
  }
}

}  // namespace
}  // namespace muster::client
