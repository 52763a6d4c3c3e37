#include "host/lm_eval/reply_cache.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace muster::host {
namespace {

class ReplyCacheTest : public testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(folder);
    std::ofstream(folder / "template") << "first";
    reply["prompts"] = Json::array({"<user>A secret question"});
    reply["depends_on"] =
        Json::array({(folder / "template").string(), (folder / "absent").string()});
  }
  void TearDown() override { std::filesystem::remove_all(folder); }

  [[nodiscard]] CachedReply entry(const char* question = "A secret question") const {
    return {folder / "cache", folder / "program", Json(question)};
  }
  [[nodiscard]] bool is_found() const { return entry().find().has_value(); }
  [[nodiscard]] Path only_file() const {
    return std::filesystem::directory_iterator(folder / "cache")->path();
  }

  const Path folder = Path(testing::TempDir()) / ("reply-cache-" + std::to_string(::getpid()));
  const std::chrono::system_clock::time_point earlier = std::chrono::system_clock::now();
  const std::chrono::system_clock::time_point later = earlier + std::chrono::hours(1);
  Json reply;
};

TEST_F(ReplyCacheTest, AnswersOnlyTheSameRequestInTheSameEnvironment) {
  entry().store(reply, later);
  ASSERT_TRUE(is_found());
  EXPECT_EQ(entry().find()->dump(), reply.dump());
  EXPECT_FALSE(entry("Another question").find().has_value());
  ::setenv("HF_OF_THIS_TEST", "1", 1);
  EXPECT_FALSE(is_found());
  ::unsetenv("HF_OF_THIS_TEST");
}

TEST_F(ReplyCacheTest, AFileThatChangesOrAppearsOutdatesTheReply) {
  for (const char* name : {"template", "absent", "program"}) {
    entry().store(reply, later);
    EXPECT_TRUE(is_found()) << name;
    std::ofstream(folder / name) << "second";
    EXPECT_FALSE(is_found()) << name;
  }
}

TEST_F(ReplyCacheTest, StoresNothingInDoubt) {
  entry().store(reply, earlier);
  EXPECT_FALSE(is_found()) << "the template was written during the step";
  reply.erase("depends_on");
  entry().store(reply, later);
  EXPECT_FALSE(is_found());
}

TEST_F(ReplyCacheTest, AnEntryHidesItsTextAndIsIgnoredIfDamaged) {
  entry().store(reply, later);
  std::string bytes = *read_file(only_file(), 1 << 20);
  EXPECT_EQ(bytes.find("secret"), std::string::npos);
  bytes.back() ^= 1;
  ASSERT_TRUE(write_file_atomically(only_file(), bytes));
  EXPECT_FALSE(is_found());
}

TEST_F(ReplyCacheTest, TheOldestEntryMakesRoom) {
  entry().store(reply, later);
  std::filesystem::last_write_time(
      only_file(), std::filesystem::last_write_time(only_file()) - std::chrono::hours(1));
  entry("Another question").store(reply, later, std::filesystem::file_size(only_file()));
  EXPECT_FALSE(is_found());
  EXPECT_TRUE(entry("Another question").find().has_value());
}

}  // namespace
}  // namespace muster::host
