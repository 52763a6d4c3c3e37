#include <gtest/gtest.h>

#include "host/lm_eval/step_request.h"

namespace muster::host {
namespace {

TEST(PublishedRows, AChildWithADataDirLearnsTheSizesUnderLmEvalsNames) {
  const Json rows = step_request({.data_dir = "data"}, {}).value().at("published_rows");
  EXPECT_EQ(rows.at("openai/gsm8k/main, split test"), 1319);
  EXPECT_EQ(rows.at("Rowan/hellaswag, split validation"), 10042);
  EXPECT_EQ(rows.at("google/IFEval, split train"), 541);
}

}  // namespace
}  // namespace muster::host
