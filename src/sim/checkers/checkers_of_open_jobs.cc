// What the client of an open job may rely on.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/checkers/checkers.h"
#include "wire/job_limits.h"
#include "wire/results/item_marks.h"
#include "wire/segments.h"

namespace muster::sim {
namespace {

using ReplyKey = std::pair<std::string, uint32_t>;  // {job, index}

std::string name_of_reply(const ReplyKey& key) {
  return "item " + std::to_string(key.second) + " of the open job " + key.first;
}

// Null unless the database has the job, and it is an open one.
const pb::JobRow* find_open_job(World& world, const std::string& job) {
  const auto& rows = world.server().database.rows;
  const auto row = rows.find(job);
  return row != rows.end() && row->second.request().is_open() ? &row->second : nullptr;
}

// A reply answers the request that was appended at its index, with a settled value. It never
// changes while storage has the records. A job that is done has every settled reply.
class RepliesAreFinal final : public Checker {
 public:
  using Checker::Checker;
  void on_acknowledged(const KnownRecord& known) override {
    if (!known.record.has_settled() || find_open_job(world_, known.record.job()) == nullptr) return;
    const ReplyKey key{known.record.job(), known.record.settled().item()};
    settled_[key].push_back(&known);
    if (!is_held(ledger_.view(), known.digest)) forget(key);
  }
  void on_committed(const Node&, const roles::Change& change) override {
    if (has_lost_database_) return;
    if (const auto* save = std::get_if<roles::SaveItems>(&change)) return check_reply(*save);
    const auto* job = std::get_if<roles::SaveJob>(&change);
    if (job == nullptr && !std::holds_alternative<roles::SaveView>(change)) return;
    for (const auto& [key, records] : settled_) {
      const KnownRecord& last = *records.back();
      if (!is_held(ledger_.view(), last.digest) || !is_remembered(last.record)) forget(key);
    }
    if (job != nullptr && job->row.request().is_open() && job->row.state() == pb::JOB_STATE_DONE)
      check_result(job->row);
  }
  void on_database_lost() override { has_lost_database_ = true; }

 private:
  void forget(const ReplyKey& segment) {
    may_change_.emplace(segment.first, segment.second % wire::kMaxOpenJobItems);
  }
  [[nodiscard]] std::vector<eval::Item> appended_items(const pb::JobRow& row) const {
    std::vector<eval::Item> items;
    for (const pb::AppendedPage& page : row.appended()) {
      const std::vector<eval::Item>& own = world_.pages.read(page);
      items.insert(items.end(), own.begin(), own.end());
    }
    return items;
  }
  void check_reply(const roles::SaveItems& save) {
    const pb::JobRow* row = find_open_job(world_, save.job);
    if (row == nullptr) return;
    const ReplyKey key{save.job, save.chunk.first()};
    const std::vector<eval::Item> items = appended_items(*row);
    if (save.chunk.results_size() != 1 || key.second >= items.size())
      return wrong(name_of_reply(key) + " is not one appended item");
    const pb::ItemResult& result = save.chunk.results(0);
    if (wire::is_failed(result.marks())) return;
    if (result.request_digest() != eval::request_digest(items[key.second].requests).view())
      return wrong(name_of_reply(key) + " has the answer to another request");
    const std::string value = result.responses(0).SerializeAsString();
    const auto gives_value = [&](const KnownRecord* known) {
      const pb::Response& first = known->record.settled().responses(0);
      if (!first.continues())
        return wire::without_voting_fields(first).SerializeAsString() == value;
      return std::ranges::mismatch(first.token_ids(), result.responses(0).token_ids()).in1 ==
             first.token_ids().end();
    };
    const auto records = settled_.find(key);
    if (records == settled_.end() || std::ranges::none_of(records->second, gives_value))
      return wrong(name_of_reply(key) + " has a reply that no acknowledged record settles");
    if (replies_.try_emplace(key, value).first->second != value && !may_change_.contains(key))
      wrong(name_of_reply(key) + " had another reply before");
  }
  void check_result(const pb::JobRow& row) {
    if (row.result().tasks_size() != 1 ||
        row.result().tasks(0).items() != std::ssize(appended_items(row)))
      return wrong("the result of the open job " + row.job() + " does not count its items");
    for (const auto& [key, records] : settled_) {
      const pb::Record& last = records.back()->record;
      if (key.first != row.job() || last.epoch() != row.epoch()) continue;
      const ReplyKey text{key.first, key.second % wire::kMaxOpenJobItems};
      if (!last.settled().responses(0).continues() && !replies_.contains(text))
        wrong(name_of_reply(text) + " has settled, and the job is done without it");
    }
  }

  std::map<ReplyKey, std::vector<const KnownRecord*>> settled_;  // Also of later segments.
  std::map<ReplyKey, std::string> replies_;                      // As first committed.
  std::set<ReplyKey> may_change_;                                // A record of them is lost.
  bool has_lost_database_ = false;
};

// The simulated pools have no trusted machine, so too few votes need one of the researcher's own.
class UncheckedRepliesAreHeld final : public Checker {
 public:
  using Checker::Checker;
  void on_acknowledged(const KnownRecord& known) override {
    const pb::JobRow* row = find_open_job(world_, known.record.job());
    if (row == nullptr || !known.record.has_settled()) return;
    const pb::Settled& settled = known.record.settled();
    if (std::cmp_greater_equal(settled.votes_size(), row->request().redundancy())) return;
    for (const std::string& digest : settled.votes()) {
      const KnownRecord* vote = ledger_.find_vote(known.record, digest);
      if (vote != nullptr && vote->owner == row->researcher()) return;
    }
    wrong(name_of_reply({row->job(), settled.item()}) + " is settled with too few votes");
  }
};

}  // namespace

void add_checkers_of_open_jobs(AllCheckers& all) {
  all.add<RepliesAreFinal>("an appended item gets one reply");
  all.add<UncheckedRepliesAreHeld>("a stranger's unchecked reply is held");
}

}  // namespace muster::sim
