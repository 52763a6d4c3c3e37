// Changes that know a format are worth their time only while what they make is still of it.
#include <google/protobuf/unknown_field_set.h>
#include <gtest/gtest.h>

#include <set>

#include "base/json.h"
#include "json_changes.h"
#include "message_changes.h"

namespace muster::fuzz {
namespace {

TEST(JsonChanges, LeaveJsonAndWhatIsBeforeIt) {
  const std::string seed = R"(..{"a":[1,"x,\"]",{}],"b":{"c":true},"d":0.5})";
  const JsonChanges changes({seed}, {",\"key\":", "\"word\"", "bare"});
  Rng rng(1);
  std::set<std::string> made;
  for (int i = 0; i < 20000; ++i) {
    std::string input = seed;
    ASSERT_TRUE(changes.change(input, rng));
    made.insert(input);
  }
  for (const std::string& input : made) {
    EXPECT_TRUE(input.starts_with("..") && Json::accept(input.substr(2))) << input;
  }
  EXPECT_TRUE(made.contains(R"(..{"a":[1,"x,\"]",{}],"b":{},"d":0.5})"));
  EXPECT_TRUE(made.contains(R"(..{"a":[1,"x,\"]",{}],"b":"word","d":0.5})"));
  EXPECT_TRUE(made.contains(R"(..{"a":[1,"x,\"]",{}],"b":{"c":true},"d":0.5,"key":0.5})"));
}

TEST(MessageChanges, ReachInnerFieldsAndSetLengthsRight) {
  Rng rng(1);
  std::set<std::string> made;
  for (int i = 0; i < 2000; ++i) {
    std::string input = "\x01\x12\x04\x08\x07\x10\x09";  // A byte, then 2: {1: 7, 2: 9}.
    ASSERT_TRUE(change_message(input, rng));
    ASSERT_TRUE(input[0] == 1 &&
                google::protobuf::UnknownFieldSet().ParseFromString(input.substr(1)));
    made.insert(input);
  }
  EXPECT_TRUE(made.contains("\x01\x12\x02\x08\x07"));
  EXPECT_TRUE(made.contains("\x01\x12\x06\x08\x07\x10\x09\x10\x09"));
}

TEST(Changes, LeaveOtherInputsAlone) {
  Rng rng(1);
  for (const std::string other : {"", "[]", "wrong"}) {
    std::string input = other;
    EXPECT_FALSE(JsonChanges({}, {}).change(input, rng) || change_message(input, rng));
    EXPECT_EQ(input, other);
  }
}

}  // namespace
}  // namespace muster::fuzz
