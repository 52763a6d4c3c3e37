// Who is lent what, and what those who lend have read.
#include <algorithm>
#include <utility>

#include "sim/checkers/checkers.h"
#include "sim/checkers/read_answers.h"

namespace muster::sim {
namespace {

// A lease id names one lease of a coordinator: what is said of it late cannot be taken for another.
class LeaseIdsAreFresh final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (!envelope.has_grant()) return;
    const pb::Grant& grant = envelope.grant();
    // What the server before had, and this one has not heard of, begins anew with it.
    if (!is_live(wire::run_key(grant.key()))) return;
    if (granted_
            .emplace(node.machine, grant.key().job(), grant.key().run(), grant.lease().epoch(),
                     grant.lease().number())
            .second) {
      return;
    }
    wrong("lease " + std::to_string(grant.lease().number()) + " of epoch " +
          std::to_string(grant.lease().epoch()) + " is granted a second time");
  }
  void on_database_lost() override { granted_.clear(); }

 private:
  std::set<std::tuple<std::string, std::string, uint32_t, uint64_t, uint64_t>> granted_;
};

// A coordinator takes a lease back from whoever it was granted to: nobody else ever held it,
// whatever terms they show.
class LeasesAreTheGrantees final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (node.insider) return;
    if (envelope.has_grant()) {
      granted_.insert(held(envelope.grant().key(), envelope.grant().lease(), envelope.to()));
    }
    if (!envelope.has_withdraw()) return;
    const pb::Withdraw& withdraw = envelope.withdraw();
    if (granted_.contains(held(withdraw.key(), withdraw.lease(), envelope.to()))) return;
    wrong("lease " + std::to_string(withdraw.lease().number()) + " of epoch " +
          std::to_string(withdraw.lease().epoch()) + " is taken back from " +
          world_.find(envelope.to().machine())->name + ", which was never granted it");
  }

 private:
  using Held = std::tuple<std::string, uint32_t, uint64_t, uint64_t, std::string>;
  static Held held(const pb::JobKey& key, const pb::LeaseId& lease, const pb::Address& to) {
    return {key.job(), key.run(), lease.epoch(), lease.number(), to.machine()};
  }
  std::set<Held> granted_;
};

// Whoever was told that it may leave holds nothing, and gets nothing any more on this line.
class WhoMayLeaveHoldsNothing final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (envelope.has_holding()) free_.erase(node.machine);  // It is on a new one.
    if (node.insider) return;
    if (envelope.has_heartbeat() && envelope.heartbeat().may_leave()) {
      free_.insert(envelope.to().machine());
    }
    if (!envelope.has_lend()) return;
    for (const auto& loan : envelope.lend().loans()) {
      if (!free_.contains(loan.machine()) || world_.find(loan.machine())->insider) continue;
      wrong(world_.find(loan.machine())->name + " is lent after it was told that it may leave");
    }
  }
  void on_started(const Node& node) override { free_.erase(node.machine); }

 private:
  std::set<std::string> free_;
};

// Nobody is asked for what they have answered, however late, once the coordinator has read it: it
// has read what comes before the cursor from which it asks a store on. What was asked for under an
// epoch that the row has forgotten counts no more. A generation may be asked for again, because a
// text that missed a draft is no vote.
class NobodyIsAskedTwice final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    answers_.see(node, envelope);
    if (!envelope.has_grant()) return;
    const pb::Grant& grant = envelope.grant();
    const auto& read = answers_.of(epoch_key(grant.key()));
    for (const auto& item : grant.items()) {
      if (item.requests(0).kind() == pb::REQUEST_KIND_GENERATE) continue;
      if (epochs_repeat_ || !read.contains({item.item(), envelope.to().machine()})) continue;
      wrong(world_.find(envelope.to().machine())->name + " is asked for item " +
            std::to_string(item.item()) + ", which it has answered");
    }
  }
  void on_database_lost() override { epochs_repeat_ = true; }

 private:
  ReadAnswers answers_{ledger_, [this](const pb::Record& record) { return is_remembered(record); }};
  bool epochs_repeat_ =
      false;  // A new server may give one that another coordinator has read under.
};

// An item's first draft changes only when a vote is withdrawn, by a repair or by quarantine.
class RepairsEnd final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (!envelope.has_grant() || node.insider) return;
    for (const pb::ItemRequests& item : envelope.grant().items()) {
      if (item.drafts().empty()) continue;
      FirstDraft& first = first_drafts_[{epoch_key(envelope.grant().key()), item.item()}];
      const uint64_t hash = mix(item.drafts(0).SerializeAsString());
      if (std::exchange(first.hash, hash) == hash || ++first.changes <= kMaxChanges) continue;
      wrong("the text of item " + std::to_string(item.item()) + " was replaced " +
            std::to_string(kMaxChanges) + " times");
    }
  }
  void on_database_lost() override { first_drafts_.clear(); }

 private:
  static constexpr int kMaxChanges = 20;
  struct FirstDraft {
    uint64_t hash = 0;
    int changes = 0;
  };
  std::map<std::pair<EpochKey, uint32_t>, FirstDraft> first_drafts_;
};

// A coordinator reads on from where a feed ended that it had asked for under its own epoch: one
// that was asked for before the run was sealed may lack what came between.
class ReadUnderItsEpoch final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (envelope.has_feed()) {
      const pb::Feed& feed = envelope.feed();
      sent_.insert({feed.next(), mix(node.machine), epoch_key(feed)});
    }
    if (!envelope.has_subscribe() || envelope.from().role() != pb::ROLE_COORDINATOR) return;
    const pb::Subscribe& ask = envelope.subscribe();
    const EpochKey reader = epoch_key(ask);
    if (ask.cursor() == 0 || sent_.contains({ask.cursor(), mix(envelope.to().machine()), reader}))
      return;
    wrong(node.name + " reads on under epoch " + std::to_string(ask.epoch()) +
          " from where no feed of that epoch ended");
  }

 private:
  std::set<FeedKey> sent_;
};

}  // namespace

void add_checkers_of_leases(AllCheckers& all) {
  all.add<LeaseIdsAreFresh>("a lease id names one lease");
  all.add<LeasesAreTheGrantees>("a lease is its grantee's");
  all.add<NobodyIsAskedTwice>("nobody is asked twice");
  all.add<RepairsEnd>("repairs have an end");
  all.add<WhoMayLeaveHoldsNothing>("who may leave holds nothing");
  all.add<ReadUnderItsEpoch>("what is read was asked for under the epoch");
}

}  // namespace muster::sim
