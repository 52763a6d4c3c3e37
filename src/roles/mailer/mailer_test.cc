#include "roles/mailer/mailer.h"

#include <gtest/gtest.h>

#include "mail/unsubscribe_token.h"

namespace muster::roles::mailer {
namespace {

constexpr int64_t kStartMs = 1'795'600'000'000;

// A mailer whose ports answer when the test says so.
class MailerTest : public ::testing::Test {
 protected:
  // What it wants done by that, T of it.
  template <typename T>
  std::vector<T> all(const Effects& effects) {
    std::vector<T> found;
    for (const Command& command : effects.run) {
      if (const auto* one = std::get_if<T>(&command)) found.push_back(*one);
    }
    return found;
  }
  Effects step(const Event& event) {
    Effects effects = mailer.step(now, event);
    mailer.check();
    for (const auto& take : all<TakeMails>(effects)) call = take.call;
    return effects;
  }
  Effects give(std::vector<DueMail> mails) { return step(MailsTaken{call, std::move(mails)}); }
  Effects say(const std::string& id, MailSent::Outcome outcome, const std::string& why = "") {
    return step(MailSent{id, outcome, why});
  }
  static DueMail to_address(const std::string& id, const std::string& kind = "changed") {
    return {{id, kind, "address:ada@example.org", "{}", "", kStartMs, kStartMs}, 0, {}};
  }
  static DueMail to_people(const std::string& id, std::vector<MailReader> readers) {
    return {{id, "job_done", "person:Ada", "{\"run\":1}", "", kStartMs, kStartMs},
            0,
            std::move(readers)};
  }

  Instant now{seconds(100)};
  Mailer mailer{{{"https://pool", "pool"}, "key", kStartMs}, Rng(1), now};
  uint64_t call = 0;
};

TEST_F(MailerTest, SendsWhatIsDueAndSettlesIt) {
  const auto looked = all<TakeMails>(step(Tick{}));
  ASSERT_EQ(looked.size(), 1u);
  EXPECT_EQ(looked[0].now_ms, kStartMs);
  DueMail due = to_address("changed.1");
  due.message_id = "changed.1.5f1c";
  const auto sent = all<SendMail>(give({due}));
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].id, "changed.1");
  EXPECT_EQ(sent[0].message_id, "changed.1.5f1c");
  EXPECT_EQ(sent[0].to, "ada@example.org");
  EXPECT_EQ(sent[0].unsubscribe, "") << "mails about an account always come";

  const auto settled = all<SettleMails>(say("changed.1", MailSent::Outcome::kAccepted));
  ASSERT_EQ(settled.size(), 1u);
  EXPECT_EQ(settled[0].mails[0].state, SettleMails::State::kSent);
  EXPECT_EQ(settled[0].mails[0].attempts, 1u);
  EXPECT_EQ(mailer.pending(), 1u);
  step(Stored{settled[0].id, Outcome::kDone, ""});
  EXPECT_EQ(mailer.pending(), 0u);
}

// A laptop that slept for a night: its steady clock did, too, and mails are posted by the other
// one.
TEST_F(MailerTest, GoesByTheClockOfItsMachine) {
  constexpr int64_t kMorningMs = kStartMs + 8 * 3'600'000;
  step(Tick{});
  step(MailsTaken{call, std::vector<DueMail>(), kMorningMs});
  now += Mailer::kLookEvery;
  const auto looked = all<TakeMails>(step(Tick{}));
  ASSERT_EQ(looked.size(), 1u);
  EXPECT_EQ(looked[0].now_ms, kMorningMs + Mailer::kLookEvery.count() / 1000);
}

// The server said 250, and the outbox cannot be written: the mail is taken again, and not sent.
TEST_F(MailerTest, WhatWasAcceptedIsNotSentAgain) {
  step(Tick{});
  give({to_address("changed.1")});
  const auto settled = all<SettleMails>(say("changed.1", MailSent::Outcome::kAccepted));
  const Effects failed = step(Stored{settled[0].id, Outcome::kFailed, "away"});
  EXPECT_EQ(all<SettleMails>(failed).size(), 0u);
  now += kRepeatEvery;
  const auto repeated = all<SettleMails>(step(Tick{}));
  ASSERT_EQ(repeated.size(), 1u) << "it is written again until it is there";
  EXPECT_EQ(repeated[0].id, settled[0].id);
  const Effects again = give({to_address("changed.1")});
  EXPECT_EQ(all<SendMail>(again).size(), 0u);
}

