// How items are settled, and what numbers come of it.
#include "sim/checkers/checkers.h"

#include <algorithm>
#include <iterator>

#include "eval/tasks/evaluate.h"
#include "roles/coordinator/voting/item_votes.h"
#include "sim/checkers/read_answers.h"
#include "sim/world/stand_in_long_text.h"
#include "sim/world/stand_in_tasks.h"
#include "sim/world/stand_in_text.h"
#include "wire/pages/item_requests.h"
#include "wire/results/item_marks.h"
#include "wire/segments.h"
#include "wire/short_id.h"

namespace muster::sim {
namespace {

using ItemKey = std::tuple<std::string, uint32_t, uint32_t>;  // {job, run, item}

ItemKey item_key(const pb::Record& record, uint32_t item) {
  return {record.job(), record.run(), item};
}

std::string name_of(const ItemKey& key) {
  return "item " + std::to_string(std::get<2>(key)) + " of job " +
         wire::short_id(std::get<0>(key)) + " run " + std::to_string(std::get<1>(key));
}

bool has_swapper(const Plan& plan) {
  return std::any_of(plan.nodes.begin(), plan.nodes.end(),
                     [](const NodePlan& node) { return node.lie == kSwapsChoices; });
}

// Liars who say the same, or one vote an item: then a wrong value may win, of what they were
// asked.
bool only_liars_voted(const pb::Record& verdict, World& world, Ledger& ledger) {
  const pb::Settled& settled = verdict.settled();
  return std::all_of(settled.votes().begin(), settled.votes().end(), [&](const auto& vote) {
    const KnownRecord* known = ledger.find_vote(verdict, vote);
    const Node* voter = known == nullptr ? nullptr : world.find(known->author);
    const bool lies = voter != nullptr && (!voter->engine.lie.empty() || voter->insider);
    return lies && ledger.was_asked(*known);
  });
}

// The items of a job in order, over all its tasks.
class JobItems {
 public:
  explicit JobItems(const pb::JobRequest& request) : tasks_(*stand_in_tasks(request)) {
    for (size_t task = 0; task < tasks_->size(); ++task) {
      for (size_t i = 0; i < (*tasks_)[task].items.size(); ++i) items_.emplace_back(task, i);
    }
  }
  [[nodiscard]] size_t size() const { return items_.size(); }
  [[nodiscard]] eval::Item item(size_t i) const {
    return (*tasks_)[task(i)].items[items_[i].second];
  }
  [[nodiscard]] size_t task(size_t i) const { return items_[i].first; }
  [[nodiscard]] const roles::FrozenTasks& tasks() const { return *tasks_; }

 private:
  std::shared_ptr<const roles::FrozenTasks> tasks_;
  std::vector<std::pair<size_t, size_t>> items_;  // The task, and the index in it.
};

// The responses that a result must have for an item, or none if a verdict is missing.
// `find(index, digest)` gives the verdict on a later segment, or null.
template <typename Find>
std::vector<pb::Response> whole_value(const pb::Settled& first, const JobItems& items,
                                      const Find& find) {
  std::vector<pb::Response> value;
  for (const pb::Response& response : first.responses()) {
    value.push_back(wire::without_voting_fields(response));
  }
  if (value.empty() || !value.front().continues()) return value;
  const std::string digest(eval::request_digest(items.item(first.item()).requests).view());
  pb::Response text;
  for (const pb::Settled* segment = &first; segment != nullptr;) {
    wire::append_segment(segment->responses(0), text);
    if (!text.continues()) return {text};
    segment = find(segment->item() + static_cast<uint32_t>(items.size()),
                   wire::segment_digest(digest, text.token_ids()));
  }
  return {};
}

// The items that a run's coordinator has last reported as taken from the database.
class ReusedItems {
 public:
  void on_committed(const roles::Change& change, const ServerDisk& database) {
    const auto* save = std::get_if<roles::SaveItems>(&change);
    if (save == nullptr || !database.rows.contains(save->job)) return;
    const auto& tasks = database.rows.at(save->job).request().tasks();
    const auto task = std::find(tasks.begin(), tasks.end(), save->chunk.task()) - tasks.begin();
    uint32_t index = static_cast<uint32_t>(task) * save->chunk.items() + save->chunk.first();
    for (const pb::ItemResult& item : save->chunk.results()) {
      const ItemKey key{save->job, save->run, index++};
      if (item.has_reused_from()) {
        values_[key] = item.responses(0);
      } else if (wire::is_settled(item.marks())) {
        values_.erase(key);
      }
    }
  }
  // Its first response. Null if the coordinator has settled the item itself.
  [[nodiscard]] const pb::Response* find(const ItemKey& key) const {
    const auto found = values_.find(key);
    return found == values_.end() ? nullptr : &found->second;
  }

