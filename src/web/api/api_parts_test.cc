#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cctype>
#include <set>

#include "io/database/schema/person_keys.h"
#include "web/accounts/accounts.h"
#include "web/api/api.h"
#include "web/api/routes.h"
#include "web/downloads/downloads.h"
#include "web/pages/pages.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"
#include "web/request/problem.h"

namespace muster::web {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Request request_for(const std::string& target, const std::string& method = "GET") {
  return {.method = method, .target = *parse_target(target), .id = "1"};
}

// What is wrong, a pointer each.
std::vector<std::string> wrong(const Parameters& parameters) {
  std::vector<std::string> pointers;
  const auto checked = parameters.check();
  if (checked) return pointers;
  for (const FieldError& error : checked.error().errors) pointers.push_back(error.pointer);
  return pointers;
}

TEST(ParametersTest, ReadsWhatIsThere) {
  const Request request = request_for("/x?q=a+b&limit=20&mine=true&state=a,b&show=all");
  Parameters parameters(request, {"q", "limit", "mine", "state", "show", "else"});
  EXPECT_EQ(parameters.text("q", 10), "a b");
  EXPECT_EQ(page_size(parameters), 20);
  EXPECT_TRUE(parameters.flag("mine"));
  EXPECT_FALSE(parameters.flag("else"));
  EXPECT_THAT(parameters.list("state", 2), ElementsAre("a", "b"));
  EXPECT_EQ(parameters.word("show", {"full", "all"}), "all");
  EXPECT_EQ(parameters.number("else", 0, 9), std::nullopt);
  EXPECT_THAT(wrong(parameters), IsEmpty());
}

TEST(ParametersTest, CollectsWhatIsWrong) {
  const Request request =
      request_for("/x?q=&limit=201&mine=1&state=a,b,c&show=x&what=1&q=2&number=1e3&other=-1");
  Parameters parameters(request, {"q", "limit", "mine", "state", "show", "number", "other"});
  EXPECT_THAT(wrong(parameters), ElementsAre("?what", "?q"));
  EXPECT_EQ(parameters.text("q", 10), std::nullopt);
  EXPECT_EQ(page_size(parameters), kPage);
  EXPECT_FALSE(parameters.flag("mine"));
  EXPECT_THAT(parameters.list("state", 2), IsEmpty());
  EXPECT_EQ(parameters.word("show", {"full", "all"}), "full");
  EXPECT_EQ(parameters.number("number", 0, 9), std::nullopt);
  EXPECT_EQ(parameters.number("other", 0, 9), std::nullopt);
  EXPECT_THAT(wrong(parameters), ElementsAre("?what", "?q", "?q", "?limit", "?mine", "?state",
                                             "?show", "?number", "?other"));
}

TEST(CursorsTest, IsGoodForItsList) {
  const Cursors cursors("pool");
  const Json place = Json::array({17, "abc", 1});
  const std::string cursor = cursors.make("jobs\ndone", place);
  EXPECT_EQ(*cursors.read("jobs\ndone", cursor, place), place);
  EXPECT_EQ(*Cursors("pool").read("jobs\ndone", cursor, place), place);
  EXPECT_FALSE(cursors.read("jobs", cursor, place));
  EXPECT_FALSE(Cursors("another").read("jobs\ndone", cursor, place));
}

TEST(CursorsTest, RefusesWhatWasAltered) {
  const Cursors cursors("pool");
  const std::string cursor = cursors.make("jobs", Json::array({1}));
  for (size_t at = 0; at < cursor.size(); ++at) {
    std::string altered = cursor;
    altered[at] = altered[at] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(cursors.read("jobs", altered, Json::array({1}))) << at;
  }
  for (const std::string text : {"", "x", "%%%", "AAAA", "AAAAAAAAAAAAAAAAAAAAAAAA"}) {
    EXPECT_FALSE(cursors.read("jobs", text, Json::array({1}))) << text;
  }
}

TEST(CursorsTest, IsMadeAsItsListWantsIt) {
  const Cursors cursors("pool");
  const Json like = Json::array({0, ""});
  EXPECT_TRUE(cursors.read("jobs", cursors.make("jobs", Json::array({7, "x"})), like));
  for (const Json& place :
       {Json(7), Json::array({7}), Json::array({"x", 7}), Json::array({-7, "x"}),
        Json::array({7.5, "x"}), Json::array({7, nullptr})}) {
    EXPECT_FALSE(cursors.read("jobs", cursors.make("jobs", place), like)) << place;
  }
  EXPECT_FALSE(cursors.read("jobs", cursors.make("jobs", Json("7")), Json(0)));
  const auto reads = [&](uint64_t place) {
    return cursors.read("jobs", cursors.make("jobs", place), 0).has_value();
  };
  EXPECT_TRUE(reads(INT64_MAX));
  EXPECT_FALSE(reads(uint64_t{1} << 63)) << "as an int64_t it is less than 0";
}

TEST(CursorsTest, HasRoomForTheLongestName) {
  std::string name;
  while (name.size() + 3 <= io::kMostNameBytes) name += "\xEF\xB7\xBA";  // U+FDFA: 18 letters.
  ASSERT_TRUE(io::check_name(name));
  const std::string cursor = Cursors("users").make("users", io::key_of(name));
  EXPECT_LE(cursor.size(), kMostCursor);
  EXPECT_TRUE(Cursors("users").read("users", cursor, ""));
}

class RoutesTest : public testing::Test {
 protected:
  RoutesTest() {
    for (const char* path : {"/jobs/{job}", "/jobs/mine", "/jobs"}) {
      routes_.add("GET", path, [path](const Request&, const Captured& captured) -> Answer {
        const auto job = captured.find("job");
        return Reply{.type = std::string(path) + (job == captured.end() ? "" : " " + job->second)};
      });
    }
    routes_.add("POST", "/jobs",
                [](const Request&, const Captured&) -> Answer { return Reply{.status = 201}; });
  }
  Routes routes_;
};

TEST_F(RoutesTest, TheOneWithFewerNamesCounts) {
  EXPECT_EQ(routes_.answer(request_for("/api/jobs/7"), 1)->type, "/jobs/{job} 7");
  EXPECT_EQ(routes_.answer(request_for("/api/jobs/mine"), 1)->type, "/jobs/mine");
  EXPECT_EQ(routes_.answer(request_for("/api/jobs/", "HEAD"), 1)->type, "/jobs");
  EXPECT_EQ(routes_.answer(request_for("/api/jobs", "POST"), 1)->status, 201);
}

TEST_F(RoutesTest, SaysWhatElseThereIs) {
  EXPECT_EQ(routes_.answer(request_for("/api/else"), 1).error().kind, ProblemKind::kNotFound);
  EXPECT_EQ(routes_.answer(request_for("/api"), 1).error().kind, ProblemKind::kNotFound);
  EXPECT_EQ(routes_.answer(request_for("/api/jobs//"), 1).error().kind, ProblemKind::kNotFound);
  const auto wrong_way = routes_.answer(request_for("/api/jobs", "DELETE"), 1);
  EXPECT_EQ(wrong_way.error().kind, ProblemKind::kMethod);
  EXPECT_THAT(wrong_way.error().allowed, ElementsAre("GET", "HEAD", "POST"));
  EXPECT_THAT(routes_.list(),
              ElementsAre("GET /jobs", "GET /jobs/mine", "GET /jobs/{job}", "POST /jobs"));
}

TEST(ProblemTest, IsADocument) {
  Problem problem{.kind = ProblemKind::kUnavailable,
                  .detail = "the server\nis \x1b[31maway",
                  .errors = {{"?q", "no"}}};
  const Reply reply = to_reply(problem, "7f3a");
  EXPECT_EQ(reply.status, 503);
  EXPECT_EQ(reply.type, "application/problem+json");
  const Json json = *parse_json(*reply.body, 10'000);
  EXPECT_EQ(json["type"], "/docs/problems/unavailable");
  EXPECT_EQ(json["request"], "7f3a");
  EXPECT_EQ(json["errors"][0]["pointer"], "?q");
  EXPECT_THAT(json["detail"].get<std::string>(), Not(HasSubstr("\x1b")));
  EXPECT_THAT(reply.fields, testing::Contains(testing::Pair("Retry-After", "3")));
}

// A name that nobody knows is told in it, however long it is.
TEST(ProblemTest, IsNoLongerThanItIsDescribed) {
  const Request request = request_for("/x?" + std::string(3000, 'a'));
  const auto checked = Parameters(request, {}).check();
  ASSERT_FALSE(checked);
  const Json json = *parse_json(*to_reply(checked.error(), "1").body, 10'000);
  const Json schemas = (*parse_json(api_description(), 4 << 20))["components"]["schemas"];
  const auto most = [&](const char* schema, const char* field) -> size_t {
    return schemas[schema]["properties"][field]["maxLength"];
  };
  EXPECT_LE(json["detail"].get<std::string>().size(), most("Problem", "detail"));
  EXPECT_LE(json["errors"][0]["pointer"].get<std::string>().size(), most("FieldError", "pointer"));
}

TEST(ProblemTest, EachKindHasAStatusOfItsOwn) {
  for (const Json& kind : problem_kinds()["items"]) {
    const int status = kind["status"];
    EXPECT_EQ(to_reply({.kind = kind_of(status)}, "1").status, status);
  }
  EXPECT_EQ(kind_of(418), ProblemKind::kInternal);
}

// Both ways: what is there is described, and what is described is there, or is said not to be yet.
TEST(ApiDescription, IsOfTheRoutesThatThereAre) {
  io::Archive archive(io::DatabaseAddress::of_file(""));
  Boards boards;
  EventLog events("");
  KeptReplies kept;
  Accounts accounts({.database = io::DatabaseAddress::of_file("")});
  const Downloads downloads{Path()};
  const Routes routes = api_routes({archive, boards, events, kept, accounts, downloads, {}, {}});
  const auto description = parse_json(api_description(), 4 << 20);
  ASSERT_TRUE(description) << description.error().message;
  std::set<std::string> described, there;
  for (const auto& [path, operations] : (*description)["paths"].items()) {
    for (const auto& [method, operation] : operations.items()) {
      if (method == "parameters") continue;
      std::string upper = method;
      for (char& letter : upper) letter = static_cast<char>(std::toupper(letter));
      described.insert(upper + " " + path);
    }
  }
  for (const std::string& route : routes.list()) there.insert(route);
  for (const Json& route : (*description)["x-not-yet"]) {
    EXPECT_FALSE(there.contains(route)) << route << " is there";
    there.insert(route.get<std::string>());
  }
  EXPECT_EQ(described, there);
}

}  // namespace
}  // namespace muster::web
