#include "wire/pages/run_items.h"

#include <gtest/gtest.h>

namespace muster::wire {
namespace {

Result<std::string> no_page(const std::string&) { return fail(Code::kNotFound, "dropped"); }

std::string mmlu_digest(size_t count) {
  return std::string(rebuild_task("tinyMMLU").value()->digest_of_first(count).view());
}

TEST(RunItems, ARunWithoutPagesIsRebuiltOnlyIfItsDigestMatches) {
  EXPECT_EQ(read_run_items({}, "tinyMMLU", 3, mmlu_digest(3), no_page).value().items.size(), 3u);
  EXPECT_FALSE(read_run_items({}, "tinyMMLU", 3, mmlu_digest(4), no_page));
  EXPECT_FALSE(read_run_items({}, "tinyMMLU", 3, "", no_page));
  EXPECT_FALSE(read_run_items({}, "tinyMMLU", 101, mmlu_digest(100), no_page));
  EXPECT_FALSE(read_run_items({}, "piqa", 3, mmlu_digest(3), no_page));
}

TEST(RunItems, PagesComeFirstAndAnUploadIsNeverRebuilt) {
  eval::TaskData task = read_run_items({}, "tinyMMLU", 3, mmlu_digest(3), no_page).value();
  task.note = "stored";
  const PackedJob job = pack_pages({task}).value();
  const auto read = [&](const std::string& digest) -> Result<std::string> {
    return std::string((digest == job.manifest ? job.pages.back() : job.pages.front()).packed);
  };
  pb::JobRow run;
  run.set_manifest(job.manifest);
  EXPECT_EQ(read_run_items(run, "tinyMMLU", 3, mmlu_digest(3), read).value().note, "stored");
  EXPECT_EQ(read_run_items(run, "tinyMMLU", 4, "", read).error().code, Code::kDataLoss);
  EXPECT_TRUE(read_run_items(run, "tinyMMLU", 3, mmlu_digest(3), no_page));
  run.mutable_request()->set_manifest(job.manifest);
  EXPECT_EQ(read_run_items(run, "tinyMMLU", 3, mmlu_digest(3), no_page).error().message, "dropped");
}

}  // namespace
}  // namespace muster::wire
