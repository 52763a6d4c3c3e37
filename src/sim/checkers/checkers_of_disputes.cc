// What must follow when two votes on an item differ.
#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/probe.h"
#include "roles/coordinator/voting/votes.h"
#include "roles/database.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/read_answers.h"
#include "sim/world/record_entries.h"
#include "wire/pb.h"
#include "wire/results/notes.h"
#include "wire/short_id.h"

namespace muster::sim {
namespace {

using roles::coordinator::Vote;

// A run that is done has dealt with each disagreement that its last coordinator could know of: in
// the records that it has read, and in the votes that the database had when it took over. Further
// votes have decided the item, and the result lists the vote that lost. The task has a note if the
// machines of one owner alone have outvoted another owner.
class DisagreementsHaveConsequences final : public Checker {
 public:
  using Checker::Checker;

  void on_send(const Node& node, const pb::Envelope& envelope) override {
    if (!is_watching_) return;
    answers_.see(node, envelope);
    if (envelope.has_assign()) note_stored(envelope.assign().row());
    if (envelope.has_lend()) {
      const auto& machines = envelope.lend().quarantined();
      distrusted_.insert(machines.begin(), machines.end());
    }
    if (envelope.from().role() != pb::ROLE_COORDINATOR) return;
    for (const pb::SignedRecord& record : envelope.put().records()) note_verdicts(record);
  }

  void on_committed(const Node& server, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveJob>(&change);
    if (!is_watching_ || save == nullptr || save->row.state() != pb::JOB_STATE_DONE) return;
    const pb::JobRow& row = save->row;
    if (row.request().is_open()) return;
    const auto results = server.database.answers_of(row);
    const Epoch& epoch = epochs_[epoch_key(row)];
    for (const auto& [index, votes] : epoch.known) {
      const auto result = results.find(index % static_cast<uint32_t>(row.total_items()));
      if (result == results.end()) continue;
      const std::string fault = fault_of(row, epoch, index, *result->second);
      if (!fault.empty())
        wrong("item " + std::to_string(index) + " of job " + wire::short_id(row.job()) + fault);
    }
  }

  // A restored server can reuse epoch numbers, which identify the coordinators here.
  void on_database_lost() override { is_watching_ = false; }

 private:
  struct Epoch {
    std::map<uint32_t, std::set<const KnownRecord*>> known;  // By item.
    std::map<uint32_t, int> verdicts;                        // Their votes, by item.
    std::set<std::string> signatures;                        // Of the verdicts' records.
    size_t read = 0;
  };

  void note_stored(const pb::JobRow& row) {
    const auto [epoch, is_new] = epochs_.try_emplace(epoch_key(row));
    if (!is_new) return;
    const auto items = static_cast<uint32_t>(row.total_items());
    for (const auto& [index, item] : world_.stored_answers(row)) {
      for (const pb::OpenVotes& part : item.open_votes()) {
        const uint32_t number = index + part.segment() * items;
        for (const KnownRecord* answer : ledger_.answers_to(wire::run_key(row), number)) {
          if (std::ranges::count(part.votes(), answer->digest.view(), &pb::StoredVote::digest) > 0)
            epoch->second.known[number].insert(answer);
        }
      }
    }
  }

  // The result is computed after the last verdict, so it covers what was read before any of them.
  void note_verdicts(const pb::SignedRecord& signed_record) {
    pb::Record record;
    if (!record.ParseFromString(signed_record.body()) || !record.has_settled()) return;
    Epoch& epoch = epochs_[epoch_key(record)];
    if (!epoch.signatures.insert(signed_record.signature()).second) return;
    for (const pb::Record& entry : record_entries(signed_record))
      epoch.verdicts[entry.settled().item()] = entry.settled().votes_size();
    const ReadAnswers::Answers& read = answers_.of(epoch_key(record));
    if (std::exchange(epoch.read, read.size()) == read.size()) return;
    for (const auto& [key, answer] : read) epoch.known[key.first].insert(answer);
  }

