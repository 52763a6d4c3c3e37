#include "results/results_file.h"

#include <gtest/gtest.h>

#include "wire/results/notes.h"

namespace muster::results {
namespace {

TEST(ResultsFile, RecordsTheGenerationSettingsOfEachTaskThatHasThem) {
  pb::JobRow row;
  row.mutable_result()->add_tasks()->set_task("choices");
  pb::TaskResult& task = *row.mutable_result()->add_tasks();
  task.set_task("texts");
  task.mutable_generation()->set_max_tokens(8);
  task.mutable_generation()->set_do_sample(true);
  task.mutable_generation()->set_top_k(1);
  EXPECT_EQ(results_json(row).at("muster").at("generation").dump(),
            R"({"texts":{"max_gen_toks":8,"do_sample":true,"top_k":1}})");
}

TEST(ResultsFile, HasTheWholeNoteAlthoughAMessageCutsItAfterAWord) {
  std::string sentence = "begin";
  while (sentence.size() < 300) sentence += " lengthy";
  pb::JobRow row;
  const pb::Note note = wire::make_note(pb::Note::OTHER, sentence);
  wire::set_notes({note, note}, *row.mutable_result());
  EXPECT_TRUE(row.result().note().ends_with(" lengthy \u2026"));
  EXPECT_EQ(results_json(row).at("muster").at("note"), sentence + "; " + sentence);
}

}  // namespace
}  // namespace muster::results
