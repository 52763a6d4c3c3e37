#include "roles/coordinator/state/journal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/records/named_keys.h"
#include "wire/records/run_key.h"

namespace muster::roles::coordinator {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

// This coordinator has the run under epoch 3; "before" had it under epoch 2; "pool" is a
// coordinator of the pool that never had it. The view is of the stores "s" and "t".
class JournalTest : public testing::Test {
 protected:
  JournalTest() {
    state.add_coordinators(machine_id("me"));
    state.add_coordinators(machine_id("pool"));
    set_stores({"s", "t"});
    for (const auto& [epoch, name] : {std::pair(2, "before"), {3, "me"}}) {
      pb::Assignment& assignment = *assignments.Add();
      assignment.set_epoch(static_cast<uint64_t>(epoch));
      assignment.set_coordinator(machine_id(name));
    }
    journal.begin_reading(now, kItems);
    journal.on_server_heard(now);
  }
  static constexpr int kItems = 100;
  static pb::JobKey key_under(uint64_t epoch) {
    pb::JobKey key;
    key.set_job("job");
    key.set_run(1);
    key.set_epoch(epoch);
    return key;
  }
  void set_stores(const std::vector<std::string>& names) {
    state.mutable_view()->set_number(state.view().number() + 1);
    state.mutable_view()->clear_members();
    for (const std::string& name : names) state.mutable_view()->add_members()->set_machine(name);
    journal.set_view(now, state);
  }

  // ---- Records.

  static pb::Record begin(uint64_t epoch) {
    pb::Record record;
    record.set_job("job");
    record.set_run(1);
    record.set_epoch(epoch);
    return record;
  }
  static pb::SignedRecord settled(const std::string& author, uint64_t epoch, uint32_t item = 0) {
    pb::Record record = begin(epoch);
    record.mutable_settled()->set_item(item);
    return sign_record(record, NamedKeys(author));
  }
  static pb::SignedRecord seal(const std::string& author, uint64_t epoch, uint64_t life = 1) {
    pb::Record record = begin(epoch);
    record.mutable_seal()->set_life(life);
    return sign_record(record, NamedKeys(author));
  }
  // The answer of "worker" to item 0, for which `asked_by` asks it under the epoch.
  static pb::SignedRecord answer(const std::string& asked_by, uint64_t epoch, uint32_t item = 0) {
    pb::GrantTerms terms;
    terms.set_machine(machine_id("worker"));
    terms.set_owner("lab");
    terms.add_items(0);
    pb::Record record = begin(epoch);
    record.mutable_answer()->set_item(item);
    *record.mutable_answer()->mutable_grant() =
        sign_grant(key_under(epoch), terms, NamedKeys(asked_by));
    return sign_record(record, NamedKeys("worker"));
  }

  // ---- Stores.

  bool feed(const std::string& store, int records = 0, uint64_t epoch = 3) {
    pb::Feed batch;
    batch.set_view(state.view().number());
    batch.set_run(1);
    batch.set_epoch(epoch);
    batch.set_at_end(true);
    batch.set_from(cursors[store]);
    batch.set_next(batch.from() + static_cast<uint64_t>(records));
    for (int n = 0; n < records; ++n) batch.add_records();
    if (!journal.take_batch(now, store, batch)) return false;
    cursors[store] = batch.next();
    return true;
  }
  std::optional<Journal::Taken> take(const std::string& store, const pb::SignedRecord& record) {
    return journal.take(now, store, record, assignments, grants);
  }
  // Says that it keeps what it was told to put.
  Journal::Acknowledged acknowledge(const std::string& store) {
    pb::PutDone done;
    done.set_view(state.view().number());
    for (const pb::SignedRecord& record : put[store]) {
      done.add_digests(std::string(record_digest(record).view()));
    }
    return journal.acknowledge(now, store, done);
  }
  void send_puts() {
    Effects step;
    journal.put_due(now, step);
    for (const Send& send : step.send) {
      EXPECT_EQ(send.envelope.put().view(), state.view().number());
      for (const auto& record : send.envelope.put().records()) {
        put[send.envelope.to().machine()].push_back(record);
      }
    }
  }
  // Both say every second that there is nothing new, and the server is heard.
  void pass(Duration time) {
    for (const Instant until = now + time; now < until;) {
      now += seconds(1);
      journal.on_server_heard(now);
      for (const char* store : {"s", "t"}) (void)feed(store);
    }
  }
  // Who is named to the server in this step, and for what.
  std::map<std::string, std::string> named() {
    Effects step;
    journal.name_silent(now, step);
    wake_at = step.wake_at;
    std::map<std::string, std::string> names;
    for (const Send& send : step.send) {
      EXPECT_EQ(send.envelope.to().role(), pb::ROLE_SERVER);
      EXPECT_TRUE(same_key(send.envelope.silent_store().key(), key_under(3)));
      names[send.envelope.silent_store().machine()] = send.envelope.silent_store().what();
    }
    return names;
  }

