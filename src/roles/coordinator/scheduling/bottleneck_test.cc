#include "roles/coordinator/scheduling/bottleneck.h"

#include <gmock/gmock.h>

#include "roles/coordinator/state/situation_stage.h"

namespace muster::roles::coordinator {
namespace {

using testing::HasSubstr;

class BottleneckTest : public SituationStage {
 protected:
  std::string found(const std::vector<std::string>& released = {}) {
    return find_bottleneck(situation(), 2, released, now).text;
  }
  void work(const std::vector<std::string>& names) {
    ready(names);
    for (const std::string& name : names) {
      measure(name, 100);
      hold(name, {0});
    }
    owners.set_many(true);
    look_at_owners();
    set_distinct_owners();
  }
};

TEST_F(BottleneckTest, NamesAnOwnerWhoseMachinesTheOthersCannotKeepUpWith) {
  work({"a1", "a2", "b1", "c1"});
  EXPECT_THAT(found(), HasSubstr("the machines' speed"));
  work({"a3", "a4"});
  EXPECT_THAT(found(), HasSubstr("the machines of a wait for other owners"));
  machines.leave("a3");
  machines.leave("a4");
  EXPECT_THAT(found({"a3", "a4"}), HasSubstr("muster token trust"));
  EXPECT_THAT(found(), HasSubstr("the machines' speed")) << "they have left the pool";
}

TEST_F(BottleneckTest, AdvisesFewerVotesOnlyIfNoOtherJobHasTheMachines) {
  EXPECT_THAT(found(), HasSubstr("--redundancy 1"));
  hear(2);
  EXPECT_EQ(found(), "limited by waiting for machines that other jobs are using");
}

TEST_F(BottleneckTest, NamesAStarvedMachineWhileItReportsThat) {
  work({"a1"});
  machines.on_preparing(now, "a1", "busy", Cause::kYielding);
  EXPECT_THAT(found(), HasSubstr("--priority normal"));
  now += seconds(5);
  EXPECT_THAT(found(), HasSubstr("the machines' speed"));
}

TEST_F(BottleneckTest, SecondVotesComeBeforeALendersOtherPrograms) {
  work({"a1"});
  machines.on_preparing(now, "a1", "busy", Cause::kYielding);
  const Bottleneck bottleneck = find_bottleneck(situation(), 2, {}, now, true);
  EXPECT_THAT(bottleneck.text, HasSubstr("--redundancy trusted"));
  EXPECT_TRUE(bottleneck.needs_attention);
}

TEST_F(BottleneckTest, NamesLoadingAndAMissingVoter) {
  EXPECT_THAT(found(), HasSubstr("a machine that can vote"));
  arrive({"a1"});
  EXPECT_THAT(found(), HasSubstr("loading the model"));
}

class TextBottleneckTest : public SituationStage {
 protected:
  TextBottleneckTest() : SituationStage({.redundancy = 1, .max_tokens = 256}) {}

  void lease(uint32_t index) {
    Lease text{.machine = "a1", .granted = now};
    text.add(items[index]);
    (void)leases.add(std::move(text));
  }
  std::string found_with_batch(uint32_t texts) {
    pb::TextCapacity capacity;
    capacity.set_texts(texts);
    machines.speeds.note_capacity("a1", capacity);
    return find_bottleneck(situation(), 1, {}, now).text;
  }
};

TEST_F(TextBottleneckTest, AdvisesMoreMachinesOnlyWhileATextWaits) {
  ready({"a1"});
  for (const uint32_t index : {0U, 1U, 2U}) lease(index);
  EXPECT_THAT(found_with_batch(64), HasSubstr("add machines"));
  lease(3);
  EXPECT_THAT(found_with_batch(3), HasSubstr("add machines"));
  EXPECT_THAT(found_with_batch(64), HasSubstr("its longest texts"));
}

TEST_F(BottleneckTest, WarnsOnlyOfALastingOneAndRemembersTheLongest) {
  Bottlenecks all(now);
  all.note(now + seconds(2), {"owners", true});
  EXPECT_EQ(all.warning(), "");
  all.note(now + seconds(5), {"owners", true});
  EXPECT_EQ(all.warning(), "owners");
  all.note(now + seconds(9), {"speed"});
  EXPECT_EQ(all.warning(), "");
  EXPECT_EQ(all.longest(), "owners");
}

}  // namespace
}  // namespace muster::roles::coordinator
