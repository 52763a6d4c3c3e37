#include "wire/model/generation_needs.h"

#include <gtest/gtest.h>

#include <set>

#include "compat/releases.h"
#include "wire/model/capabilities.h"
#include "wire/pages/item_requests.h"

namespace muster::wire {
namespace {

bool suits_release_2(const std::string& kwargs, const eval::Generation& model = {},
                     const char* task = "gsm8k") {
  pb::JobRequest request;
  request.add_tasks(task);
  request.set_gen_kwargs(kwargs);
  *request.mutable_directory_pin()->mutable_generation() = to_message(model);
  return supports(compat::capabilities_of_release(2), needs_of(request));
}

TEST(GenerationNeeds, OnlyNewSettingsExcludeOlderNodes) {
  EXPECT_TRUE(suits_release_2(R"({"max_gen_toks":4096,"min_p":0,"suppress_tokens":[]})"));
  for (const char* kwargs :
       {R"({"max_new_tokens":4097})", R"({"min_p":0.1})", R"({"presence_penalty":1})",
        R"({"frequency_penalty":-1})", R"({"suppress_tokens":[1]})"}) {
    EXPECT_FALSE(suits_release_2(kwargs)) << kwargs;
    EXPECT_TRUE(suits_release_2(kwargs, {}, "arc_easy")) << kwargs;
  }
}

TEST(GenerationNeeds, AModelsDefaultsCountWhereTheyApply) {
  EXPECT_FALSE(suits_release_2("", {.max_tokens = 8192}));
  EXPECT_TRUE(suits_release_2(R"({"max_gen_toks":9})", {.max_tokens = 8192}));
  EXPECT_TRUE(suits_release_2("", {.min_p = 0.1}));
  EXPECT_FALSE(suits_release_2(R"({"do_sample":true})", {.min_p = 0.1}));
  EXPECT_TRUE(suits_release_2(R"({"do_sample":true,"min_p":0})", {.min_p = 0.1}));
}

TEST(GenerationNeeds, NewSettingsChangeTheDigestUnlessTheyAreNeutral) {
  const auto digest = [](const eval::Generation& settings) {
    return eval::request_digest({{"a", "", eval::Kind::kGenerate, settings}});
  };
  EXPECT_EQ(digest({.min_p = 0, .presence_penalty = 0, .frequency_penalty = 0}), digest({}));
  std::set<Digest> digests = {digest({})};
  const std::vector<eval::Generation> all = {{.min_p = 1},
                                             {.presence_penalty = 1},
                                             {.frequency_penalty = 1},
                                             {.think_end = "0"},
                                             {.think_end_id = 0}};
  for (const eval::Generation& settings : all) {
    EXPECT_TRUE(digests.insert(digest(settings)).second);
    EXPECT_EQ(from_message(to_message(settings)), settings);
  }
}

TEST(GenerationNeeds, TextsReachTheirLimitWithinTheContext) {
  pb::JobRequest request;
  request.set_manifest("an upload");
  request.mutable_directory_pin()->set_text_tokens(40'000);
  request.add_kinds(pb::REQUEST_KIND_ROLLING);
  EXPECT_EQ(text_tokens_of(request), 0u);
  request.add_kinds(pb::REQUEST_KIND_GENERATE);
  EXPECT_EQ(text_tokens_of(request), 2048u);
  request.mutable_directory_pin()->mutable_generation()->set_max_tokens(1000);
  EXPECT_EQ(text_tokens_of(request), 3048u);
  request.set_gen_kwargs(R"({"max_gen_toks": 39000})");
  EXPECT_EQ(text_tokens_of(request), 40'000u);
  request.mutable_directory_pin()->clear_text_tokens();
  EXPECT_EQ(text_tokens_of(request), 41'048u);
}

}  // namespace
}  // namespace muster::wire