  // Texts may part at a near tie, so only a refuted draft counts.
  [[nodiscard]] bool contradicts(const Vote& later, const Vote& earlier) const {
    if (later.machine == earlier.machine) return false;
    if (later.text != earlier.text) return later.refuted(earlier.text);
    const double tolerance = std::max({roles::coordinator::kMinTolerance, later.tolerance,
                                       earlier.tolerance, kMaxHonestClaim * plan_.noise});
    return !agree(later, earlier, tolerance);
  }

  // The votes that take part in a disagreement. An intruder's answer may be malformed.
  [[nodiscard]] std::vector<Vote> disputed_votes(const std::set<const KnownRecord*>& known) const {
    std::vector<Vote> votes, disputed;
    for (const KnownRecord* answer : known) {
      const Node* author = world_.find(answer->author);
      if (author == nullptr || author->insider || distrusted_.contains(answer->author)) continue;
      if (answer->record.answer().request_digest() == request_digest(known))
        votes.push_back(as_vote(*answer));
    }
    for (const Vote& vote : votes) {
      const auto differs = [&](const Vote& other) {
        return contradicts(vote, other) || contradicts(other, vote);
      };
      if (std::ranges::any_of(votes, differs)) disputed.push_back(vote);
    }
    std::ranges::sort(disputed, {}, &Vote::machine);
    return disputed;
  }

  // Empty if the answers are to segments that follow different texts, of which some were dropped.
  static std::string request_digest(const std::set<const KnownRecord*>& known) {
    const std::string& first = (*known.begin())->record.answer().request_digest();
    const auto is_same = [&](const KnownRecord* answer) {
      return answer->record.answer().request_digest() == first;
    };
    return std::ranges::all_of(known, is_same) ? first : "";
  }

  [[nodiscard]] std::string fault_of(const pb::JobRow& row, const Epoch& epoch, uint32_t index,
                                     const pb::ItemResult& result) const {
    const std::vector<Vote> disputed = disputed_votes(epoch.known.at(index));
    if (disputed.empty()) return "";
    MUSTER_PROBE("a finished job has had a disagreement");
    const auto items = static_cast<uint32_t>(row.total_items());
    const auto task = static_cast<int>(index % items * row.result().tasks_size() / items);
    const std::string note = wire::whole_note(row.result().tasks(task));
    const auto verdict = epoch.verdicts.find(index);
    const auto votes = verdict != epoch.verdicts.end()
                           ? verdict->second
                           : std::ranges::count_if(result.votes(), &pb::ItemVote::agrees);
    if (votes < 2) return " stands on one of two votes that differ";
    if (disputed.front().text != 0 || verdict == epoch.verdicts.end()) return "";
    for (const Vote& vote : disputed) {
      if (std::ranges::count(result.votes(), vote.machine, &pb::ItemVote::machine) == 0)
        return " has lost the vote of " + world_.find(vote.machine)->name;
    }
    return is_won_by_one_owner(result) && note.find("outvoted another owner") == std::string::npos
               ? " is decided by one owner against another, without a note"
               : "";
  }

  // With noise, a vote can be too near to the others to count as outvoted.
  [[nodiscard]] bool is_won_by_one_owner(const pb::ItemResult& result) const {
    std::set<std::string> winners, losers;
    for (const pb::ItemVote& vote : result.votes())
      (vote.agrees() ? winners : losers).insert(vote.owner());
    return plan_.noise == 0 && winners.size() == 1 && !std::ranges::includes(winners, losers);
  }

  bool is_watching_ =
      std::ranges::any_of(plan_.nodes, [](const NodePlan& node) { return !node.lie.empty(); });
  ReadAnswers answers_{ledger_, [this](const pb::Record& record) { return is_remembered(record); }};
  std::map<EpochKey, Epoch> epochs_;
  std::set<std::string> distrusted_;
};

}  // namespace

void add_checkers_of_disputes(AllCheckers& all) {
  all.add<DisagreementsHaveConsequences>("a disagreement has consequences");
}

}  // namespace muster::sim
