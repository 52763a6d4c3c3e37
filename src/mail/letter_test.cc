#include "mail/letter.h"

#include <gtest/gtest.h>

#include "mail/kind.h"
#include "mail/letters.h"
#include "mail/unsubscribe_token.h"

namespace muster::mail {
namespace {

const Site kSite{"https://pool.example.org", "pool.example.org"};

TEST(Letter, HasTheSameWordsAsTextAndAsHtml) {
  const Letter letter{"Subject",
                      {"First.", Table{{"Task", "Value"}, {"tiny", "0.1"}, {"x", "10.25"}},
                       Link{"The run", "/jobs/a?b=1&c=2"}},
                      {"Why."}};
  EXPECT_EQ(as_text(letter, kSite),
            "First.\n"
            "\n"
            "Task  Value\n"
            "tiny    0.1\n"
            "x     10.25\n"
            "\n"
            "The run:\n"
            "https://pool.example.org/jobs/a?b=1&c=2\n"
            "\n"
            "-- \n"
            "Why.\n");
  const std::string html = as_html(letter, kSite);
  EXPECT_NE(html.find("<p>First.</p>"), std::string::npos);
  EXPECT_NE(html.find("href=\"https://pool.example.org/jobs/a?b=1&amp;c=2\""), std::string::npos);
}

TEST(Letter, ShowsWordsOfOthersAsText) {
  const Letter letter{"<b>", {"<script>alert('1')</script> & \"more\""}, {}};
  const std::string html = as_html(letter, kSite);
  EXPECT_EQ(html.find("<script"), std::string::npos);
  EXPECT_EQ(html.find("<b>"), std::string::npos);
  EXPECT_NE(html.find("&lt;script&gt;alert(&#39;1&#39;)&lt;/script&gt; &amp; &quot;more&quot;"),
            std::string::npos);
}

TEST(Letter, LeavesLinksOutWhereThereAreNoPages) {
  EXPECT_EQ(as_text({"S", {"Text.", Link{"Go", "/x"}}, {}}, {"", "lab"}), "Text.\n");
}

TEST(Letters, ARunThatIsDoneSaysItsValuesAtOnce) {
  const Json fact{
      {"job", "2cb53590459b3de8"},
      {"run", 2},
      {"model", "org/model-7"},
      {"tasks", {"tinyHellaswag"}},
      {"table", *parse_json(R"json([["Tasks", "n-shot", "Metric", "", "Value", "Stderr"],
                                            ["tinyHellaswag", "0", "acc", "↑", "0.1200", "N/A"],
                                            ["", "0", "acc_norm (raw)", "↑", "0.1600", "N/A"],
                                            ["one that is too short"]])json",
                            1 << 16)},
      {"classes", {"class A: exact"}},
      {"scores", {"acc_norm (raw) 0.1600"}}};
  const Letter letter = compose("job_done", {fact}, kSite, "u1.job_done.mac");
  EXPECT_EQ(letter.subject, "Done: org/model-7 on tinyHellaswag, acc_norm (raw) 0.1600");
  const std::string text = as_text(letter, kSite);
  EXPECT_TRUE(text.starts_with("org/model-7 on tinyHellaswag is done.\n")) << text;
  EXPECT_NE(text.find("\n"
                      "Tasks          n-shot  Metric              Value  Stderr\n"
                      "tinyHellaswag       0  acc             ↑  0.1200     N/A\n"
                      "                    0  acc_norm (raw)  ↑  0.1600     N/A\n"
                      "\n"
                      "class A: exact\n"),
            std::string::npos)
      << text;
  EXPECT_NE(text.find("https://pool.example.org/jobs/2cb53590459b3de8/2\n"), std::string::npos);
  EXPECT_NE(text.find("/unsubscribe#token=u1.job_done.mac\n"), std::string::npos);
}

TEST(Letters, UploadedTaskNamesAreMarkedAndStayText) {
  const Json fact{
      {"model", "m"}, {"uploaded", true}, {"tasks", {"<b>", "x\r\nBcc: y", "c", "d", "e", "f"}}};
  const Letter letter = compose("job_done", {fact}, kSite, "");
  EXPECT_TRUE(letter.subject.starts_with("Done: m on the uploaded tasks <b>, x")) << letter.subject;
  EXPECT_TRUE(letter.subject.ends_with(", c, d and 2 more")) << letter.subject;
  EXPECT_EQ(letter.subject.find_first_of("\r\n"), std::string::npos);
  EXPECT_EQ(as_html(letter, kSite).find("<b>"), std::string::npos);
}

TEST(Letters, SeveralFactsAreOneLetter) {
  const Json one{{"machine", "4be09a1700000000"}, {"since_ms", 1'795'600'000'000}},
      other{{"machine", "91aa02fe00000000"}, {"since_ms", 1'795'600'060'000}};
  const Letter letter = compose("machine_silent", {one, other}, kSite, "");
  EXPECT_EQ(letter.subject, "2 machines are offline at pool.example.org");
  const std::string text = as_text(letter, kSite);
  EXPECT_NE(text.find("Machine 4be09a17 has been offline since 2026-11-25 "), std::string::npos)
      << text;
  EXPECT_NE(text.find("Machine 91aa02fe"), std::string::npos);
  const Json named{
      {"machine", "4be09a1700000000"}, {"label", "desk"}, {"since_ms", 1'795'600'000'000}};
  EXPECT_EQ(compose("machine_silent", {named}, kSite, "").subject,
            "desk (4be09a17) has been offline since 2026-11-25 09:46 UTC");
  EXPECT_EQ(text.find("unsubscribe"), std::string::npos);
}

