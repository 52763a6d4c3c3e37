#include "host/grading/grader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::host {
namespace {

using eval::answers::Problem;
using eval::answers::Scorer;
using testing::HasSubstr;

class Grader : public testing::Test {
 protected:
  Path write(const char* name, const std::string& text) {
    Path path = folder_.file(name);
    EXPECT_TRUE(write_file_atomically(path, text));
    std::filesystem::permissions(path, std::filesystem::perms::owner_all);
    return path;
  }

  Result<Readings> grade(const std::string& source) {
    const Sample samples[] = {{&one_, "a 7"}, {&several_, "b \xff"}};
    return grade_with_function(write("grade.py", source).string() + ":check", samples,
                               [](size_t index) { return "row " + std::to_string(index + 1); });
  }

  const TaskProcess folder_ = TaskProcess::prepare().value();
  const Problem one_{"Which?", {"x", "y"}, {"7"}}, several_{"", {}, {"8", "9"}};
};

TEST_F(Grader, PassesTheProblemToAFunctionThatPrintsAndImports) {
  write("sibling.py", "HALF = 0.5\n");
  const auto readings = grade(R"(
from sibling import HALF
def check(response, target, choices, question=None):
    print('{"score": 1}')
    if isinstance(target, list):
        return HALF
    return {"correct": True, "answer": int(target), "reason": question + choices[1]}
)");
  ASSERT_TRUE(readings) << readings.error().message;
  ASSERT_EQ(readings->size(), 2U);
  EXPECT_EQ((*readings)[0].score, 1);
  EXPECT_EQ((*readings)[0].answer, "7");
  EXPECT_EQ((*readings)[0].begin, 2U);
  EXPECT_EQ((*readings)[0].reason, "Which?y");
  EXPECT_EQ((*readings)[1].score, 0.5);
}

TEST_F(Grader, NamesTheRowOnWhichAFunctionFails) {
  const std::pair<std::string, std::string> cases[] = {
      {"None", "it returned None"},
      {"float('nan')", "it returned nan"},
      {"'yes'", "it returned 'yes'"},
      {"{'correct': 2}", "it returned {'correct': 2}"},
      {"1 / 0", "ZeroDivisionError: division by zero (grade.py, line 3)"},
      {"sys.exit(0)", "SystemExit"},
      {"os._exit(0)", "Python exited with code 0"}};
  for (const auto& [result, message] : cases) {
    const auto readings = grade("import os, sys\ndef check(r, t):\n  return t == '7' or " + result);
    ASSERT_FALSE(readings) << result;
    EXPECT_EQ(readings.error().code, Code::kFailed);
    EXPECT_THAT(readings.error().message, HasSubstr("failed on row 2: " + message));
  }
}

TEST_F(Grader, SaysWhyAFunctionCannotBeLoaded) {
  const std::string file = write("good.py", "def check(r, t): 1 / 0\ndef short(r): pass").string();
  EXPECT_TRUE(check_function(file + ":check"));
  const std::pair<std::string, std::string> cases[] = {
      {file, "FILE.py:NAME"},
      {file + "x:check", "there is no file"},
      {file + ":other", "no function other"},
      {file + ":short", "must take (response, target)"},
      {write("bad.py", "def check(:").string() + ":check", "SyntaxError"}};
  for (const auto& [function, message] : cases) {
    const Status status = check_function(function);
    ASSERT_FALSE(status) << function;
    EXPECT_EQ(status.error().code, Code::kInvalidArgument);
    EXPECT_THAT(status.error().message, HasSubstr(message));
  }
}

TEST_F(Grader, MathNamesWhatToInstall) {
  EXPECT_TRUE(check_has_scorer(Scorer::kNumber, {}));
  const Status status = check_has_scorer(Scorer::kMath, {});
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, Code::kUnsupported);
  EXPECT_THAT(status.error().message, HasSubstr("./dev install"));
}

TEST_F(Grader, RefusesThePythonPackageOfAnotherRelease) {
  for (const std::string reply : {"{}", R"({"release": 9})", R"({"release": 11})"}) {
    const Path child = write("child", "#!/bin/sh\necho '" + reply + "' > \"$2/reply.json\"\n");
    const Status status = check_has_scorer(Scorer::kMath, {.program = child});
    ASSERT_FALSE(status) << reply;
    EXPECT_EQ(status.error().code, Code::kUnsupported);
    EXPECT_THAT(status.error().message, HasSubstr("Python package"));
  }
}

TEST_F(Grader, MathAsksOnceForEachFormulaThatNeedsAlgebra) {
  const Path child = write("child", R"(#!/bin/sh
cp "$2/formulas.jsonl" "$0.asked"
echo '{"release": 10, "verdicts": [{"is_equal": true, "vote": "14/2"}]}' > "$2/reply.json"
)");
  const Sample samples[] = {{&one_, R"(\boxed{\sqrt{49}})"},
                            {&one_, R"(\boxed{8})"},
                            {&one_, R"(The answer is $\sqrt{49}$.)"},
                            {&one_, R"(\boxed{7.0})"}};
  const auto readings = grade_with_scorer(Scorer::kMath, samples, {.program = child});
  ASSERT_TRUE(readings) << readings.error().message;
  EXPECT_EQ(read_file(folder_.file("child.asked"), 1000).value(),
            R"({"answer":"\\sqrt{49}","targets":["7"]})"
            "\n");
  for (size_t i = 0; i < readings->size(); ++i) {
    EXPECT_EQ((*readings)[i].score, i == 1 ? 0 : 1) << i;
    EXPECT_EQ((*readings)[i].vote, i == 1 ? "8" : "7") << i;
  }
}

}  // namespace
}  // namespace muster::host
