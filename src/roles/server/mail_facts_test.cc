#include "roles/server/mail_facts.h"

#include <gtest/gtest.h>

#include "base/json.h"

namespace muster::roles::server {
namespace {

TEST(MailFacts, ARunThatIsDoneIsToldAsTheCommandLineTellsIt) {
  pb::JobRow row;
  row.set_job("ab12");
  row.set_run(1);
  row.set_researcher("Ada");
  row.add_submitters()->set_researcher("Ada");
  row.mutable_submitters(0)->set_name("baseline");
  row.set_state(pb::JOB_STATE_DONE);
  pb::TaskResult& task = *row.mutable_result()->add_tasks();
  task.set_task("tinyHellaswag");
  for (const auto& [name, value] : {std::pair{"acc", 0.12}, {"acc_norm_raw", 0.16}}) {
    pb::Metric& metric = *task.add_metrics();
    metric.set_name(name);
    metric.set_value(value);
  }
  const auto mail = mail_of_end(row);
  ASSERT_TRUE(mail);
  const Json data = *parse_json(mail->data, 1 << 16);
  EXPECT_EQ(data["table"][1], Json::array({"tinyHellaswag", "16.0%", "acc_norm (raw)", "0"}));
  EXPECT_EQ(data["run_name"], "baseline");
  EXPECT_EQ(data["scores"], Json::array({"acc_norm (raw) 16.0%"}))
      << "the first metric does not stand for this task";
}

TEST(MailFacts, NamesGroupsAndMarksUploads) {
  pb::JobRow row;
  row.set_researcher("Ada");
  row.set_state(pb::JOB_STATE_DONE);
  row.mutable_request()->add_groups("mmlu");
  for (const char* task : {"mmlu_anatomy", "mmlu_virology", "piqa"}) {
    row.mutable_request()->add_tasks(task);
  }
  const auto data = [&] {
    return *parse_json(mail_of_end(row).value_or(PostMail()).data, 1 << 16);
  };
  EXPECT_EQ(data()["tasks"], Json::array({"mmlu", "piqa"}));
  EXPECT_FALSE(data().contains("uploaded"));
  row.mutable_request()->set_manifest("digest");
  EXPECT_EQ(data()["uploaded"], true);
}

// Once an operator has said so it is not for the one answer of last week.
TEST(MailFacts, AQuarantineSaysWhoseWordItIs) {
  pb::MachineRow before;
  before.set_machine("m1");
  before.set_strikes(2);
  before.add_charges()->set_difference("-7, others -5");
  const auto told = [&](uint32_t strikes) {
    pb::MachineRow row = before;
    row.set_quarantined(true);
    row.set_strikes(strikes);
    return *parse_json(mail_of_change(row, &before, "", 1, 1)->data, 1 << 16);
  };
  EXPECT_EQ(told(2)["reason"], "an operator asked for it");
  EXPECT_EQ(told(2)["outvoted"], 0);
  EXPECT_EQ(told(3)["reason"], "it was outvoted, most recently on -7, others -5");
  EXPECT_EQ(told(3)["outvoted"], 3);
}

}  // namespace
}  // namespace muster::roles::server
