// What needs no Parquet reader. tests/system/evaluation/data_sets_test.py covers reading and
// downloading splits.
#include "io/tasks/data_sets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "base/digest.h"
#include "dial/listener_for_test.h"
#include "io/tasks/split_files.h"

namespace muster::io {
namespace {

using dial::Listener;
using testing::ElementsAre;
using testing::HasSubstr;

TEST(SplitFiles, AreNamedAfterTheirSplit) {
  const eval::Split split{.repository = "a/b", .folder = "main", .name = "test"};
  for (const char* path : {"main/test-00000-of-00001.parquet", "main/piqa_test.parquet",
                           "main/test/0.parquet", "main/latest-test.parquet"}) {
    EXPECT_TRUE(is_split_file(path, split)) << path;
  }
  for (const char* path :
       {"test.parquet", "main2/test.parquet", "main/latest.parquet", "main/tests.parquet",
        "main/test.json", "main/._test.parquet", "main/test/.0.parquet", "main/a/b/test.parquet",
        "main/../test.parquet"}) {
    EXPECT_FALSE(is_split_file(path, split)) << path;
  }
  EXPECT_FALSE(is_split_file("test/train.parquet", {.folder = "test", .name = "test"}));
}

class DataSources : public testing::Test {
 protected:
  ~DataSources() override { std::filesystem::remove_all(root); }

  void put(const std::string& path, const std::string& content) const {
    std::filesystem::create_directories((root / path).parent_path());
    ASSERT_TRUE(write_file_atomically(root / path, content));
  }
  // Every request gets this response.
  void serve(const std::string& status, const std::string& body) {
    const std::lock_guard lock(mutex);
    response = "HTTP/1.1 " + status +
               "\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) +
               "\r\n\r\n" + body;
  }
  void answer(int socket) {
    Listener::read_to(socket, "\r\n\r\n");
    const std::lock_guard lock(mutex);
    ++requests;
    Listener::say(socket, response);
  }

  const Path root = Path(testing::TempDir()) / ("data-sets-" + random_suffix());
  std::mutex mutex;
  std::string response;
  std::atomic<int> requests = 0;
  Listener listener{[this](int socket) { answer(socket); }};
  const std::string url = "http://127.0.0.1:" + std::to_string(listener.port);
  const HubSettings hub{.endpoint = url, .cache = root / "cache"};
  DataSettings settings{.data_dir = root / "data",
                        .irt_origin = {url + "/irt", sha256("parameters").hex()}};
};

TEST_F(DataSources, ShardsOnDiskAreInNameOrder) {
  for (const char* path : {"test-1.parquet", "test-0.parquet", "test/2.parquet", "train.parquet",
                           ".cache/test.parquet"}) {
    put(std::string("a/b/") + path, "");
  }
  EXPECT_THAT(split_files_on_disk(root / "a/b", {.name = "test"}).value(),
              ElementsAre("test-0.parquet", "test-1.parquet", "test/2.parquet"));
  EXPECT_THAT(split_files_on_disk(root / "a/c", {.name = "test"}).value(), ElementsAre());
}

TEST_F(DataSources, ACheckListsEachRepositoryOnceAndDownloadsNothing) {
  const std::string commit(40, 'c');
  Json tree;
  for (const char* path : {"x/test.parquet", "y/test.parquet"}) {
    tree.push_back({{"path", path}, {"size", 1}, {"oid", commit}});
  }
  serve("200 OK", tree.dump());
  put("data/local/set/x/test.parquet", "");
  const DataSets data(hub, settings);
  std::vector<eval::Split> splits = {{"local/set", "x", "test", "main"},
                                     {"a/b", "x", "test", commit},
                                     {"a/b", "y", "test", commit}};
  EXPECT_TRUE(data.check(splits));
  EXPECT_EQ(requests, 1);
  splits.push_back({"a/b", "y", "train", commit});
  EXPECT_THAT(data.check(splits).error().message, HasSubstr("a/b/y, split train"));
}

TEST_F(DataSources, ACheckReportsEveryRefusalAsUnavailableData) {
  const DataSets data(hub, settings);
  const eval::Split splits[] = {{"a/b", "", "test", "main"}};
  for (const char* status : {"503 Down", "404 Missing", "403 No", "429 Slow\r\nRetry-After: 9"}) {
    serve(status, "");
    requests = 0;
    const Error error = data.check(splits).error();
    EXPECT_EQ(error.code, Code::kTryLater) << error.message;
    EXPECT_THAT(error.message, HasSubstr("benchmark data is unavailable: a/b"));
    EXPECT_THAT(error.message, HasSubstr("add the data set to its data folder"));
    EXPECT_EQ(requests, status[0] == '5' ? 4 : 1);
  }
}

TEST_F(DataSources, TheIrtFileIsDownloadedOnce) {
  serve("200 OK", "parameters");
  EXPECT_EQ(DataSets(hub, settings).irt_file().value(), "parameters");
  EXPECT_EQ(DataSets(hub, settings).irt_file().value(), "parameters");
  EXPECT_EQ(requests, 1);
}

TEST_F(DataSources, AWrongDownloadIsNeitherReturnedNorRepeatedAtOnce) {
  serve("200 OK", "other bytes");
  DataSets data(hub, settings);
  EXPECT_THAT(data.irt_file().error().message, HasSubstr("SHA-256"));
  EXPECT_THAT(data.irt_file().error().message, HasSubstr("--irt_file"));
  EXPECT_EQ(requests, 1);
}

TEST_F(DataSources, ALocalIrtFileIsCheckedToo) {
  put("data/tinyBenchmarks.pkl", "parameters");
  EXPECT_EQ(DataSets(hub, settings).irt_file().value(), "parameters");
  put("other.pkl", "other bytes");
  settings.irt_file = root / "other.pkl";
  EXPECT_EQ(DataSets(hub, settings).irt_file().error().code, Code::kDataLoss);
  EXPECT_EQ(requests, 0);
}

}  // namespace
}  // namespace muster::io