 private:
  std::map<ItemKey, pb::Response> values_;
};

// A settled item never changes, neither value nor votes, while one store that acknowledged it
// survives, unless it rests on one vote that another contradicts. Nobody is held to it once a
// database was lost: a run may have begun twice then, under the same epochs, and the stores hold
// what came of both.
class SettledNeverChanges final : public Checker {
 public:
  using Checker::Checker;
  void on_acknowledged(const KnownRecord& known) override {
    if (database_lost_) return;
    if (!known.record.has_settled() || !is_held(ledger_.view(), known.digest)) return;
    const ItemKey key = item_key(known.record, known.record.settled().item());
    const std::string verdict = known.record.settled().SerializeAsString();
    auto [entry, is_new] = settled_.try_emplace({key, known.record.settled().request_digest()},
                                                First{verdict, &known});
    if (!is_new && entry->second.verdict != verdict) {
      const pb::Record& before = entry->second.known->record;
      // The record of the contradicted value may be acknowledged again.
      const bool is_older = known.record.epoch() <= before.epoch() &&
                            known.record.settled().votes_size() < before.settled().votes_size();
      // Its only copy may have rotted.
      const bool has_survived = is_held(ledger_.view(), entry->second.known->digest);
      if (has_survived && !is_contradicted(is_older ? known.record : before))
        wrong(name_of(key) + " was settled otherwise before");
      if (is_older) return;
    }
    entry->second = {verdict, &known};
  }
  // What no store of the view holds any more is lost with those who had it, even should one of them
  // come back later.
  void on_committed(const Node&, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveView>(&change);
    if (save == nullptr) return;
    std::erase_if(settled_, [&](const auto& entry) {
      return !is_held(save->view, entry.second.known->digest);
    });
  }
  void on_database_lost() override { database_lost_ = true; }

