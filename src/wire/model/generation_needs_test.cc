#include "wire/model/generation_needs.h"

#include <gtest/gtest.h>

#include <set>

#include "wire/pages/item_requests.h"

namespace muster::wire {
namespace {

bool is_long(const std::string& kwargs, const eval::Generation& model = {},
             const char* task = "gsm8k") {
  pb::JobRequest request;
  request.add_tasks(task);
  request.set_gen_kwargs(kwargs);
  *request.mutable_directory_pin()->mutable_generation() = to_message(model);
  return needs_long_generation(request);
}

TEST(GenerationNeeds, ATextOfSeveralSegmentsIsLong) {
  EXPECT_FALSE(is_long(R"({"max_gen_toks":4096,"min_p":0.1})"));
  EXPECT_TRUE(is_long(R"({"max_new_tokens":4097})"));
  EXPECT_FALSE(is_long(R"({"max_new_tokens":4097})", {}, "arc_easy"));
}

TEST(GenerationNeeds, AModelsDefaultsCountWhereTheyApply) {
  EXPECT_TRUE(is_long("", {.max_tokens = 8192}));
  EXPECT_FALSE(is_long(R"({"max_gen_toks":9})", {.max_tokens = 8192}));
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
