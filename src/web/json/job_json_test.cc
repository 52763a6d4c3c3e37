#include "web/json/job_json.h"

#include <gtest/gtest.h>

namespace muster::web {
namespace {

TEST(JobJsonTest, TheCommandNamesADirectoryByItsWholePath) {
  pb::JobRow row;
  row.mutable_request()->set_model("./m");
  row.mutable_request()->add_tasks("tinyMMLU");
  row.mutable_model()->set_path("/models/m");
  EXPECT_EQ(command_of(row), "muster run --llm_name /models/m --tasks tinyMMLU");
}

pb::JobRow run_with_adapter() {
  pb::JobRow row;
  row.mutable_request()->set_model("gpt2@step1000");
  row.mutable_request()->add_tasks("tinyMMLU");
  pb::ModelPin& pin = *row.mutable_model();
  pin.set_name("gpt2");
  pin.set_revision("step1000");
  pin.set_dtype("bfloat16");
  pin.mutable_options()->set_max_length(512);
  pb::ModelPart& adapter = *pin.mutable_options()->mutable_adapter();
  adapter.set_name("lora");
  adapter.set_path("/home/ada/lora");
  adapter.set_commit("0123456789abcdef");
  return row;
}

TEST(JobJsonTest, CommandRepeatsDtypeAndOptions) {
  EXPECT_EQ(command_of(run_with_adapter()),
            "muster run --model hf --model_args pretrained=gpt2,revision=step1000,dtype=bfloat16,"
            "peft=/home/ada/lora,max_length=512 --tasks tinyMMLU");
}

TEST(JobJsonTest, ModelHasRevisionAndOptionsButNoPaths) {
  const Json model = model_json(run_with_adapter().model());
  EXPECT_EQ(model.at("revision"), "step1000");
  EXPECT_EQ(model.at("options"), "peft=lora@0123456789ab,max_length=512");
  const Json plain = model_json(pb::ModelPin());
  EXPECT_FALSE(plain.contains("revision"));
  EXPECT_FALSE(plain.contains("options"));
}

TEST(JobJsonTest, TaskHasToleranceOnlyIfMeasured) {
  JobNow job;
  job.row = run_with_adapter();
  pb::TaskResult& result = *job.row.mutable_result()->add_tasks();
  result.set_task("tinyMMLU");
  const auto task = [&] {
    const TaskItems items{.outline = outline_of(job.row, "tinyMMLU")};
    return Json(job_detail_json(job, {items}, {}, 0, "")["task_details"][0]);
  };
  EXPECT_FALSE(task().contains("tolerance"));
  result.set_tolerance(0.25);
  EXPECT_EQ(task().at("tolerance"), 0.25);
}

TEST(JobJsonTest, OnlyTheDetailHasTheTimeline) {
  JobNow job;
  EXPECT_FALSE(job_detail_json(job, {}, {}, 0, "").contains("timeline"));
  pb::Timeline& timeline = *job.row.mutable_result()->mutable_timeline();
  timeline.set_slot_ms(250);
  timeline.set_machines(70);
  timeline.set_limit("Loading.");
  pb::MachineWork& work = *timeline.add_rows();
  work.set_machine("m");
  work.set_answers(9);
  work.set_failures(1);
  work.set_busy(std::string{'\0', '\x32', '\xff'});
  EXPECT_EQ(job_detail_json(job, {}, {}, 0, "").at("timeline"), Json::parse(R"({
      "slot_ms": 250, "machines": 70, "limit": "Loading.",
      "rows": [{"machine": "m", "answers": 9, "failures": 1, "busy": [0, 50, 100]}]})"));
  EXPECT_FALSE(job_json(job).contains("timeline"));
}

TEST(JobJsonTest, CommandRepeatsSharingAndTheQuorumWait) {
  pb::JobRow row = run_with_adapter();
  row.mutable_request()->set_quorum_wait_ms(1500);
  pb::ModelPin& model = *row.mutable_model();
  model.set_path("/hub/org/gated");
  model.mutable_options()->mutable_adapter()->set_path("/runs/lr=1,r=8");
  model.mutable_shared()->add_owners("lab");
  model.mutable_shared()->add_owners("other lab");
  EXPECT_EQ(command_of(row),
            "muster run --model hf --model_args 'pretrained=org/gated,revision=step1000,"
            "dtype=bfloat16,peft=\"/runs/lr=1,r=8\",max_length=512' --tasks tinyMMLU "
            "--share_weights --share_with 'lab,other lab' --quorum_wait 1.5");
}

}  // namespace
}  // namespace muster::web