 private:
  struct First {
    std::string verdict;
    const KnownRecord* known;  // The record that was acknowledged last.
  };
  // The machines of one owner may count as one vote.
  bool is_contradicted(const pb::Record& record) {
    const KnownRecord* first = ledger_.find_vote(record, record.settled().votes(0));
    for (const std::string& digest : record.settled().votes()) {
      const KnownRecord* vote = ledger_.find_vote(record, digest);
      if (vote == nullptr || first == nullptr || vote->owner != first->owner) return false;
    }
    const auto& answers = ledger_.answers_to(wire::run_key(record), record.settled().item());
    for (const KnownRecord* a : answers) {
      for (const KnownRecord* b : answers) {
        if (a->author == b->author || !ledger_.was_asked(*a) || !ledger_.was_asked(*b)) continue;
        const auto one = as_vote(*a), other = as_vote(*b);
        const double tolerance = std::max(1e-4, std::min(one.tolerance, other.tolerance));
        if (contradicts(one, other, tolerance)) return true;
      }
    }
    return false;
  }
  std::map<std::pair<ItemKey, std::string>, First> settled_;  // A segment also by its prefix.
  bool database_lost_ = false;
};

// An item is settled by votes of distinct machines that agree, and by enough of them.
class VotesAreSound final : public Checker {
 public:
  using Checker::Checker;
  void on_acknowledged(const KnownRecord& known) override {
    // Also where only intruders' stores have it.
    if (known.record.has_answer()) note_vote(known);
    if (!known.record.has_settled() ||
        !checked_.emplace(known.digest, known.record.settled().item()).second)
      return;
    const pb::Settled& settled = known.record.settled();
    const ItemKey key = item_key(known.record, settled.item());
    std::set<std::string> machines, owners, models;
    for (const std::string& bytes : settled.votes()) {
      const KnownRecord* vote = ledger_.find_vote(known.record, bytes);
      const bool is_vote = vote != nullptr && vote->record.job() == known.record.job() &&
                           vote->record.run() == known.record.run();
      if (!is_vote) return wrong(name_of(key) + " counts something that is no vote on it");
      if (!ledger_.was_asked(*vote))
        return wrong(name_of(key) + " counts a vote that nobody asked for");
      const auto& responses = vote->record.answer().responses();
      if (settled.votes_size() > 1 &&
          std::any_of(responses.begin(), responses.end(), is_unchecked)) {
        return wrong(name_of(key) + " counts a check that was not computed");
      }
      owners.insert(vote->owner);
      if (const auto& model = vote->record.answer().model_digest(); !model.empty()) {
        models.insert(model);
      }
      if (!machines.insert(vote->author).second) {
        return wrong(name_of(key) + " counts two votes of one machine");
      }
    }
    if (models.size() > 1) {
      return wrong(name_of(key) +
                   " counts votes of models that were not loaded from the same bytes");
    }
    if (machines.empty()) return wrong(name_of(key) + " is settled without a vote");
    const Instant then = first_written_[verdict_of(known.record)];
    const bool many = has_many_owners(known.record.job(), then) &&
                      another_could_vote(known.record, settled.item(), owners, then);
    if (settled.trusted_alone()) return;  // See checkers_of_lone_answers.cc.
    check_count(key, many ? owners.size() : machines.size());
  }
  void on_stored(const Node&, const roles::RecordChange& change) override {
    for (const KnownRecord* known : ledger_.entries_of(change)) {
      if (known->record.has_answer()) note_answer(*known);
      if (!known->record.has_settled()) continue;
      first_written_.try_emplace(verdict_of(known->record), world_.now());
    }
  }

