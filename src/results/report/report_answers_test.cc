#include "results/report/report_answers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

namespace muster::results {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// One run of the task "t". Every tenth answer is wrong.
ReportSources sources_with(size_t count, const std::string& text) {
  pb::JobRow row;
  row.set_state(pb::JOB_STATE_DONE);
  pb::TaskResult& result = *row.mutable_result()->add_tasks();
  result.set_task("t");
  result.set_items(static_cast<int64_t>(count));
  const auto open = [=](size_t, const std::string&) -> Result<AnswerSource> {
    eval::TaskData task{.task = "t", .scoring = {.output = eval::Output::kGenerate}};
    for (size_t i = 0; i < count; ++i) {
      task.items.edit().push_back(
          {.doc_id = static_cast<int64_t>(i), .requests = {{"Why?", "", eval::Kind::kGenerate}}});
    }
    const auto read = [=](uint32_t item) -> Result<pb::ItemChunk> {
      pb::ItemChunk chunk;
      chunk.set_first(item);
      pb::ItemResult& answer = *chunk.add_results();
      answer.add_responses()->set_text(item == 0 ? "Short." : text);
      answer.mutable_grade()->set_miss(item % 10 == 9 ? pb::MISS_WRONG_ANSWER : pb::MISS_NONE);
      return chunk;
    };
    return AnswerSource{std::move(task), result, {"t", read}};
  };
  return {.runs = {{"m", row}}, .pair = nullptr, .answers = open};
}

TEST(ReportAnswers, LongTextsKeepTheirEndsWithinTheRoom) {
  std::string text;
  while (text.size() < 2000) text += "é</script>";
  const ReportAnswers answers = report_answers(sources_with(1000, text + "The end.")).value();
  const std::string json = script_json(answers.tasks);
  EXPECT_LE(json.size(), 1000 * kReportBytesPerAnswer);
  EXPECT_THAT(json, Not(HasSubstr("<")));
  EXPECT_EQ(Json::parse(json), answers.tasks);
  const auto shown = [&](size_t index) {
    const Json& answer = answers.tasks.at(0).at("questions").at(index).at("answers").at(0);
    return answer.at("text").at("marked").at("before").get<std::string>();
  };
  EXPECT_EQ(shown(0), "Short.");
  EXPECT_TRUE(shown(999).starts_with("…") && shown(999).ends_with("</script>The end."));
  EXPECT_THAT(answers.left_out, ElementsAre(HasSubstr("Texts are cut")));
}

TEST(ReportAnswers, ALargeRunKeepsItsWrongAnswersAndSaysWhatIsMissing) {
  const ReportAnswers answers = report_answers(sources_with(kMaxReportAnswers + 100, "a")).value();
  const Json& questions = answers.tasks.at(0).at("questions");
  EXPECT_EQ(questions.size(), kMaxReportAnswers);
  EXPECT_EQ(questions.back().at("id"), kMaxReportAnswers + 99);
  EXPECT_THAT(answers.left_out, ElementsAre(HasSubstr("100 of 4100 questions are left out")));
}

TEST(ReportAnswers, OnlyALastingErrorLeavesATaskOut) {
  ReportSources sources = sources_with(1, "");
  Code code = Code::kPermission;
  sources.answers = [&](size_t, const std::string&) { return fail(code, "private"); };
  EXPECT_THAT(report_answers(sources).value().left_out, ElementsAre(HasSubstr("t: private")));
  code = Code::kUnavailable;
  EXPECT_FALSE(report_answers(sources));
}

}  // namespace
}  // namespace muster::results
