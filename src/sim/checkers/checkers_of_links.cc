// What the pool promises on links that take time.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/checkers/checkers.h"
#include "sim/world/history.h"

namespace muster::sim {
namespace {

// Every planned link is at least as fast as kSlowestLink. So a machine that is found too slow or
// silent must have had another cause: a fault, bad weather or an intruder.
class NoLinkSuspends final : public Checker {
 public:
  using Checker::Checker;
  void on_note(const Node& node, const roles::Note& note) override {
    if (!node.is_server() || note.level != roles::Note::Level::kWarning) return;
    const auto says = [&](const char* words) { return note.text.find(words) != std::string::npos; };
    const bool is_of_copy = says("has not copied") || says("does not let other");
    const Node* blamed = world_.find(note.about.machine);
    if (blamed == nullptr || !(is_of_copy || says(" for 8 s"))) return;
    // A copy's deadline is a minute and more, and it depends on other storage nodes.
    const bool has_cause = is_of_copy ? was_disturbed(world_.now() - seconds(90), "")
                                      : was_disturbed(world_.now() - seconds(30), blamed->name);
    if (has_cause) return;
    wrong(blamed->name + " has " + std::to_string(blamed->line.bytes_per_second >> 10) +
          " KiB/s, but " + note.text);
  }

 private:
  // Whether something may have hindered this worker since then; any worker, if the name is empty.
  [[nodiscard]] bool was_disturbed(Instant since, const std::string& worker) const {
    const Weather& weather = plan_.weather;
    const bool is_rough = weather.lost_per_mille > 0 || weather.late_per_mille > 0 ||
                          weather.repeated_per_mille > 0 || weather.jitter > milliseconds(50);
    const auto is_odd = [](const NodePlan& node) {
      return !node.acts.empty() || !node.key_of.empty();
    };
    const auto hinders = [&](const Fault& fault) {
      const bool is_of_other_worker =
          !worker.empty() && fault.node != worker && fault.node.starts_with('w');
      const bool is_recent = fault.at <= world_.now() && (fault.for_good || fault.until >= since);
      // A wiped node leaves the view, and hinders no copy.
      return is_recent && !is_of_other_worker &&
             (fault.kind != FaultKind::kWipe || !worker.empty());
    };
    return (is_rough && since < plan_.healed) || std::ranges::any_of(plan_.nodes, is_odd) ||
           std::ranges::any_of(plan_.faults, hinders);
  }
};

// A member holds every acknowledged record of the live runs, and every record of the old ones,
// unless a view has said since that such records were lost. Nobody is held to that once a member
// may have lied, and each rotten record may be missing.
class CopyIsWhole final : public Checker {
 public:
  using Checker::Checker;
  void on_started(const Node& node) override {
    // Until the restored server starts, stores acknowledge records of runs that it does not know.
    // They delete those, and a repeated submission then begins a run of the same name.
    if (node.is_server() && std::exchange(awaits_restored_server_, false))
      forgotten_.insert(ledger_.acknowledged().begin(), ledger_.acknowledged().end());
    if (!old_.empty() || is_old_lost_) return;
    for (const roles::StoredRecord& record : node.records.records()) {
      if (is_of_old_run(record)) old_.push_back(record.digest);
    }
  }
  void on_committed(const Node&, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveView>(&change);
    if (save == nullptr) return;
    note_loss(save->view);
    for (const pb::Member& member : save->view.members())
      has_had_liar_ |= world_.find(member.machine())->insider != nullptr;
    if (has_had_liar_ || struck(FaultKind::kLyingStore) > 0) return;
    for (const Node* member : members()) look_at(*member);
  }
  void on_database_lost() override {
    is_old_lost_ = awaits_restored_server_ = true;
    lost_before_ = 0;
  }

 private:
  void note_loss(const pb::View& view) {
    if (!view.members().empty()) return;
    if (view.loss().live_runs() > 0) lost_before_ = view.number();
    is_old_lost_ |= view.loss().finished_runs() > 0;
  }
  void look_at(const Node& member) {
    int64_t live = 0, old = 0;
    for (const KnownRecord* acknowledged : ledger_.acknowledged()) {
      const KnownRecord& known = *acknowledged;
      if (known.acknowledged_view < lost_before_ || forgotten_.contains(&known)) continue;
      if (!is_live(wire::run_key(known.record)) || !is_remembered(known.record)) continue;
      live += member.records.holds(known.digest) ? 0 : 1;
    }
    for (const Digest& digest : old_) old += is_old_lost_ || member.records.holds(digest) ? 0 : 1;
    if (live + old <= struck(FaultKind::kRot)) return;
    wrong(member.name + " counts as a copy without " + std::to_string(live) +
          " acknowledged records of live runs and " + std::to_string(old) + " of " +
          std::to_string(old_.size()) + " old records, and no loss is reported");
  }
  [[nodiscard]] int64_t struck(FaultKind kind) const {
    return std::ranges::count_if(plan_.faults, [&](const Fault& fault) {
      return fault.kind == kind && fault.at <= world_.now();
    });
  }

  std::vector<Digest> old_;
  // What was acknowledged under an earlier view may be lost. Its members go on acknowledging until
  // they hear of this one.
  uint64_t lost_before_ = 0;
  bool is_old_lost_ = false;
  bool has_had_liar_ = std::ranges::any_of(
      plan_.nodes, [](const NodePlan& node) { return node.has_old_runs && !node.acts.empty(); });
  bool awaits_restored_server_ = false;
  std::set<const KnownRecord*> forgotten_;
};

}  // namespace

void add_checkers_of_links(AllCheckers& all) {
  all.add<NoLinkSuspends>("no honest machine is suspended for its link");
  all.add<CopyIsWhole>("a copy has every record");
}

}  // namespace muster::sim
