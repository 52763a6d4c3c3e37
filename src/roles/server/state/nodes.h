#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/cause.h"
#include "roles/role.h"

namespace muster::roles::server {

// Who is connected, when to look at whom, and who still has to hear what he is to be.
//
// What a node is told (PoolState) carries a revision, above those of every server before, and is
// repeated until the node has seen it, or a repeat of it: whatever is sent is how things are then.
// A node whose state has changed is stale until it is told, mostly at the end of the step. Any
// message is a sign of life; who gave none for kSilence is silent.
//
// Invariants: each node has one timer, at the first moment at which there is something to do about
// it, once it was told; coordinators() are the nodes with that flag, and
// leaving() those that have said so.
class Nodes {
 public:
  struct Node {
    pb::Hello hello;
    pb::Holder holder;
    Instant heard{};
    uint64_t order = 0;  // Of joining.
    std::optional<pb::MachineUsage> usage;
    std::string store_problem;   // Why its store cannot be written; empty: it can.
    bool holds_records = false;  // It has sent StoreState.holds_records on this connection.

   private:
    friend class Nodes;
    Instant state_due{}, timer{};
    uint64_t sent_revision = 0, seen = 0;  // Of its PoolState: the last news, the last it saw.
    uint64_t store_state = 0;              // Number of the last StoreState.
    bool takes_changes = false;            // As in its last PoolStateSeen.
    bool lists_kept = false;               // As in its last PoolState.
    uint64_t lists_since = 0;              // The first revision on this connection with that value.
  };

  explicit Nodes(uint64_t pool_epoch) : revision_(pool_epoch << 32) {}

  // ---- Who is there.

  // On a new line. It is not there yet (checked).
  void join(Instant now, const std::string& machine, const pb::Hello& hello,
            const pb::Holder& holder = {});
  // The node as it was; none: it is not there.
  std::optional<Node> leave(const std::string& machine);
  [[nodiscard]] const std::map<std::string, Node>& all() const { return nodes_; }
  [[nodiscard]] bool contains(const std::string& machine) const { return nodes_.contains(machine); }
  [[nodiscard]] const Node* find(const std::string& machine) const;
  [[nodiscard]] const std::set<std::string>& coordinators() const { return coordinators_; }

  // ---- Who is refused for its release.

  // A refused machine tries again at least once a minute, so one that stays silent has gone.
  static constexpr Duration kRefusedFor = seconds(150);
  static constexpr size_t kMaxRefused = 10'000;
  struct Refused {
    pb::Hello hello;
    std::string why;
    Instant at{};
  };
  // Returns whether that is news. The entry ends when the machine joins.
  bool refuse(Instant now, const std::string& machine, const pb::Hello& hello,
              const std::string& why);
  void forget_refused(Instant now);
  [[nodiscard]] const std::map<std::string, Refused>& refused() const { return refused_; }
  // Why no coordinator is there to take a job.
  [[nodiscard]] WaitReason coordinator_wait() const;
  // Empty unless no worker is connected and one is refused.
  [[nodiscard]] std::string why_no_worker() const;

  // ---- What is heard of them.

  // Whether it is a node.
  bool hear(Instant now, const std::string& machine);
  // What was not heard while this process stood still was not silence.
  void excuse(Instant now);
  void see(const std::string& machine, uint64_t revision, bool takes_changes = false);
  // Returns whether that is news.
  bool note_holds_records(const std::string& machine) {
    return !std::exchange(nodes_.at(machine).holds_records, true);
  }
  void set_abilities(const std::string& machine, const pb::Abilities& abilities) {
    *nodes_.at(machine).hello.mutable_abilities() = abilities;
  }
  void set_usage(const std::string& machine, const pb::MachineUsage& usage) {
    nodes_.at(machine).usage = usage;
  }
  // It ends soon. Whether that is news.
  bool note_leaving(const std::string& machine);
  // Those who have said so.
  [[nodiscard]] const std::set<std::string>& leaving() const { return leaving_; }
  // Whether it is news: another problem, or none any more, and not said before what was heard last.
  bool note_store(const std::string& machine, const pb::StoreState& state);

  // ---- What they are told.

  void mark_stale(const std::string& machine);
  // Who is marked by this alone may be told later than who is marked by name.
  void mark_all_stale();
  // Those that are to be told now. Of more than `most` only whoever was marked by name, and some
  // others, in turn, when it `is_time`.
  [[nodiscard]] std::vector<std::string> take_stale(size_t most, bool is_time);
  [[nodiscard]] bool has_stale() const { return !stale_.empty(); }
  // Of whatever is repeated until it was seen: an older one came late.
  [[nodiscard]] uint64_t next_revision() { return ++revision_; }
  // The revision whose lists of runs the node has confirmed, so that it needs only the changes
  // since. 0: it needs the whole lists. `lists_kept` is as in its next PoolState.
  [[nodiscard]] uint64_t confirmed_lists(const std::string& machine, bool lists_kept) const;
  enum class Occasion { kNews, kAgain };
  void send_state(Instant now, const std::string& machine, pb::PoolState state, Occasion occasion,
                  Effects& effects);
  // How many have not seen the last news, or are still to be told.
  [[nodiscard]] size_t unseen() const;

  // ---- When to look at whom.

  enum class Due { kIsSilent, kHasNotSeen };
  // Whose time has come first, and what is to be done: it is to leave, or to be told again. None:
  // there is nobody left.
  [[nodiscard]] std::optional<std::pair<std::string, Due>> first_due(Instant now) const;
  // For the first of them; and a while before, so that a process that stands still notices it by
  // this: whoever spoke meanwhile was not silent.
  void wake(Instant now, Effects& effects) const;

  // Looks at all of it (checked).
  void check() const;

 private:
  void set_timer(const std::string& machine, Node& node);
  [[nodiscard]] static Instant due_at(const Node& node);

  std::map<std::string, Node> nodes_;
  std::map<std::string, Refused> refused_;
  Instant next_forgetting_{};
  std::set<std::pair<Instant, std::string>> timers_;
  std::set<std::string> coordinators_, leaving_;
  std::set<std::string> stale_, urgent_;  // Each of the latter is stale.
  std::string taken_last_;                // Of those without hurry; empty: all were taken.
  uint64_t next_order_ = 1;
  uint64_t revision_;  // The last one told.
};

}  // namespace muster::roles::server