TEST_F(MailerTest, AGroupIsDividedAmongThoseWhoWantIt) {
  constexpr int64_t kMorningMs = kStartMs + 5'000'000;
  step(Tick{});
  const auto settled = all<SettleMails>(
      give({to_people("job_done.j.1", {{"u1", "Ada", "ada@example.org", ""},
                                       {"u2", "Bob", "bob@example.org", "off"},
                                       {"u3", "Eve", "eve@example.org", "daily", kMorningMs}})}));
  ASSERT_EQ(settled.size(), 1u);
  EXPECT_EQ(settled[0].mails[0].state, SettleMails::State::kSent);
  const auto& posts = settled[0].posts;
  ASSERT_EQ(posts.size(), 2u);
  EXPECT_EQ(posts[0].id, "job_done.j.1.u1");
  EXPECT_EQ(posts[0].audience, "address:ada@example.org");
  EXPECT_EQ(posts[0].due_ms, kStartMs);
  EXPECT_EQ(posts[1].id, "job_done.j.1.u3");
  EXPECT_EQ(posts[1].due_ms, kMorningMs);

  step(Stored{settled[0].id, Outcome::kDone, ""});
  const auto sent = all<SendMail>(give({{posts[0], 0, {}}}));
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].unsubscribe,
            "https://pool/unsubscribe?token=" + mail::to_token({"u1", "job_done"}, "key"));
}

TEST_F(MailerTest, ManyOfAKindComeAsOne) {
  std::vector<DueMail> later;
  step(Tick{});
  for (int i = 0; i < 8; ++i) {
    const auto settled = all<SettleMails>(give({to_people(
        "job_done.j" + std::to_string(i) + ".1", {{"u1", "Ada", "ada@example.org", ""}})}));
    const PostMail& post = settled.at(0).posts.at(0);
    EXPECT_EQ(post.together.empty(), i < 5) << i;
    if (!post.together.empty()) later.push_back({post, 0, {}});
    step(Stored{settled[0].id, Outcome::kDone, ""});
  }
  ASSERT_EQ(later.size(), 3u);
  EXPECT_EQ(later[0].mail.due_ms, kStartMs + Rush::kWindowMs);
  const auto sent = all<SendMail>(give(later));
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].id, later[0].mail.id);
  EXPECT_EQ(sent[0].subject, "3 runs are done at pool");
  const auto settled = all<SettleMails>(say(sent[0].id, MailSent::Outcome::kAccepted));
  EXPECT_EQ(settled.at(0).mails.size(), 3u);
}

