#include "io/hub/hub_response.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::io {
namespace {

using std::chrono::seconds;

TEST(HubResponse, ARateLimitStatesItsEnd) {
  const std::pair<HttpHead, int> cases[] = {
      {{429, {{"ratelimit", R"("api";r=0;t=255)"}, {"retry-after", "7"}}}, 255},
      {{429, {{"ratelimit", R"("resolvers"; r=0; t=0)"}}}, 1},
      {{429, {{"retry-after", "7"}}}, 7},
      {{429, {{"ratelimit", R"("api";r=41;t=255)"}, {"retry-after", "7"}}}, 7},
      {{429, {{"retry-after", "99999999"}}}, 3600},
      {{429, {{"retry-after", "Wed, 21 Oct 2026 07:28:00 GMT"}}}, 10},
      {{429, {}}, 10}};
  for (const auto& [head, wait] : cases) EXPECT_EQ(rate_limit_delay(head), seconds(wait));
}

TEST(HubResponse, OnlyTheQueryOfTheNextPageIsUsed) {
  const std::pair<const char*, const char*> cases[] = {
      {R"(<https://elsewhere.invalid/x?cursor=a%3D&limit=9>; rel="next")", "?cursor=a%3D&limit=9"},
      {R"(<http://a.invalid/?p=1>; rel="prev", <http://a.invalid/?p=3>; rel="next")", "?p=3"},
      {R"(<http://a.invalid/?p=1>; rel="prev")", ""},
      {R"(<http://a.invalid/?p=1 x>; rel="next")", ""},
      {R"(rel="next")", ""}};
  for (const auto& [link, query] : cases) {
    EXPECT_EQ(next_page_query({200, {{"link", link}}}), query) << link;
  }
}

TEST(HubResponse, RefusalsNameTheirCause) {
  struct Case {
    HttpHead head;
    RefusalContext context;
    Code code;
    const char* words;
  };
  const HttpHead unknown{401, {{"x-error-code", "RepoNotFound"}}};
  const Case cases[] = {
      {unknown, {}, Code::kPermission, "no such model; check the name"},
      {{404, unknown.headers}, {}, Code::kUnsupported, "no such model; check the name"},
      {{401, {{"x-error-message", "Invalid username or password."}}},
       {},
       Code::kPermission,
       "no such model"},
      {unknown, {.is_pinned = true}, Code::kPermission, "HF_TOKEN"},
      {{404, unknown.headers}, {.is_pinned = true}, Code::kPermission, "HF_TOKEN"},
      {unknown, {.token_rejection = "expired"}, Code::kPermission, "rejects the token (expired)"},
      {{401, {{"x-error-code", "GatedRepo"}}}, {}, Code::kPermission, "then set HF_TOKEN"},
      {{403, {{"x-error-code", "GatedRepo"}}}, {}, Code::kPermission, "token gives no access"},
      {{403, {{"x-error-code", "GatedRepo"}, {"x-error-message", "In review"}}},
       {},
       Code::kPermission,
       "granted (403, In review)"},
      {{403, {{"x-error-message", "disabled"}}}, {}, Code::kPermission, "(403, disabled)"},
      {{404, {{"x-error-code", "RevisionNotFound"}}}, {}, Code::kUnsupported, "no such revision"},
      {{502, {}}, {.token_rejection = ""}, Code::kTryLater, "502"}};
  for (const Case& one : cases) {
    const Error error = hub_refusal(one.head, "a/b", one.context);
    EXPECT_EQ(error.code, one.code) << error.message;
    EXPECT_THAT(error.message, testing::HasSubstr(one.words));
  }
}

}  // namespace
}  // namespace muster::io