 private:
  // The same under whatever epoch: what a successor adopts was settled by the rules of its time.
  static std::string verdict_of(const pb::Record& record) {
    std::string verdict = name_of(item_key(record, record.settled().item()));
    for (const std::string& vote : record.settled().votes()) verdict += vote;
    return verdict;
  }
  // The server had told so for long enough that whoever settled had heard it.
  bool has_many_owners(const std::string& job, Instant then) const {
    auto since = many_since_.find(job);
    return since != many_since_.end() && then - since->second > seconds(10);
  }
  void note_answer(const KnownRecord& known) {
    answered_[wire::run_key(known.record)][known.author] = {known.owner, world_.now()};
    note_vote(known);
  }
  void note_vote(const KnownRecord& known) {
    auto& votes = voted_[item_key(known.record, known.record.answer().item())];
    const auto [vote, is_new] = votes.try_emplace(known.author);
    if (is_new) vote->second = known.owner;
  }
  // Some machine of an owner who has not voted was at work for this run just then. An intruder may
  // have said that it cannot. For a full item nobody else is asked: an owner who was outvoted on it
  // has no vote to add. Nor has an owner who agrees, but whose answer was too late to count.
  bool another_could_vote(const pb::Record& record, uint32_t item, std::set<std::string> owners,
                          Instant then) {
    const auto value = as_vote(*ledger_.find_vote(record, record.settled().votes(0)));
    for (const KnownRecord* answer : ledger_.answers_to(wire::run_key(record), item)) {
      if (owners.contains(answer->owner) || !ledger_.was_asked(*answer)) continue;
      if (is_on_intruders_disk(*answer)) note_vote(*answer);
      if (agree(value, as_vote(*answer), std::max(1e-4, record.settled().tolerance())))
        owners.insert(answer->owner);
    }
    const auto& votes = voted_[item_key(record, item)];
    if (votes.size() >= most_asked(record.job())) {
      for (const auto& [machine, owner] : votes) owners.insert(owner);
    }
    for (const auto& [machine, last] : answered_[{record.job(), record.run()}]) {
      const Node* node = world_.find(machine);
      const bool at_work = (node == nullptr || !node->insider) && last.at <= then &&
                           then - last.at < seconds(3) && lent_[record.job()].contains(machine) &&
                           !failed_.contains({item_key(record, item), machine}) &&
                           !votes.contains(machine);
      if (at_work && !owners.contains(last.owner) && !is_shared(machine)) return true;
    }
    return false;
  }
  // No checker is told of its writes, but the coordinator reads them.
  bool is_on_intruders_disk(const KnownRecord& known) const {
    return std::ranges::any_of(world_.nodes(), [&](const auto& entry) {
      return entry.second->insider && entry.second->records.holds(known.digest);
    });
  }
  size_t most_asked(const std::string& job) const {
    const auto& rows = world_.node("server").database.rows;
    const auto row = rows.find(job);
    if (row == rows.end()) return SIZE_MAX;
    return roles::coordinator::ItemVotes::most_asked(row->second.request().redundancy());
  }
  // Two processes with one key push each other out: nobody waits for them.
  bool is_shared(const std::string& machine) const {
    return std::any_of(plan_.nodes.begin(), plan_.nodes.end(), [&](const NodePlan& node) {
      return !node.key_of.empty() && world_.node(node.key_of).machine == machine;
    });
  }
  void check_count(const ItemKey& key, size_t votes) {
    const auto& rows = world_.node("server").database.rows;
    auto row = rows.find(std::get<0>(key));
    if (row == rows.end() || row->second.run() != std::get<1>(key)) return;
    const pb::JobRequest& request = row->second.request();
    if (votes >= request.redundancy() || request.adaptive()) return;
    // Fewer are right only in a pool that had nobody else for the quorum wait.
    const Duration waited = world_.now() - accepted_[{std::get<0>(key), std::get<1>(key)}];
    // Clocks run up to 2 % fast.
    if (waited * 100 < milliseconds(request.quorum_wait_ms()) * 97) {
      wrong(name_of(key) + " is settled on " + std::to_string(votes) + " votes without waiting");
    }
  }
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (envelope.has_lease_failed()) {
      const pb::LeaseFailed& failed = envelope.lease_failed();
      failed_.emplace(ItemKey{failed.key().job(), failed.key().run(), failed.item()}, node.machine);
    }
    if (!node.is_server()) return;
    if (envelope.has_lend()) {
      const std::string& job = envelope.lend().key().job();
      lent_[job].clear();
      for (const pb::Loan& loan : envelope.lend().loans()) lent_[job].insert(loan.machine());
      envelope.lend().many_owners() ? void(many_since_.try_emplace(job, world_.now()))
                                    : void(many_since_.erase(job));
    }
    if (!envelope.has_submit_reply()) return;
    const auto& reply = envelope.submit_reply();
    if (!reply.has_failure()) accepted_.try_emplace(wire::run_key(reply), world_.now());
  }

