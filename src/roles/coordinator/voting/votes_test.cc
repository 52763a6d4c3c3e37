// Votes agree bit for bit within a class and within tolerance across classes, ties included.
#include "roles/coordinator/voting/votes.h"

#include <gtest/gtest.h>

namespace muster::roles::coordinator {
namespace {

std::vector<pb::Response> response(double loglikelihood, bool greedy = false, double margin = 1,
                                   uint32_t tokens = 4) {
  pb::Response out;
  out.set_loglikelihood(loglikelihood);
  out.set_is_greedy(greedy);
  out.set_margin(margin);
  out.set_tokens(tokens);
  return {out};
}

Vote vote(const std::string& machine, double loglikelihood, const std::string& its_class = "A") {
  return {machine, machine, sha256(machine), its_class, response(loglikelihood)};
}

struct Case {
  const char* name;
  std::vector<pb::Response> a, b;
  bool across_classes, within_a_class;
};

TEST(Votes, AgreeWithinToleranceAcrossClassesAndBitForBitWithinOne) {
  const Case cases[] = {
      {"equal", response(-3), response(-3), true, true},
      {"just inside 1e-4 x (1 + 4)", response(-3), response(-3.00049), true, false},
      {"just outside", response(-3), response(-3.00051), false, false},
      {"another flag", response(-3, true), response(-3, false), false, false},
      {"another flag, but tied", response(-3, true, 1e-5), response(-3, false, 1e-4), true, false},
      {"another flag, tied by one's word", response(-3, true, 0), response(-3, false, 1), false,
       false},
      {"another number of tokens", response(-3, false, 1, 4), response(-3, false, 1, 5), false,
       false},
      {"another number of requests", response(-3), {}, false, false},
  };
  for (const Case& c : cases) {
    Vote a = vote("a", 0), b = vote("b", 0);
    a.responses = c.a;
    b.responses = c.b;
    EXPECT_EQ(agree(a, b), c.within_a_class) << c.name;
    a.numeric_class = b.numeric_class = "approximate";
    EXPECT_EQ(agree(a, b), c.across_classes) << c.name;
    b.numeric_class = "B";
    EXPECT_EQ(agree(a, b), c.across_classes) << c.name;
    EXPECT_EQ(agree(b, a), c.across_classes) << c.name;
  }
}

TEST(Votes, OfOtherBytesOfTheModelDoNotAgree) {
  Vote a = vote("a", -3), b = vote("b", -3);
  a.model_digest = std::string(64, 'a');
  EXPECT_TRUE(agree(a, b)) << "one of a version that does not say";
  b.model_digest = a.model_digest;
  EXPECT_TRUE(agree(a, b));
  b.model_digest = std::string(64, 'b');
  EXPECT_FALSE(agree(a, b));
  EXPECT_FALSE(agree(b, a));
  EXPECT_EQ(difference(a, b),
            "it loaded different model files: SHA-256 aaaaaaaaaaaa, others bbbbbbbbbbbb");
  EXPECT_TRUE(contradicts(a, b, kMinTolerance));
}

TEST(Votes, ADifferenceNamesTheRequestAndBothValues) {
  Vote odd = vote("a", -7.5), others = vote("b", -5.25);
  others.responses = response(-5.25, true);
  EXPECT_EQ(difference(odd, others), "request 0: log-likelihood -7.5, others -5.25 greedy");
}

TEST(ChargeText, NamesWhatDiffersWhenTheLogLikelihoodsLookEqual) {
  Vote others;
  others.responses.emplace_back().set_loglikelihood(-51.5);
  Vote odd = others;
  odd.responses[0].set_margin(1);
  EXPECT_EQ(difference(odd, others), "the same log-likelihoods from different logits");
  odd.responses[0].set_loglikelihood(-51.5 - 0x1p-30);
  EXPECT_EQ(difference(odd, others), "request 0: log-likelihood -51.500000000931323, others -51.5");
  odd.responses[0].set_tokens(3);
  EXPECT_EQ(difference(odd, others), "request 0: 3 tokens, others 0");
}

}  // namespace
}  // namespace muster::roles::coordinator
