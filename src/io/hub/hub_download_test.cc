// Downloads from a scripted server on loopback, with processes that share the cache played by the
// test.
#include "io/hub/hub_download.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <mutex>

#include "base/digest.h"
#include "dial/listener_for_test.h"
#include "io/hub/partial_blob.h"

namespace muster::io {
namespace {

using dial::Listener;
using testing::ElementsAre;

constexpr std::string_view kContent = "0123456789";

std::string response(const std::string& status_and_headers, std::string_view body, size_t length) {
  return "HTTP/1.1 " + status_and_headers +
         "\r\nConnection: close\r\nContent-Length: " + std::to_string(length) + "\r\n\r\n" +
         std::string(body);
}
std::string whole(size_t sent = 10) { return response("200 OK", kContent.substr(0, sent), 10); }
std::string rest_from(size_t first) {
  return response("206 Partial\r\nContent-Range: bytes " + std::to_string(first) + "-9/10",
                  kContent.substr(first), 10 - first);
}

class HubDownload : public testing::Test {
 protected:
  HubDownload() { EXPECT_TRUE(cache.prepare(at, file)); }
  ~HubDownload() override { std::filesystem::remove_all(root); }

  // Downloads the file while the server gives these responses, and then only 403.
  Status download(std::deque<std::string> script) {
    {
      const std::lock_guard lock(mutex);
      responses = std::move(script);
    }
    HubSettings settings;
    settings.endpoint = "http://127.0.0.1:" + std::to_string(listener.port);
    const HubCall call{fetch, std::chrono::steady_clock::now() + std::chrono::minutes(1)};
    return download_file(
        HubClient(settings), cache, at, file, [](uint64_t) {}, call);
  }
  [[nodiscard]] std::string downloaded() const {
    return read_file(cache.snapshot(at) / file.path, 100).value_or("nothing");
  }
  std::vector<std::string> requested_ranges() {
    const std::lock_guard lock(mutex);
    return ranges;
  }
  void answer(int socket) {
    const std::string request = Listener::read_to(socket, "\r\n\r\n");
    const std::lock_guard lock(mutex);
    const size_t range = std::min(request.find("bytes="), request.size());
    ranges.push_back(request.substr(range, request.find('\r', range) - range));
    Listener::say(socket, responses.empty() ? response("403 Forbidden", "", 0) : responses.front());
    if (!responses.empty()) responses.pop_front();
  }

  const Path root = Path(testing::TempDir()) / ("hub-download-" + random_suffix());
  const HubCommit at{"lab/tiny", std::string(40, 'c')};
  HubFile file{"a/model.safetensors", kContent.size(), sha256(kContent).hex(), true};
  HubCache cache{root, false};
  const Path blob = cache.blob(at.name, file);
  std::vector<std::string> reports;
  const Fetch fetch{[this](const std::string& text) { reports.push_back(text); },
                    [] { return false; }};
  std::mutex mutex;
  std::deque<std::string> responses;
  std::vector<std::string> ranges;
  Listener listener{[this](int socket) { answer(socket); }};
};

TEST_F(HubDownload, ResumesAfterABrokenConnection) {
  ASSERT_TRUE(download({whole(4), rest_from(4)}));
  EXPECT_EQ(downloaded(), kContent);
  EXPECT_THAT(requested_ranges(), ElementsAre("", "bytes=4-"));
  EXPECT_EQ(partial_bytes(blob), 0u);
}

TEST_F(HubDownload, StartsOverIfTheServerIgnoresRanges) {
  ASSERT_TRUE(download({whole(4), whole()}));
  EXPECT_EQ(downloaded(), kContent);
}

TEST_F(HubDownload, ResumesWhatAnEarlierCallLeft) {
  ASSERT_FALSE(download({whole(6)}));
  EXPECT_EQ(downloaded(), "nothing");
  ASSERT_TRUE(download({rest_from(6)}));
  EXPECT_EQ(downloaded(), kContent);
  EXPECT_EQ(partial_bytes(blob), 0u);
}

TEST_F(HubDownload, StartsOverIfTheResumedBytesAreWrong) {
  ASSERT_TRUE(write_file_atomically(blob.string() + ".incomplete", "xxx"));
  ASSERT_TRUE(download({rest_from(3), whole()}));
  EXPECT_EQ(downloaded(), kContent);
  EXPECT_THAT(requested_ranges(), ElementsAre("bytes=3-", ""));
}

TEST_F(HubDownload, NamesHfDownloadForAFileThatIsTooLarge) {
  file.bytes = 50'000'000'001;
  const std::string refusal = response("400 Bad Request", "", 0);
  const Status refused = download({refusal, refusal, refusal});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message,
              testing::HasSubstr("'hf download lab/tiny a/model.safetensors --revision ccc"));
  EXPECT_EQ(requested_ranges().front(), "bytes=0-9999999999");
}

TEST_F(HubDownload, ALongerStartOfAFileContinuesAShorterOne) {
  HubSettings settings;
  settings.endpoint = "http://127.0.0.1:" + std::to_string(listener.port);
  {
    const std::lock_guard lock(mutex);
    responses = {rest_from(4), whole()};
  }
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(HubClient(settings).read_start(at, file.path, 8, {fetch, {}}, "0123").value(),
              "01234567");
  EXPECT_THAT(requested_ranges(), ElementsAre("bytes=4-7", "bytes=4-7"));
}

TEST_F(HubDownload, KeepsNothingOfWrongBytes) {
  EXPECT_EQ(download({response("200 OK", "9876543210", 10)}).error().code, Code::kTryLater);
  EXPECT_TRUE(std::filesystem::is_empty(blob.parent_path()));
}

// The other writer holds no lock, as on a file system where every caller gets it.
TEST_F(HubDownload, AnotherWriterCannotDamageThePublishedBlob) {
  PartialBlob other(blob);
  ASSERT_TRUE(other.resume(file.bytes, fetch));
  ASSERT_TRUE(other.write(0, "01234"));
  ASSERT_TRUE(download({rest_from(5)}));
  ASSERT_TRUE(other.write(0, "xxxxxxxxxx"));
  EXPECT_FALSE(other.publish());
  EXPECT_EQ(downloaded(), kContent);
}

TEST_F(HubDownload, WaitsOutARateLimitAndReportsTheTimeLeft) {
  ASSERT_TRUE(
      download({response("429 Too Many\r\nRateLimit: \"api\";r=0;t=2", "wait", 4), whole()}));
  EXPECT_EQ(downloaded(), kContent);
  ASSERT_FALSE(reports.empty());
  EXPECT_EQ(reports.front(),
            "waiting for the Hub's rate limit on users without HF_TOKEN (2 s left)");
}

TEST_F(HubDownload, ReportsARateLimitThatIsTooLong) {
  const Status status = download({whole(1), response("429 Too Many\r\nRetry-After: 900", "", 0)});
  ASSERT_FALSE(status);
  EXPECT_THAT(status.error().message,
              testing::EndsWith("HF_TOKEN, which has a higher limit, or retry in 900 s"));
}

}  // namespace
}  // namespace muster::io