TEST(Letters, TimesAreThoseOfTheReadersClock) {
  Json fact{{"machine", "4be09a1700000000"}, {"since_ms", 1'795'600'000'000}};
  const auto subject = [&](int64_t minutes_ahead) {
    fact["minutes_ahead"] = minutes_ahead;
    return compose("machine_silent", {fact}, kSite, "").subject;
  };
  EXPECT_EQ(subject(60), "Machine 4be09a17 has been offline since 2026-11-25 10:46 UTC+1");
  EXPECT_EQ(subject(-210), "Machine 4be09a17 has been offline since 2026-11-25 06:16 UTC-3:30");
}

TEST(Letters, AQuarantineSaysOnHowManyItemsTheMachineWasOutvoted) {
  Json fact{{"machine", "4be09a1700000000"},
            {"what", "quarantined"},
            {"reason", "it was outvoted, most recently on -7, others -5"},
            {"outvoted", 3}};
  const Letter letter = compose("machine_quarantined", {fact}, kSite, "");
  EXPECT_EQ(letter.subject, "Machine 4be09a17 was outvoted on 3 items");
  EXPECT_TRUE(as_text(letter, kSite)
                  .starts_with("Machine 4be09a17 was quarantined: it was outvoted, most"));
  fact["outvoted"] = 0;
  EXPECT_EQ(compose("machine_quarantined", {fact}, kSite, "").subject,
            "Machine 4be09a17 was quarantined");
}

TEST(Letters, AWeekHasItsMachinesInATable) {
  const Json machine{
      {"machine", "4be09a1700000000"}, {"label", "desk"}, {"items", 41'200}, {"agreed", 41'197}};
  const Json fact{{"items", 41'200}, {"agreed", 41'197}, {"count", 1}, {"machines", {machine}}};
  const Letter letter = compose("weekly", {fact}, kSite, "t");
  EXPECT_EQ(letter.subject, "41,200 items from your machines last week");
  const std::string text = as_text(letter, kSite);
  EXPECT_TRUE(text.starts_with("Your machine answered 41,200 items for pool.example.org last week"))
      << text;
  EXPECT_NE(text.find("4be09a17  desk   41,200  41,197\n"), std::string::npos) << text;
}

TEST(Letter, NumbersStandToTheRight) {
  EXPECT_EQ(as_text({"S", {Table{{"Items"}, {"41,200"}, {"7"}}}, {}}, kSite),
            " Items\n41,200\n     7\n");
}

// There is nothing left that he could sign in to.
TEST(Letters, WhoseAccountIsGoneIsSentToNoPage) {
  Json fact{{"what", "account"}, {"address", "10.0.0.1"}, {"link", "/account/sign-in"}};
  const std::string gone = as_text(compose("changed", {fact}, kSite, ""), kSite);
  EXPECT_NE(gone.find(" from IP address 10.0.0.1. If you did not do this, contact an operator.\n"),
            std::string::npos)
      << gone;
  EXPECT_EQ(gone.find("/account/sign-in"), std::string::npos) << gone;
  fact["what"] = "address";
  const std::string changed = as_text(compose("changed", {fact}, kSite, ""), kSite);
  EXPECT_NE(changed.find("/account/sign-in"), std::string::npos) << changed;
}

// What a later release posts, or what a damaged row has, is told all the same.
TEST(Letters, WhatIsMissingIsLeftOut) {
  for (const Kind& kind : kKinds) {
    const Letter letter = compose(kind.name, {Json::object()}, kSite, "");
    EXPECT_FALSE(letter.subject.empty()) << kind.name;
  }
  for (const char* kind : {"verify", "reset", "known_address", "changed", "of a later release"}) {
    EXPECT_FALSE(compose(kind, {{{"name", 7}, {"link", {1}}}}, kSite, "").subject.empty()) << kind;
  }
}

TEST(Letters, TellsTimesInUtc) {
  EXPECT_EQ(utc(0), "1970-01-01 00:00 UTC");
  EXPECT_EQ(utc(1'795'599'999'999), "2026-11-25 09:46 UTC");
}

TEST(UnsubscribeToken, IsGoodUnderItsKeyAlone) {
  const std::string token = to_token({"u0011223344556677", "job_done"}, "key");
  const auto read = read_token(token, "key");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->user, "u0011223344556677");
  EXPECT_EQ(read->kind, "job_done");
  EXPECT_FALSE(read_token(token, "another key"));
  std::string other_kind = token;
  other_kind.replace(other_kind.find("job_done"), 8, "job_fail");
  for (const std::string& wrong : {other_kind, token.substr(1), token + "0", std::string("."),
                                   std::string(), std::string("a.b.")}) {
    EXPECT_FALSE(read_token(wrong, "key")) << wrong;
  }
}

}  // namespace
}  // namespace muster::mail
