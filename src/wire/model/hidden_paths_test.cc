#include "wire/model/hidden_paths.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/model/model_label.h"

namespace muster::wire {
namespace {

TEST(HiddenPaths, NoFieldOfAnotherUsersRowHasAPath) {
  pb::JobRow row;
  row.set_researcher("owner");
  row.set_reason("cannot read /secret/run/base/config.json or /secret/run/base-secret/lora");
  pb::ModelPin& model = *row.mutable_model();
  model.set_name("base");
  model.set_path("/secret/run/base");
  model.set_typed_name(model.path());
  model.mutable_options()->mutable_adapter()->set_name("lora");
  model.mutable_options()->mutable_adapter()->set_path("/secret/run/base-secret/lora");
  row.mutable_request()->set_typed_name(model.path());
  *row.mutable_request()->mutable_options() = model.options();
  *row.mutable_result()->mutable_model() = model;

  const pb::JobRow shown = row_for({.name = "other"}, row);
  EXPECT_THAT(shown.DebugString(), testing::Not(testing::HasSubstr("secret")));
  EXPECT_EQ(shown.reason(), "cannot read ./base/config.json or ./lora");
  EXPECT_EQ(model_label(shown.model()), ".../run/base (peft=./lora)");
  EXPECT_EQ(row_for({.name = "Owner"}, row).DebugString(), row.DebugString());
  EXPECT_EQ(row_for(JobViewer::all_seeing(), row).DebugString(), row.DebugString());
}

TEST(HiddenPaths, NoViewerGetsADirectorysTemplate) {
  pb::JobRow row;
  row.set_researcher("owner");
  row.mutable_request()->mutable_lm_eval()->set_template_files("secret");
  for (const JobViewer& viewer : {JobViewer{}, {.name = "owner"}, JobViewer::all_seeing()})
    EXPECT_EQ(row_for(viewer, row).request().lm_eval().template_files(), "");
  hide_paths(row);
  EXPECT_EQ(row.request().lm_eval().template_files(), "");
}

TEST(HiddenPaths, ATrainersSnapshotHasTheDigestOfItsCheckpoint) {
  const auto digest = [](const char* path) {
    pb::JobRow row;
    row.mutable_model()->set_path(path);
    return row_for({}, row).model().path_digest();
  };
  EXPECT_EQ(digest("/x/a/_muster/a/c-5"), digest("/x/a/c-5"));
  EXPECT_NE(digest("/x/a/_muster/b/c-5"), digest("/x/a/c-5"));
}

}  // namespace
}  // namespace muster::wire