  struct LastAnswer {
    std::string owner;
    Instant at{};
  };
  std::map<RunKey, std::map<std::string, LastAnswer>> answered_;  // By machine.
  std::map<std::string, std::set<std::string>> lent_;             // By job.
  std::set<std::pair<ItemKey, std::string>> failed_;              // By machine.
  std::map<ItemKey, std::map<std::string, std::string>> voted_;   // By machine: whose it was.
  std::set<std::pair<Digest, uint32_t>> checked_;
  std::map<RunKey, Instant> accepted_;
  std::map<std::string, Instant> first_written_;  // By verdict.
  std::map<std::string, Instant> many_since_;  // By job: its coordinator was told of many owners.
};

// A job's numbers equal those of one process doing all the work alone.
class NumbersAreRight final : public Checker {
 public:
  using Checker::Checker;
  void on_acknowledged(const KnownRecord& known) override {
    if (!known.record.has_settled()) return;
    const pb::Settled& settled = known.record.settled();
    known_[item_key(known.record, settled.item())].push_back(&known);
  }
  void on_committed(const Node& server, const roles::Change& change) override {
    reused_.on_committed(change, server.database);
    const auto* save = std::get_if<roles::SaveJob>(&change);
    if (save == nullptr || save->row.state() != pb::JOB_STATE_DONE) return;
    if (save->row.request().is_open()) return;
    const pb::JobRow& row = save->row;
    for (const KnownRecord* known : ledger_.acknowledged_across_a_loss()) {
      if (!known->record.has_settled()) continue;
      const ItemKey key = item_key(known->record, known->record.settled().item());
      known_.try_emplace(key, 1, known);
    }
    const JobItems items(row.request());
    std::vector<std::vector<std::vector<eval::Response>>> answers(row.result().tasks_size());
    for (size_t i = 0; i < items.size(); ++i) {
      const auto key = ItemKey(row.job(), row.run(), static_cast<uint32_t>(i));
      auto found = known_.find(key);
      if (found == known_.end()) {
        return wrong("the result counts " + name_of(key) +
                     ", which no acknowledged record settles");
      }
      const pb::Record& verdict = verdict_that_counts(key, found->second);
      const pb::Settled& settled = verdict.settled();
      const std::vector<pb::Response> value(settled.responses().begin(), settled.responses().end());
      // A machine that swaps choices can move a value by one tolerance beyond the honest noise.
      const double noise = plan_.noise * (has_swapper(plan_) ? 1 + 2 * kMaxHonestClaim : 1);
      // Other checkers follow a long text. It never equals its target, nor does its first segment.
      if (!is_long_text(items.item(i).requests.front()) &&
          !is_allowed(settled.numeric_class(), value, items.item(i).requests, noise) &&
          !only_liars_voted(verdict, world_, ledger_)) {
        return wrong(name_of(key) + " has a value that no honest machine of its class gives");
      }
      if (items.task(i) >= answers.size()) return wrong("the result lacks a task");
      answers[items.task(i)].push_back(wire::to_responses(value));
    }
    for (size_t task = 0; task < answers.size(); ++task) {
      const auto metrics = eval::evaluate(items.tasks()[task], answers[task]).scores;
      const auto& told = row.result().tasks(static_cast<int>(task));
      for (size_t m = 0; m < metrics.size(); ++m) {
        if (told.metrics_size() <= static_cast<int>(m) ||
            told.metrics(static_cast<int>(m)).value() != metrics[m].value) {
          return wrong("job " + row.job() + ": " + metrics[m].metric.key() +
                       " is not what its settled items give");
        }
      }
    }
  }

 private:
  // The latest one, unless the value is that of an earlier one and came from the database.
  [[nodiscard]] const pb::Record& verdict_that_counts(
      const ItemKey& key, const std::vector<const KnownRecord*>& verdicts) const {
    const pb::Response* reused = reused_.find(key);
    const auto gives_it = [&](const KnownRecord* known) {
      const pb::Response first = wire::without_voting_fields(known->record.settled().responses(0));
      return reused != nullptr && first.SerializeAsString() == reused->SerializeAsString();
    };
    const auto found = std::find_if(verdicts.rbegin(), verdicts.rend(), gives_it);
    return (found == verdicts.rend() ? verdicts.back() : *found)->record;
  }

  std::map<ItemKey, std::vector<const KnownRecord*>> known_;
  ReusedItems reused_;
};

// A settled text is one that an honest machine may accept, even in a job that never ends.
class NoWrongTextIsSettled final : public Checker {
 public:
  using Checker::Checker;
  void on_send(const Node&, const pb::Envelope& envelope) override {
    if (!envelope.has_grant()) return;
    const pb::JobKey& key = envelope.grant().key();
    for (const pb::ItemRequests& item : envelope.grant().items()) {
      if (item.requests(0).kind() != pb::REQUEST_KIND_GENERATE) continue;
      const ItemKey asked{key.job(), key.run(), item.item()};
      const bool has_digest = !item.prefix().empty() || envelope.grant().is_urgent();
      asked_.try_emplace({asked, has_digest ? item.digest() : ""},
                         wire::unpack_requests(item.requests()).front(),
                         Tokens(item.prefix().begin(), item.prefix().end()));
    }
  }
  void on_acknowledged(const KnownRecord& known) override {
    if (!known.record.has_settled()) return;
    const pb::Settled& settled = known.record.settled();
    const auto asked =
        asked_.find({item_key(known.record, settled.item()), settled.request_digest()});
    if (asked == asked_.end() || only_liars_voted(known.record, world_, ledger_)) return;
    const auto& [question, prefix] = asked->second;
    if (is_long_text(question) ? !is_possible_segment(settled.responses(0), question, prefix)
                               : !is_possible_text(settled.responses(0), question)) {
      wrong(name_of(asked->first.first) + " has a text that no honest machine accepts");
    }
  }

