#include "base/disk/spool.h"

#include <gmock/gmock.h>

#include <cstdlib>

namespace muster {
namespace {

TEST(Spool, ReturnsWhatWasAppendedAtAnySize) {
  for (const int pieces : {0, 1, 9}) {
    std::string expected;
    SharedBytes bytes;
    {
      Spool spool;
      for (int i = 0; i < pieces; ++i) {
        const std::string piece(Spool::kMemoryBytes / 3, static_cast<char>('a' + i));
        ASSERT_TRUE(spool.append(piece));
        expected += piece;
      }
      EXPECT_EQ(spool.size(), expected.size());
      bytes = spool.finish().value();
    }
    EXPECT_TRUE(bytes.view() == expected);
  }
}

TEST(Spool, MovedBytesStayTheSame) {
  const std::string large(Spool::kMemoryBytes, 'x');
  const auto first = std::make_shared<MovableBytes>(large),
             second = std::make_shared<MovableBytes>("end");
  const SharedBytes before = second->get();
  ASSERT_TRUE(move_to_spool({first, second}));
  EXPECT_TRUE(first->get().view() == large);
  EXPECT_EQ(second->get().view(), before.view());
  EXPECT_TRUE(second->get().view().begin() == first->get().view().end());
}

TEST(Spool, NamesTheFolderThatItCannotWrite) {
  const char* set = std::getenv("TMPDIR");
  const std::string before = set != nullptr ? set : "";
  setenv("TMPDIR", "/dev/null/absent", 1);
  const Status appended = Spool().append(std::string(Spool::kMemoryBytes + 1, 'x'));
  before.empty() ? unsetenv("TMPDIR") : setenv("TMPDIR", before.c_str(), 1);
  ASSERT_FALSE(appended);
  EXPECT_EQ(appended.error().code, Code::kDisk);
  EXPECT_THAT(appended.error().message, testing::HasSubstr("/dev/null/absent"));
}

}  // namespace
}  // namespace muster
