#include "engine/cores/usable_memory.h"

#include <gtest/gtest.h>
#include <unistd.h>

namespace muster::engine {
namespace {

class UsableMemoryTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(root); }
  void write(const Path& file, const std::string& text) const {
    std::filesystem::create_directories((root / file).parent_path());
    ASSERT_TRUE(write_file_atomically(root / file, text));
  }
  const Path root = Path(testing::TempDir()) / ("memory-" + std::to_string(::getpid()));
};

TEST_F(UsableMemoryTest, TheSmallestLimitOfTheGroupAndItsAncestorsCounts) {
  write("lab/memory.max", "4000\n");
  write("lab/jobs/memory.max", "max\n");
  write("other/memory.max", "10\n");
  EXPECT_EQ(memory_within(9000, "0::/lab/jobs\n", root), 4000U);
  EXPECT_EQ(memory_within(3000, "0::/lab/jobs\n", root), 3000U);
  EXPECT_EQ(memory_within(9000, "0::/unlimited\n", root), 9000U);
}

TEST_F(UsableMemoryTest, AContainerSeesItsLimitAtTheTop) {
  write("memory.max", "2000\n");
  EXPECT_EQ(memory_within(9000, "0::/\n", root), 2000U);
  EXPECT_EQ(memory_within(9000, "0::/not/visible\n", root), 2000U);
}

TEST_F(UsableMemoryTest, ReadsCgroupVersion1) {
  write("memory/memory.limit_in_bytes", "9223372036854771712\n");
  write("memory/lab/memory.limit_in_bytes", "5000\n");
  EXPECT_EQ(memory_within(9000, "4:cpu,cpuacct:/x\n7:memory:/lab\nnonsense\n", root), 5000U);
}

}  // namespace
}  // namespace muster::engine
