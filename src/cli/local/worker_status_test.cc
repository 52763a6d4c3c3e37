#include "cli/local/worker_status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "cli/output/times.h"

namespace muster::cli {
namespace {

class WorkerStatusTest : public testing::Test {
 protected:
  WorkerStatusTest() {
    std::string name = testing::TempDir() + "worker-status-XXXXXX";
    folder = ::mkdtemp(name.data());
  }
  ~WorkerStatusTest() override { std::filesystem::remove_all(folder); }

  Path folder;
  WorkerStatus status{.machine = "8ca2d7140123abcd",
                      .server = "pool:30000",
                      .is_running = true,
                      .is_connected = true,
                      .job = "3fa9c2d10123abcd",
                      .model = "lab/model",
                      .threads = 1,
                      .memory_bytes = 4'000'000'000,
                      .may_use_gpus = false,
                      .since_ms = 1'800'000'000'000,
                      .answers = 200,
                      .computed_ms = 7'500'000,
                      .model_bytes = 272'000'000,
                      .record_bytes = 1'200'000,
                      .model_folder = "/hub",
                      .hub_repositories = {"lab/model"}};
};

TEST_F(WorkerStatusTest, FitsFiveLines) {
  const std::string day = local_time(status.since_ms).substr(0, 10);
  EXPECT_EQ(worker_status_text(status),
            "This machine (8ca2d714) is running lab/model for job 3fa9c2d1.\n"
            "Pool:         pool:30000, connected\n"
            "Limits:       1 thread, 4.0 GB of memory, no GPU\n"
            "Contributed:  200 answers in 2 h 5 min of computing since " +
                day + "\nDisk:         272.0 MB of models in /hub, 1.2 MB of stored records\n");
  status.model = "a\n\x1b[2J";
  EXPECT_THAT(worker_status_text(status), testing::Not(testing::HasSubstr("\x1b")));
}

TEST_F(WorkerStatusTest, AWorkerThatHasCrashedKeepsOnlyItsTotals) {
  ASSERT_TRUE(write_worker_status(folder, status));
  {
    const Descriptor running = mark_worker_as_running(folder);
    EXPECT_EQ(read_worker_status(folder), status);
  }
  const Json json = worker_status_json(read_worker_status(folder).value_or(WorkerStatus()));
  EXPECT_EQ(json["state"], "stopped");
  EXPECT_EQ(json["connected"], false);
  EXPECT_EQ(json["job"], "");
  EXPECT_EQ(json["answers"], 200);
}

TEST_F(WorkerStatusTest, ADamagedFileIsIgnored) {
  EXPECT_FALSE(read_worker_status(folder));
  for (const char* text : {"", "[]", "{", R"({"answers": "many"})"}) {
    ASSERT_TRUE(write_file_atomically(folder / "status.json", text));
    EXPECT_FALSE(read_worker_status(folder)) << text;
  }
}

}  // namespace
}  // namespace muster::cli