  Instant now = Instant() + seconds(100);
  NamedKeys me{"me"};
  pb::PoolState state;
  Assignments assignments;
  Grants grants{me};
  Journal journal{key_under(3), me};
  std::map<std::string, uint64_t> cursors;
  std::map<std::string, std::vector<pb::SignedRecord>> put;
  std::optional<Instant> wake_at;
};

// ---- What counts of what the stores feed.

TEST_F(JournalTest, AnAnswerCountsWithTheTermsThatAskedForIt) {
  const auto taken = take("s", answer("me", 3));
  ASSERT_TRUE(taken);
  EXPECT_EQ(taken->record.machine, machine_id("worker"));
  EXPECT_EQ(taken->owner, "lab");
  EXPECT_TRUE(take("s", answer("before", 2))) << "under an epoch before";
}

TEST_F(JournalTest, ARecordIsTakenOnceWhoeverFeedsIt) {
  EXPECT_TRUE(take("s", answer("me", 3)));
  EXPECT_FALSE(take("s", answer("me", 3)));
  EXPECT_FALSE(take("t", answer("me", 3)));
  EXPECT_THAT(named(), IsEmpty());
}

TEST_F(JournalTest, WhatSomebodyWroteWhoHadTheRunCounts) {
  EXPECT_TRUE(take("s", settled("before", 2)));
  EXPECT_TRUE(take("s", seal("before", 2)));
  EXPECT_TRUE(take("s", settled("me", 3)));
  EXPECT_THAT(named(), IsEmpty());
}

TEST_F(JournalTest, NonsenseIsHeldAgainstTheStoreThatFeedsIt) {
  pb::SignedRecord forged = settled("before", 2);
  forged.set_public_key("me");
  pb::Record elsewhere = begin(3);
  elsewhere.set_run(2);
  elsewhere.mutable_seal();
  struct Case {
    const char* name;
    pb::SignedRecord record;
    const char* what;
  };
  const Case cases[] = {
      {"a signature that does not fit", forged, "delivers records with an invalid signature"},
      {"another run", sign_record(elsewhere, me), "delivers records of another run"},
      {"a stranger's verdict", settled("stranger", 3), "delivers records that were not requested"},
      {"a verdict under an epoch that was another's", settled("before", 3),
       "delivers records that were not requested"},
      {"an answer that a stranger asked for", answer("stranger", 3),
       "delivers records that were not requested"},
      {"an answer to another item", answer("me", 3, 1), "delivers records that were not requested"},
  };
  for (const Case& c : cases) {
    set_stores({"t"});
    set_stores({"s", "t"});  // So that nothing is known against it.
    EXPECT_FALSE(take("s", c.record)) << c.name;
    EXPECT_THAT(named(), ElementsAre(Pair("s", c.what))) << c.name;
  }
}

TEST_F(JournalTest, WhatWasDoneForAnotherCoordinatorOfThePoolIsLeftOver) {
  EXPECT_FALSE(take("s", answer("pool", 3)));
  EXPECT_FALSE(take("s", settled("pool", 2)));
  pass(seconds(100));
  EXPECT_THAT(named(), IsEmpty()) << "the other store need not have it";
}

TEST_F(JournalTest, WhatIsOfAnEpochThatTheServerHasForgottenCountsForNothing) {
  EXPECT_FALSE(take("s", settled("stranger", 1)));
  EXPECT_FALSE(take("s", answer("stranger", 7)));
  EXPECT_THAT(named(), IsEmpty());
}

// A restored server has given the epoch to another since; or to nobody, and it lies between two of
// the present coordinator's.
TEST_F(JournalTest, WhatAStrangerLeftUnderAnEarlierEpochIsNoStoresFault) {
  assignments.Mutable(0)->set_coordinator(machine_id("me"));
  assignments.Mutable(0)->set_epoch(1);
  for (const uint64_t epoch : {1u, 2u}) {
    EXPECT_FALSE(take("s", seal("stranger", epoch)));
    EXPECT_FALSE(take("s", answer("stranger", epoch)));
    EXPECT_FALSE(take("t", settled("stranger", epoch)));
  }
  pass(seconds(100));
  EXPECT_THAT(named(), IsEmpty());
}

TEST_F(JournalTest, StrangersLeaveOnlySoMuch) {
  const auto feed_strangers = [&](int records) {
    for (int n = 0; n < records; ++n) {
      EXPECT_TRUE(feed("s", 1));
      EXPECT_FALSE(take("s", settled("stranger", 2, static_cast<uint32_t>(n))));
    }
  };
  feed_strangers(4096 + 8 * kItems);
  EXPECT_THAT(named(), IsEmpty());
  feed_strangers(2);
  EXPECT_THAT(named(), ElementsAre(Pair("s", "delivers the same records repeatedly")));
}

TEST_F(JournalTest, WhatCountsEveryStoreShouldFeed) {
  EXPECT_TRUE(take("s", answer("me", 3)));
  pass(seconds(59));
  EXPECT_THAT(named(), IsEmpty());
  pass(seconds(2));
  EXPECT_THAT(named(), ElementsAre(Pair("t", "lacks records that another storage node delivers")));
}

TEST_F(JournalTest, ABatchIsOfThisEpochTheNextOneAndOfAStore) {
  EXPECT_FALSE(feed("s", 1, 2));
  EXPECT_FALSE(feed("stranger", 1));
  EXPECT_TRUE(feed("s", 1));
  cursors["s"] = 0;
  EXPECT_FALSE(feed("s", 1)) << "once more";
  cursors["s"] = 1;
  EXPECT_FALSE(journal.all_read()) << "nothing of t";
  EXPECT_TRUE(feed("t"));
  EXPECT_TRUE(journal.all_read());
}

TEST_F(JournalTest, AsksEachStoreForWhatComesNext) {
  (void)feed("s", 5);
  Effects step;
  journal.ask_due(now, step);
  ASSERT_EQ(step.send.size(), 2u);
  const pb::Envelope& asked = step.send[0].envelope;
  EXPECT_EQ(asked.to().machine(), "s");
  EXPECT_EQ(asked.subscribe().job(), "job");
  EXPECT_EQ(asked.subscribe().cursor(), 5u);
  EXPECT_EQ(asked.subscribe().epoch(), 3u);
  EXPECT_EQ(asked.subscribe().view(), state.view().number());
}

// ---- What is put there.

TEST_F(JournalTest, IsSealedAndWrittenWhenAllStoresSaySo) {
  journal.seal(7);
  send_puts();
  ASSERT_EQ(put["s"].size(), 1u);
  const auto opened = open_record(put["s"][0], me);
  ASSERT_TRUE(opened);
  EXPECT_EQ(opened->machine, machine_id("me"));
  EXPECT_EQ(opened->record.epoch(), 3u);
  EXPECT_EQ(opened->record.seal().life(), 7u);
  EXPECT_FALSE(acknowledge("s").seal) << "t has not";
  const auto sealed = acknowledge("t");
  EXPECT_TRUE(sealed.seal);
  EXPECT_THAT(sealed.items, IsEmpty());
  pb::Settled verdict;
  verdict.set_item(5);
  journal.write(verdict);
  send_puts();
  EXPECT_EQ(open_record(put["t"].back(), me)->record.settled().item(), 5u);
  (void)acknowledge("t");
  const auto kept = acknowledge("s");
  EXPECT_FALSE(kept.seal);
  EXPECT_THAT(kept.items, ElementsAre(5u));
}

TEST_F(JournalTest, AStoreThatHasAcknowledgedTheSealFeedsIt) {
  journal.seal(7);
  send_puts();
  (void)acknowledge("s");
  (void)acknowledge("t");
  EXPECT_TRUE(take("s", put["s"][0]));
  pass(seconds(61));
  EXPECT_THAT(named(), ElementsAre(Pair("t", "does not deliver records that it acknowledged")));
}

TEST_F(JournalTest, KnowsASealOverItsOwn) {
  journal.seal(7);
  pb::SignedRecord forged = seal("pool", 4);
  forged.set_public_key("me");
  pb::Record elsewhere = begin(4);
  elsewhere.set_job("other");
  elsewhere.mutable_seal();
  struct Case {
    const char* name;
    pb::SignedRecord seal;
    std::optional<uint64_t> over;
  };
  const Case cases[] = {
      {"of a coordinator of the pool", seal("pool", 5), 5},
      {"of one who had the run", seal("before", 4), 4},
      {"of another life of this epoch", seal("me", 3, 8), 3},
      {"its own", seal("me", 3, 7), std::nullopt},
      {"of an epoch before", seal("before", 2), std::nullopt},
      {"of a stranger", seal("stranger", 5), std::nullopt},
      {"that nobody signed", forged, std::nullopt},
      {"of another job", sign_record(elsewhere, NamedKeys("pool")), std::nullopt},
      {"that is none", settled("pool", 5), std::nullopt},
  };
  const auto over = [&](const std::string& store, const pb::SignedRecord& shown) {
    return journal.sealed_over(store, shown, assignments);
  };
  for (const Case& c : cases) EXPECT_EQ(over("s", c.seal), c.over) << c.name;
  EXPECT_EQ(over("elsewhere", seal("pool", 5)), std::nullopt) << "it is no store of the view";
  EXPECT_EQ(over("t", seal("stranger", 4)), 5) << "each store has shown one, and this is above all";
}

TEST_F(JournalTest, StrangersSealsAreBelievedOfMembersAndOnce) {
  const auto over = [&](uint64_t epoch) {
    return journal.sealed_over("s", seal("stranger", epoch), assignments);
  };
  state.mutable_view()->add_joiners()->set_machine("s");
  set_stores({});
  EXPECT_EQ(over(5), std::nullopt) << "it joins, and there are no members";
  EXPECT_FALSE(journal.is_wary());
  state.mutable_view()->clear_joiners();
  set_stores({"s"});
  EXPECT_EQ(over(5), 5);
  EXPECT_TRUE(journal.is_wary());
  EXPECT_EQ(over(6), std::nullopt);
  EXPECT_EQ(journal.sealed_over("s", seal("pool", 6), assignments), 6) << "he is none";
}

// ---- Stores that do not do their duty.

TEST_F(JournalTest, WhoAcknowledgesNothingIsNamedUnlessItRefuses) {
  journal.seal(7);
  send_puts();
  pass(seconds(7));
  EXPECT_THAT(named(), IsEmpty());
  (void)acknowledge("s");
  now += seconds(1);
  EXPECT_THAT(named(), IsEmpty()) << "not due";
  now += seconds(1);
  EXPECT_THAT(named(), ElementsAre(Pair("t", "has acknowledged nothing for 8 s")));
  journal.on_refused(now, "t");
  journal.on_server_heard(now);
  now += milliseconds(500);
  EXPECT_THAT(named(), IsEmpty());
}

TEST_F(JournalTest, WhoFeedsNothingIsNamedAgainAndAgain) {
  for (int second = 0; second < 8; ++second) {
    now += seconds(1);
    journal.on_server_heard(now);
    (void)feed("s");
  }
  const auto silent = ElementsAre(Pair("t", "has delivered nothing for 8 s"));
  EXPECT_THAT(named(), silent);
  EXPECT_EQ(wake_at, now + kRepeatEvery);
  EXPECT_THAT(named(), IsEmpty());
  EXPECT_EQ(wake_at, now + kRepeatEvery);
  now += kRepeatEvery;
  EXPECT_THAT(named(), silent);
}

TEST_F(JournalTest, NobodyIsNamedWhileTheServerIsNotHeard) {
  now += seconds(60);
  EXPECT_THAT(named(), IsEmpty());
  journal.on_server_heard(now);
  EXPECT_THAT(named(), IsEmpty()) << "all that stores say comes through it";
  for (int second = 0; second < 8; ++second) {
    now += seconds(1);
    journal.on_server_heard(now);
  }
  EXPECT_EQ(named().size(), 2u);
}

TEST_F(JournalTest, NobodyWasSilentWhileThisProcessStoodStill) {
  journal.seal(7);
  send_puts();
  for (int second = 0; second < 7; ++second) {
    now += seconds(1);
    journal.on_server_heard(now);
  }
  now += seconds(4);
  journal.on_resumed(now);
  EXPECT_THAT(named(), IsEmpty());
}

TEST_F(JournalTest, NonsenseIsNamedAtOnce) {
  EXPECT_THAT(named(), IsEmpty());
  EXPECT_FALSE(take("s", settled("stranger", 3)));
  EXPECT_THAT(named(), ElementsAre(Pair("s", "delivers records that were not requested")));
}

TEST_F(JournalTest, TheOnlyStoreIsBlamedForWhatNobodySees) {
  const auto blame_after = [&](Duration later) {
    now += later;
    journal.on_resumed(now);
    journal.on_server_heard(now);
    journal.blame_the_only(now, "delivers none of the workers' answers");
    return named();
  };
  EXPECT_THAT(blame_after(Feeds::kFruitless), IsEmpty()) << "there are two";
  set_stores({"new"});
  state.mutable_view()->mutable_members(0)->set_since(state.view().number());
  journal.set_view(now, state);
  EXPECT_THAT(blame_after(kRepeatEvery), IsEmpty()) << "it was not there yet";
  EXPECT_THAT(blame_after(Feeds::kFruitless),
              ElementsAre(Pair("new", "delivers none of the workers' answers")));
}

TEST_F(JournalTest, NothingIsReadWithoutAStore) {
  EXPECT_TRUE(journal.has_stores());
  set_stores({});
  EXPECT_FALSE(journal.has_stores());
  EXPECT_FALSE(journal.all_read());
}

TEST_F(JournalTest, NamesTheLinkOfAStoreThatStaysBehind) {
  set_stores({"s"});
  pb::Feed feed;
  feed.set_run(1);
  feed.set_epoch(3);
  feed.add_records()->set_body(std::string(20'000, 'r'));
  for (int second = 0; second <= 10; ++second) {
    EXPECT_EQ(journal.slow_link(now), "");
    now += seconds(1);
    feed.set_from(feed.next());
    feed.set_next(feed.from() + 1);
    if (second == 10) break;
    ASSERT_TRUE(journal.take_batch(now, "s", feed));
  }
  EXPECT_EQ(journal.slow_link(now),
            "the link to storage node s is too slow for this job: it carries less than 32 KiB/s");
  feed.set_at_end(true);
  ASSERT_TRUE(journal.take_batch(now, "s", feed));
  EXPECT_EQ(journal.slow_link(now), "");
}

}  // namespace
}  // namespace muster::roles::coordinator
