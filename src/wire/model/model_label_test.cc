#include "wire/model/model_label.h"

#include <gtest/gtest.h>

#include <utility>

namespace muster::wire {
namespace {

TEST(ModelLabel, ADirectoryShowsTwoComponentsAndNeverLooksLikeAHubName) {
  const std::pair<const char*, const char*> cases[] = {
      {"exp-a/checkpoint-500", "./exp-a/checkpoint-500"},
      {"./exp-a//checkpoint-500/", "./exp-a/checkpoint-500"},
      {"EleutherAI/pythia-14m", "./EleutherAI/pythia-14m"},
      {"mine", "./mine"},
      {"/home/ada/secret/exp-a/checkpoint-500", ".../exp-a/checkpoint-500"},
      {"runs/exp-a/checkpoint-500", ".../exp-a/checkpoint-500"},
      {"~/mine", ".../mine"},
      {"secret/../mine", ".../mine"},
      {".", "./pinned"},
      {"secret/..", "./pinned"},
      {"", "./pinned"},
  };
  for (const auto& [typed, label] : cases) {
    pb::ModelPin model;
    model.set_name("pinned");
    model.set_path("/somewhere/else/pinned");
    model.set_typed_name(typed);
    EXPECT_EQ(model_label(model), label) << typed;
  }
}

TEST(ModelLabel, AHubModelShowsItsPinnedNameAndItsRevision) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "lab/m"},
      {"main", "lab/m"},
      {"step1000", "lab/m@step1000"},
      {"0123456789abcdef0123456789abcdef01234567", "lab/m@01234567"},
  };
  for (const auto& [revision, label] : cases) {
    pb::ModelPin model;
    model.set_name("lab/m");
    model.set_typed_name("famous/model");
    model.set_revision(revision);
    EXPECT_EQ(model_label(model), label) << revision;
    EXPECT_EQ(public_model_name(model), "lab/m");
  }
}

TEST(ModelLabel, AGgufFileIsNamedAsItIsTyped) {
  pb::ModelPin model;
  model.set_name("lab/m-GGUF");
  model.mutable_options()->set_gguf_file("m-Q8_0.gguf");
  EXPECT_EQ(model_label(model), "lab/m-GGUF:m-Q8_0.gguf");
  model.set_path("/home/ada/q");
  model.set_typed_name("./q");
  EXPECT_EQ(model_label(model), "./q/m-Q8_0.gguf");
}

TEST(ModelLabel, OptionsThatSelectOtherWeightsAreShownWithoutTheirPaths) {
  pb::ModelPin model;
  model.set_name("lab/m");
  model.mutable_options()->set_subfolder("step-5");
  model.mutable_options()->mutable_adapter()->set_name("lora");
  model.mutable_options()->mutable_adapter()->set_path("/home/ada/lora");
  EXPECT_EQ(model_label(model), "lab/m (subfolder=step-5, peft=./lora)");
}

}  // namespace
}  // namespace muster::wire
