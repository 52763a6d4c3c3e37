#include "roles/server/job_request.h"

#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <limits>

#include "wire/model/capabilities.h"
#include "wire/model/placement.h"

namespace muster::roles::server {
namespace {

pb::JobRequest good_request() {
  pb::JobRequest request;
  request.set_model("ORG/NAME");
  request.add_tasks("tinyMMLU");
  request.set_limit(3);
  request.set_redundancy(2);
  return request;
}

pb::ModelPin good_pin() {
  pb::ModelPin pin;
  pin.set_name("ORG/NAME");
  pin.set_commit(std::string(40, 'a'));
  pin.set_dtype("float32");
  return pin;
}

pb::ModelPin good_directory() {
  pb::ModelPin pin = good_pin();
  pin.set_name("model");
  pin.set_path("/home/ada/model");
  pin.set_commit(std::string(64, 'a'));
  return pin;
}

TEST(JobRequest, WhatMusterRunSendsIsTaken) {
  EXPECT_TRUE(check_request(good_request()));
  EXPECT_TRUE(check_pin(good_pin()));
  pb::JobRequest request = good_request();
  *request.mutable_directory_pin() = good_directory();
  EXPECT_TRUE(check_request(request));
  EXPECT_TRUE(check_pin(good_directory()));
}

TEST(JobRequest, WhatNoCommandSendsIsRefused) {
  struct Case {
    const char* what;
    std::function<void(pb::JobRequest&)> alter;
  };
  constexpr double kNaN = std::numeric_limits<double>::quiet_NaN();
  const Case cases[] = {
      {"no task", [](auto& r) { r.clear_tasks(); }},
      {"a C1 control in the name", [](auto& r) { r.set_model("a\u009bz"); }},
      {"an unknown task", [](auto& r) { r.add_tasks("nonsense"); }},
      {"a task twice", [](auto& r) { r.add_tasks("tinyMMLU"); }},
      {"20,000 tasks",
       [](auto& r) {
         for (int i = 0; i < 20'000; ++i) r.add_tasks("tinyMMLU");
       }},
      {"limit 0", [](auto& r) { r.set_limit(0); }},
      {"limit -5", [](auto& r) { r.set_limit(-5); }},
      {"limit NaN", [](auto& r) { r.set_limit(kNaN); }},
      {"limit inf", [](auto& r) { r.set_limit(HUGE_VAL); }},
      {"limit 1e300", [](auto& r) { r.set_limit(1e300); }},
      {"shots -1", [](auto& r) { r.set_num_fewshot(-1); }},
      {"shots 1000000", [](auto& r) { r.set_num_fewshot(1'000'000); }},
      {"more shots than the task has",
       [](auto& r) {
         r.add_tasks("mmlu_anatomy");
         r.set_num_fewshot(6);
       }},
      {"an unknown group", [](auto& r) { r.add_groups("nonsense"); }},
      {"a group without its tasks", [](auto& r) { r.add_groups("tinyBenchmarks"); }},
      {"beams",
       [](auto& r) {
         r.add_tasks("gsm8k");
         r.set_gen_kwargs(R"({"num_beams":4})");
       }},
      {"redundancy 6", [](auto& r) { r.set_redundancy(6); }},
      {"a wait of years", [](auto& r) { r.set_quorum_wait_ms(UINT32_MAX); }},
      {"no model", [](auto& r) { r.clear_model(); }},
      {"a model with a newline", [](auto& r) { r.set_model("a\nb"); }},
      {"a long model", [](auto& r) { r.set_model(std::string(301, 'x')); }},
      {"a long user", [](auto& r) { r.set_username(std::string(65, 'x')); }},
      {"a commit of the Hub", [](auto& r) { *r.mutable_directory_pin() = good_pin(); }},
      {"a directory that is called as a model of the Hub is",
       [](auto& r) {
         *r.mutable_directory_pin() = good_directory();
         r.mutable_directory_pin()->set_path("/home/ada/ORG/NAME");
         r.mutable_directory_pin()->set_name("ORG/NAME");
       }},
      {"a detour around what an operator allows",
       [](auto& r) {
         *r.mutable_directory_pin() = good_directory();
         r.mutable_directory_pin()->set_path("/home/ada/../eve/model");
       }},
  };
  for (const Case& one : cases) {
    pb::JobRequest request = good_request();
    one.alter(request);
    EXPECT_FALSE(check_request(request)) << one.what;
  }
}

TEST(JobRequest, APinIsHexAndAnAbsolutePath) {
  pb::ModelPin directory = good_pin();
  directory.set_commit(std::string(64, '0'));
  EXPECT_TRUE(check_pin(directory));
  for (const std::string& commit : {std::string(), std::string(39, 'a'), std::string(41, 'a'),
                                    std::string(40, 'G'), std::string("../../../token")}) {
    pb::ModelPin pin = good_pin();
    pin.set_commit(commit);
    EXPECT_FALSE(check_pin(pin)) << commit;
  }
  pb::ModelPin pin = good_pin();
  pin.set_path("relative");
  EXPECT_FALSE(check_pin(pin));
  pin = good_pin();
  pin.set_dtype("int4");
  EXPECT_FALSE(check_pin(pin));
  pin = good_pin();
  pin.set_parameters(2'000'000'000);
  pin.set_dtype("bfloat16");
  EXPECT_TRUE(check_pin(pin));
  for (const char* subfolder : {"/etc", "..", "a/../../b"}) {
    pin.mutable_options()->set_subfolder(subfolder);
    EXPECT_FALSE(check_pin(pin)) << subfolder;
  }
  pin = good_pin();
  pin.mutable_options()->mutable_adapter()->set_name("ORG/LORA");
  EXPECT_FALSE(check_pin(pin)) << "the adapter is not pinned";
}

TEST(JobRequest, WhatIsFoundIsOfTheNameThatWasAskedForAndACommit) {
  pb::Pinned found;
  *found.mutable_model() = good_pin();
  EXPECT_TRUE(check_found("ORG/NAME", found));
  EXPECT_TRUE(check_found("ORG/NAME@main", found));
  EXPECT_FALSE(check_found("ORG/OTHER", found));
  EXPECT_FALSE(check_found("/home/ada/model", found));
  found.mutable_model()->set_commit(std::string(64, 'a'));
  EXPECT_FALSE(check_found("ORG/NAME", found)) << "that is a directory's";
  found.mutable_failure()->set_message("no such model");
  EXPECT_EQ(check_found("ORG/NAME", found).error().message, "no such model");
}

TEST(JobRequest, AnUploadNamesItsTasksFreely) {
  pb::JobRequest upload = good_request();
  upload.set_manifest(std::string(32, 'm'));
  upload.add_kinds(pb::REQUEST_KIND_LOGLIKELIHOOD);
  upload.add_tasks("my questions <1>");
  EXPECT_TRUE(check_request(upload));
  const std::function<void(pb::JobRequest&)> faults[] = {
      [](auto& r) { r.set_manifest("short"); },
      [](auto& r) { r.add_tasks(""); },
      [](auto& r) { r.add_tasks("a\nb"); },
      [](auto& r) { r.add_tasks(std::string(129, 'x')); },
      [](auto& r) { r.add_tasks("tinyMMLU"); },
      [](auto& r) { r.clear_kinds(); },
      [](auto& r) { r.add_kinds(static_cast<pb::RequestKind>(3)); },
      [](auto& r) { r.add_groups("mmlu"); }};
  for (const auto& fault : faults) {
    pb::JobRequest request = upload;
    fault(request);
    EXPECT_FALSE(check_request(request)) << request.ShortDebugString();
  }
}

TEST(JobRequest, TasksDecideTheLookUpAndTheEngine) {
  pb::JobRequest request = good_request();
  *request.mutable_directory_pin() = good_directory();
  request.mutable_directory_pin()->set_generation_obstacle("it sets num_beams");
  EXPECT_FALSE(needs_look_up(request));
  request.add_tasks("piqa");
  EXPECT_TRUE(needs_look_up(request));
  request.add_tasks("wikitext");
  EXPECT_FALSE(wire::generates(pin_for_tasks(request)));
  EXPECT_TRUE(check_generation(request, request.directory_pin()));
  request.add_tasks("gsm8k");
  EXPECT_FALSE(check_generation(request, request.directory_pin()));

  // The names of an upload's tasks mean nothing.
  request.set_manifest(std::string(32, 'm'));
  EXPECT_FALSE(needs_look_up(request));
  EXPECT_FALSE(wire::generates(pin_for_tasks(request)));
  request.add_kinds(pb::REQUEST_KIND_GENERATE);
  EXPECT_TRUE(wire::generates(pin_for_tasks(request)));
}

TEST(JobRequest, APinDropsTheRetiredFeaturesThatAClientOfRelease9Sends) {
  pb::JobRequest request;
  for (const int feature : {120, 15, 910}) request.mutable_features()->Add(feature);
  request.mutable_directory_pin()->mutable_features()->Add(8);
  const pb::ModelPin pin = pin_for_tasks(request);
  ASSERT_EQ(pin.features_size(), 1);
  EXPECT_EQ(pin.features(0), pb::FEATURE_TOKEN_LISTS);
}

TEST(JobRequest, OnlyAPlainGgufFileMayBePacked) {
  pb::ModelPin pin = good_pin();
  pin.set_dtype("packed");
  EXPECT_FALSE(check_pin(pin));
  pin.mutable_options()->set_gguf_file("m.Q4_0.gguf");
  pin.mutable_options()->set_max_length(64);
  EXPECT_TRUE(check_pin(pin));
  pin.mutable_options()->mutable_tokenizer()->set_name("ORG/NAME");
  EXPECT_EQ(check_pin(pin).error().message,
            "dtype=packed does not support tokenizer=; remove one of them");
}

TEST(JobRequest, ASplitGgufFileCannotBeExpanded) {
  pb::ModelPin pin = good_pin();
  pin.mutable_options()->set_gguf_file("m-00001-of-00002.gguf");
  EXPECT_FALSE(check_pin(pin));
  pin.set_dtype("packed");
  EXPECT_TRUE(check_pin(pin));
}

TEST(JobRequest, TheLookUpMayReplaceAQuantizationButNoFileName) {
  pb::JobRequest request = good_request();
  request.mutable_options()->set_gguf_file(":Q4_0");
  pb::ModelPin pin = good_pin();
  EXPECT_FALSE(check_options_kept(request, pin));
  pin.mutable_options()->set_gguf_file("m.Q4_0.gguf");
  EXPECT_TRUE(check_options_kept(request, pin));
  request.mutable_options()->set_gguf_file("other.gguf");
  EXPECT_FALSE(check_options_kept(request, pin));
}

}  // namespace
}  // namespace muster::roles::server
