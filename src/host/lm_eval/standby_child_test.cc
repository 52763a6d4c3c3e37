#include "host/lm_eval/standby_child.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace muster::host {
namespace {

class StandbyChildTest : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(folder_); }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  // Starts a script that runs `greeting` and then copies its order to the file `order`. Returns
  // after the greeting.
  ChildOptions start(const std::string& name, const std::string& greeting) {
    const Path program = folder_ / name, fifo = folder_ / (name + ".fifo");
    ::mkfifo(fifo.c_str(), 0600);
    // It creates no file after the FIFO, because the folder may then be in the middle of its
    // removal.
    std::ofstream(program) << "#!/bin/sh\n"
                           << greeting << "\nexec > " << folder_ / "order"
                           << "\n: > " << fifo << "\nexec cat";
    std::filesystem::permissions(program, std::filesystem::perms::owner_all);
    ChildOptions options{.arguments = {program.string()}};
    start_standby_child(options);
    const std::ifstream greeted(fifo);
    return options;
  }

  [[nodiscard]] const Path& folder() const { return folder_; }

 private:
  Path folder_ = Path(testing::TempDir()) / ("standby-" + std::to_string(::getpid()));
};

TEST_F(StandbyChildTest, TakesOneStepWithTheSameVariables) {
  const ChildOptions options = start("current", "echo >&0");
  ChildOptions other = options;
  other.variables["https_proxy"] = "";
  EXPECT_FALSE(wake_standby_child(other, "score", "/a b"));
  auto child = wake_standby_child(options, "score", "/a b");
  EXPECT_TRUE(child && child->wait().succeeded());
  EXPECT_EQ(read_file(folder() / "order", 100).value_or(""), "score /a b");
  EXPECT_FALSE(wake_standby_child(options, "score", "/a b"));
}

TEST_F(StandbyChildTest, AProgramThatSendsNothingGetsNoStep) {
  EXPECT_FALSE(wake_standby_child(start("older", ""), "score", "/a"));
}

}  // namespace
}  // namespace muster::host