TEST_F(MailerTest, TriesAgainLaterAndLater) {
  DueMail due = to_address("changed.1");
  int64_t before = 0;
  for (int i = 0; i < 12; ++i) {
    step(Tick{});
    ASSERT_EQ(all<SendMail>(give({due})).size(), 1u) << i;
    const auto settled =
        all<SettleMails>(say("changed.1", MailSent::Outcome::kNotNow, "451 later"));
    const SettleMails::Mail& mail = settled.at(0).mails.at(0);
    EXPECT_EQ(mail.state, SettleMails::State::kDue);
    EXPECT_EQ(mail.error, "451 later");
    const int64_t wait = mail.at_ms - kStartMs;
    EXPECT_GE(wait, std::min<int64_t>(60'000ll << i, 4 * 3'600'000)) << i;
    EXPECT_LE(wait, 5 * 3'600'000);
    EXPECT_TRUE(i == 0 || wait > before || wait >= 4 * 3'600'000);
    before = wait;
    due.attempts = mail.attempts;
    step(Stored{settled[0].id, Outcome::kDone, ""});
  }
}

TEST_F(MailerTest, WhatIsRefusedIsDeadAndOperatorsHearOfIt) {
  step(Tick{});
  give({to_address("changed.1")});
  const auto settled =
      all<SettleMails>(say("changed.1", MailSent::Outcome::kRefused, "550 no such user"));
  EXPECT_EQ(settled.at(0).mails.at(0).state, SettleMails::State::kDead);
  ASSERT_EQ(settled[0].posts.size(), 1u);
  EXPECT_EQ(settled[0].posts[0].audience, "operators");

  step(Stored{settled[0].id, Outcome::kDone, ""});
  give({to_address("operator_attention.dead.1.u1", "operator_attention")});
  const auto last = all<SettleMails>(
      say("operator_attention.dead.1.u1", MailSent::Outcome::kRefused, "550 nor he"));
  EXPECT_EQ(last.at(0).posts.size(), 0u) << "no mail about a mail about a mail";
}

// The outbox says when it is due next, and not when it was first.
TEST_F(MailerTest, GivesUpAfterThreeDays) {
  const Instant began = now;
  DueMail due = to_address("changed.1");
  SettleMails::Mail mail;
  do {
    now = began + milliseconds(due.mail.due_ms - kStartMs);
    step(Tick{});
    give({due});
    const auto settled = all<SettleMails>(say("changed.1", MailSent::Outcome::kNotNow));
    mail = settled.at(0).mails.at(0);
    due.attempts = mail.attempts;
    due.mail.due_ms = mail.at_ms;
    step(Stored{settled[0].id, Outcome::kDone, ""});
  } while (mail.state == SettleMails::State::kDue && mail.attempts < 100);
  EXPECT_EQ(mail.state, SettleMails::State::kDead);
  EXPECT_GE(now - began, milliseconds(Mailer::kGivenUpAfterMs));
  EXPECT_LE(now - began, milliseconds(Mailer::kGivenUpAfterMs * 4 / 3));
}

TEST_F(MailerTest, WhatLayInTheOutboxForLongIsTriedLikeAnyOther) {
  step(Tick{});
  DueMail old = to_address("changed.1");
  old.mail.created_ms = old.mail.due_ms = kStartMs - 3 * Mailer::kGivenUpAfterMs;
  give({old});
  const auto settled = all<SettleMails>(say("changed.1", MailSent::Outcome::kNotNow));
  EXPECT_EQ(settled.at(0).mails.at(0).state, SettleMails::State::kDue);
}

// A mail server that is away for a week costs no mail, and is not asked for each of a thousand.
TEST_F(MailerTest, WhileThereIsNoServerNothingIsHeldAgainstAMail) {
  step(Tick{});
  const DueMail due = to_address("changed.1");
  Duration before{};
  for (int i = 0; i < 10; ++i) {
    give({due});
    give({});  // It looks for more at once.
    const Effects effects = say("changed.1", MailSent::Outcome::kAway, "refused");
    const auto settled = all<SettleMails>(effects);
    const SettleMails::Mail& mail = settled.at(0).mails.at(0);
    EXPECT_EQ(mail.state, SettleMails::State::kDue);
    EXPECT_EQ(mail.attempts, 0u);
    EXPECT_EQ(all<TakeMails>(effects).size(), 0u);
    const Effects stored = step(Stored{settled[0].id, Outcome::kDone, ""});
    ASSERT_TRUE(stored.wake_at);
    const Duration pause = *stored.wake_at - now;
    EXPECT_GE(pause, before);
    EXPECT_LE(pause, seconds(300));
    before = pause;
    now = *stored.wake_at;
    EXPECT_EQ(all<TakeMails>(step(Tick{})).size(), 1u);
  }
  EXPECT_EQ(before, seconds(300));
}

TEST_F(MailerTest, HasOnlySoManyInHand) {
  const auto first = all<TakeMails>(step(Tick{}));
  EXPECT_EQ(first.at(0).most, Mailer::kMostInHand);
  std::vector<DueMail> mails;
  for (size_t i = 0; i < Mailer::kMostInHand; ++i) {
    mails.push_back(to_address("changed." + std::to_string(i)));
  }
  EXPECT_EQ(all<TakeMails>(give(mails)).size(), 0u);
  const auto next = all<TakeMails>(say("changed.0", MailSent::Outcome::kAccepted));
  EXPECT_EQ(next.at(0).most, 1u);
}

// Else it would send all that there is, and whoever comes after it would once more.
TEST_F(MailerTest, TakesNothingWhileTooMuchCannotBeWritten) {
  step(Tick{});
  WriteId last = 0;
  for (size_t i = 0; i < Mailer::kMostSettling; ++i) {
    const auto settled = all<SettleMails>(give({to_people("job_done." + std::to_string(i), {})}));
    last = settled.at(0).id;
    step(Stored{last, Outcome::kFailed, "no room"});
  }
  give({});
  now += Mailer::kLookEvery;
  EXPECT_EQ(all<TakeMails>(step(Tick{})).size(), 0u);
  EXPECT_EQ(all<TakeMails>(step(Stored{last, Outcome::kDone, ""})).size(), 1u);
}

}  // namespace
}  // namespace muster::roles::mailer