 private:
  std::map<std::pair<ItemKey, std::string>, std::pair<Question, Tokens>> asked_;
};

// One machine neither raises an item's tolerance nor decides a near tie. Two votes that pick
// different choices settle an item only when nobody else could vote for the quorum wait.
class NoiseIsNotExploited final : public Checker {
 public:
  using Checker::Checker;
  void on_stored(const Node&, const roles::RecordChange& change) override {
    if (plan_.noise == 0) return;
    for (const KnownRecord* known : ledger_.entries_of(change)) {
      if (known->record.has_settled()) look_at(known->record);
      if (!known->record.has_answer()) continue;
      voters_[item_key(known->record, known->record.answer().item())].try_emplace(known->author,
                                                                                  world_.now());
    }
  }

 private:
  void look_at(const pb::Record& record) {
    const pb::Settled& settled = record.settled();
    const ItemKey key = item_key(record, settled.item());
    if (settled.tolerance() > kMaxHonestClaim * plan_.noise) {
      return wrong(name_of(key) + " has a tolerance that no honest machine measured");
    }
    const auto& voters = voters_[key];
    if (voters.size() != 2 || settled.votes_size() != 2) return;
    // A third vote may be on an intruder's disk alone.
    const auto is_third = [&](const KnownRecord* answer) {
      return !voters.contains(answer->author) && ledger_.was_asked(*answer);
    };
    if (std::ranges::any_of(ledger_.answers_to(wire::run_key(record), settled.item()), is_third))
      return;
    const Instant first = std::min(voters.begin()->second, voters.rbegin()->second);
    if (world_.now() - first > seconds(4)) return;  // The shortest quorum wait is 5 s.
    std::set<int> choices;
    for (const std::string& bytes : settled.votes()) {
      const KnownRecord* vote = ledger_.find_vote(record, bytes);
      if (vote != nullptr) choices.insert(best_choice(vote->record.answer()));
    }
    if (choices.size() > 1) wrong(name_of(key) + " is a near tie and got no third vote");
  }
  static int best_choice(const pb::Answer& answer) {
    int best = 0;
    for (int i = 1; i < answer.responses_size(); ++i) {
      if (answer.responses(i).loglikelihood() > answer.responses(best).loglikelihood()) best = i;
    }
    return best;
  }
  std::map<ItemKey, std::map<std::string, Instant>> voters_;  // When each answer was first stored.
};

// Of a run that is done the server keeps what became of each item: the settled values as they are
// acknowledged, and by them who was right.
class ItemsAreKept final : public Checker {
 public:
  using Checker::Checker;
  void on_acknowledged(const KnownRecord& known) override {
    if (!known.record.has_settled()) return;
    // By epoch: a store whose disk hung may acknowledge what an earlier coordinator said when a
    // later one has settled the item.
    const ItemKey key = item_key(known.record, known.record.settled().item());
    settled_[{known.record.epoch(), key}] = &known;
  }
  void on_committed(const Node& server, const roles::Change& change) override {
    reused_.on_committed(change, server.database);
    const auto* save = std::get_if<roles::SaveJob>(&change);
    if (save == nullptr || save->row.state() != pb::JOB_STATE_DONE) return;
    if (save->row.request().is_open()) return;
    for (const KnownRecord* known : ledger_.acknowledged_across_a_loss()) {
      if (!known->record.has_settled()) continue;
      const ItemKey key = item_key(known->record, known->record.settled().item());
      settled_.try_emplace({known->record.epoch(), key}, known);
    }
    const JobItems items(save->row.request());
    const auto kept = kept_items(server, save->row);
    if (kept.size() != items.size()) {
      return wrong("job " + save->row.job() + " is done, and of its " +
                   std::to_string(items.size()) + " items " + std::to_string(kept.size()) +
                   " are kept");
    }
    for (size_t i = 0; i < items.size(); ++i) {
      const ItemKey key(save->row.job(), save->row.run(), static_cast<uint32_t>(i));
      const eval::Scoring& scoring = items.tasks()[items.task(i)].scoring;
      uint64_t epoch = save->row.epoch();
      std::string fault = fault_of({epoch, key}, *kept[i], items, scoring);
      // A value from the database was settled under an earlier epoch.
      while (!fault.empty() && reused_.find(key) != nullptr && (epoch = epoch_before(epoch)) > 0)
        fault = fault_of({epoch, key}, *kept[i], items, scoring);
      if (!fault.empty()) return wrong(name_of(key) + fault);
    }
  }

