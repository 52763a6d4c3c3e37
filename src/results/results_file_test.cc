#include "results/results_file.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace muster::results
