#include "host/fragments.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "wire/bounds.h"
#include "wire/envelope.h"

namespace muster::host {
namespace {

struct FragmentNet final : Net {
  void send(pb::Envelope envelope) override { in_flight.push_back(std::move(envelope)); }
  std::vector<pb::Envelope> in_flight;
};

pb::Envelope grant_with_prompt(size_t bytes, uint64_t lease = 1) {
  pb::Envelope envelope = wire::envelope_to(wire::address(pb::ROLE_WORKER, "w"));
  *envelope.mutable_from() = wire::address(pb::ROLE_COORDINATOR, "c");
  envelope.mutable_grant()->mutable_lease()->set_number(lease);
  std::string& text = *envelope.mutable_grant()->add_items()->add_requests()->mutable_context();
  while (text.size() < bytes) text.append(std::to_string(text.size())).append(1000, ' ');
  text.resize(bytes);
  return envelope;
}

pb::Envelope finish_with_tasks(int tasks) {
  pb::Envelope envelope = wire::envelope_to_server();
  *envelope.mutable_from() = wire::address(pb::ROLE_COORDINATOR, "c");
  for (int i = 0; i < tasks; ++i)
    envelope.mutable_finish()->mutable_result()->add_tasks()->set_note(std::string(450, 'x'));
  return envelope;
}

struct FragmentsTest : testing::Test {
  void deliver(const pb::Envelope& envelope) {
    EXPECT_TRUE(wire::check_bounds(envelope));
    if (envelope.has_fragment()) {
      if (auto whole = receiver.on_fragment(now, envelope)) arrived.push_back(*std::move(whole));
    } else if (const auto report = sender.on_received(now, envelope)) {
      progress.push_back(report->progress());
    }
  }
  // Delivers in random order until the sender is idle. It loses `percent` and repeats as many.
  void run(uint64_t percent = 0) {
    while (!net.in_flight.empty() || sender.pending() > 0) {
      if (net.in_flight.empty()) {
        now += Fragments::kRetryAfter;
        sender.tick(now);
        continue;
      }
      std::swap(net.in_flight[rng.below(net.in_flight.size())], net.in_flight.back());
      const pb::Envelope next = net.in_flight.back();
      if (rng.below(100) >= percent) net.in_flight.pop_back();
      if (rng.below(100) >= percent) deliver(next);
    }
  }

  FragmentNet net;
  Fragments sender{&net}, receiver{&net};
  Instant now{seconds(100)};
  Rng rng{1};
  std::vector<pb::Envelope> arrived;
  std::vector<pb::Progress> progress;
};

TEST_F(FragmentsTest, AnOrdinaryPromptTravelsWhole) {
  sender.send(now, grant_with_prompt(256U << 10));
  ASSERT_EQ(net.in_flight.size(), 1U);
  EXPECT_TRUE(net.in_flight[0].has_grant());
}

TEST_F(FragmentsTest, AGrantArrivesOnceDespiteLossesAndRepeats) {
  for (const size_t bytes : {(256U << 10) + 1, 1U << 20, 8U << 20}) {
    const pb::Envelope grant = grant_with_prompt(bytes, bytes);
    sender.send(now, grant);
    EXPECT_EQ(net.in_flight.size(), Fragments::kWindowBytes / wire::kFragmentBytes);
    run(10);
    ASSERT_EQ(arrived.size(), 1U);
    EXPECT_TRUE(arrived[0].SerializeAsString() == grant.SerializeAsString());
    EXPECT_EQ(progress.back().lease().number(), bytes);
    EXPECT_TRUE(progress[progress.size() - 2].is_receiving());
    EXPECT_FALSE(progress.back().is_receiving());
    arrived.clear();
  }
}

TEST_F(FragmentsTest, ARepeatIsDroppedOnlyWhileTheFirstIsInFlight) {
  const pb::Envelope finish = finish_with_tasks(2500);
  for (size_t round = 1; round <= 2; ++round) {
    sender.send(now, finish);
    sender.send(now, finish);
    EXPECT_EQ(net.in_flight.size(), Fragments::kWindowBytes / wire::kFragmentBytes);
    run();
    EXPECT_EQ(arrived.size(), round);
  }
}

TEST_F(FragmentsTest, AWithdrawnGrantNeverArrives) {
  pb::Envelope envelope = grant_with_prompt(1U << 20);
  sender.send(now, envelope);
  envelope.mutable_withdraw()->mutable_lease()->set_number(1);
  sender.send(now, envelope);
  run();
  EXPECT_TRUE(arrived.empty());
  receiver.tick(now + Fragments::kGiveUpAfter);
  EXPECT_EQ(receiver.pending(), 0U);
}

TEST_F(FragmentsTest, BoundsAndSenderRulesStillApply) {
  pb::Envelope misdirected = finish_with_tasks(2500);
  *misdirected.mutable_to() = wire::address(pb::ROLE_WORKER, "w");
  for (const pb::Envelope& envelope : {finish_with_tasks(4097), misdirected}) {
    sender.send(now, envelope);
    run();
  }
  EXPECT_TRUE(arrived.empty());
}

TEST_F(FragmentsTest, AnOversizedMessageIsNotHeld) {
  sender.send(now, grant_with_prompt(1U << 20));
  pb::Envelope first = net.in_flight[0];
  first.mutable_fragment()->set_size(wire::kMaxMessageBytes + 1);
  deliver(first);
  EXPECT_EQ(receiver.pending(), 0U);
}

}  // namespace
}  // namespace muster::host