 private:
  // In the order of the items.
  static std::vector<const pb::ItemResult*> kept_items(const Node& server, const pb::JobRow& row) {
    std::vector<const pb::ItemResult*> kept;
    for (const std::string& task : row.request().tasks()) {
      const size_t first = kept.size();
      for (uint32_t number = 0;; ++number) {
        const auto chunk = server.database.items.find({row.job(), row.run(), task, number});
        const bool follows =
            chunk != server.database.items.end() && chunk->second.first() == kept.size() - first;
        if (!follows) break;
        for (const pb::ItemResult& result : chunk->second.results()) kept.push_back(&result);
      }
    }
    return kept;
  }
  using OfEpoch = std::pair<uint64_t, ItemKey>;
  // The latest earlier one in which an item was settled, or 0. Epochs can jump by billions.
  [[nodiscard]] uint64_t epoch_before(uint64_t epoch) const {
    const auto later = settled_.lower_bound({epoch, {}});
    return later == settled_.begin() ? 0 : std::prev(later)->first.first;
  }
  // Empty if the item is kept as it was settled under that epoch.
  std::string fault_of(const OfEpoch& by, const pb::ItemResult& kept, const JobItems& items,
                       const eval::Scoring& scoring) {
    const auto found = settled_.find(by);
    if (found == settled_.end()) return " is kept, and no acknowledged record settles it";
    const pb::Settled& settled = found->second->record.settled();
    const eval::Item& item = items.item(settled.item());
    const auto value = whole_value(
        settled, items, [&](uint32_t index, const std::string& digest) -> const pb::Settled* {
          const auto later = settled_.find({by.first, item_key(found->second->record, index)});
          if (later == settled_.end()) return nullptr;
          const pb::Settled& segment = later->second->record.settled();
          return segment.request_digest() == digest ? &segment : nullptr;
        });
    bool is_same = kept.responses_size() == std::ssize(value);
    for (int i = 0; is_same && i < kept.responses_size(); ++i) {
      const pb::Response& response = kept.responses(i);
      is_same = response.SerializeAsString() == value[static_cast<size_t>(i)].SerializeAsString();
    }
    const auto responses = wire::to_responses(kept.responses());
    const bool is_right = is_same && eval::judge(scoring, item, responses).is_right();
    const uint32_t right = is_right ? wire::item_mark::kRight : 0;
    is_same &= (kept.marks() & (wire::item_mark::kSettled | wire::item_mark::kRight)) ==
               (wire::item_mark::kSettled | right);
    return is_same ? "" : " is kept otherwise than it was settled";
  }
  std::map<OfEpoch, const KnownRecord*> settled_;
  ReusedItems reused_;
};

}  // namespace

void add_checkers_of_items(AllCheckers& all) {
  all.add<SettledNeverChanges>("a settled item never changes");
  all.add<VotesAreSound>("votes are of distinct machines and enough");
  all.add<NumbersAreRight>("the numbers equal one process alone");
  all.add<NoWrongTextIsSettled>("no wrong text is settled");
  all.add<NoiseIsNotExploited>("one machine cannot exploit a model's noise");
  all.add<ItemsAreKept>("what became of the items is kept");
}

}  // namespace muster::sim
