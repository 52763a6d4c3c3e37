#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "roles/role.h"
#include "roles/server/state/store_lapses.h"
#include "roles/server/state/write_ids.h"

namespace muster::roles::server {

// The latest answer that is held against a machine; null: none is. Of those that were forgiven its
// row keeps one a run, without its `difference`.
const pb::Charge* last_charge(const pb::MachineRow& row);
// Why a machine is quarantined that nobody outvoted.
inline constexpr char kAskedFor[] = "an operator asked for it";

// What is held against each machine, whether it is there or not: that it was outvoted, that it said
// what it may not, that it did not do its duty as a store.
//
// A charge is written into the machine's row, and answered when it is there. It is a strike, unless
// the machine had agreed with others on kForgivenBy items since the one before; so many strikes are
// quarantine: no vote of the machine counts, and it is lent no more, until it is pardoned. Whoever
// says what he may not, as this server saw itself, is quarantined as soon as it is too much
// (banished), before a row says so, and does not store either; that is written until it is there,
// so that a restart forgives nobody. What others say of a machine is
// counted, and held against nobody.
//
// Bounds: kMostCharges of a machine; kMostWaiting charges of one whose row is on its way, what
// finds no room is reported again by whoever reported it.
//
// Invariants: one change of a machine's row is written at a time; replies and charges wait only
// while it is.
class Standings {
 public:
  static constexpr uint64_t kForgivenBy = 200;
  static constexpr int kMostCharges = 20;
  static constexpr size_t kMostWaiting = 20;
  static constexpr size_t kMostRefusals = 10;  // In kRefusalWindow: more are too much.
  static constexpr Duration kRefusalWindow = seconds(60);

  // `quarantine_after` strikes; 0: never.
  Standings(uint32_t quarantine_after, WriteIds& ids)
      : quarantine_after_(quarantine_after), ids_(ids) {}
  // As it was written by a server before.
  void restore(pb::MachineRow row);

  // ---- How a machine behaves.

  // It said what it may not, so many times. In the row now and then.
  void note_refusal(Instant now, const std::string& machine, const std::string& what,
                    uint32_t times, Effects& effects);
  // Seen by this server itself: whether that is too much. If so it counts from the beginning.
  [[nodiscard]] bool is_too_much(Instant now, const std::string& machine, uint32_t times);
  void banish(const std::string& machine, const std::string& what, Effects& effects);
  // For recording how it failed as a storage node. The machine is known from then on.
  StoreLapses& mutable_store(const std::string& machine);

  // ---- What its answers are worth.

  // The charge is to be written: it is not in the row, and none is on its way.
  [[nodiscard]] bool is_news(const pb::Charge& charge) const;
  // Answers the coordinator `from` once the charge is in the machine's row.
  void add_charge(const std::string& from, const pb::ReportCharge& report, Effects& effects);
  // Not precious: what is lost here, the machine earns again. `owner_of` says whose a machine is;
  // empty: that is not known now, and stays as it was.
  using OwnerOf = std::function<std::string(const std::string& machine)>;
  void add_tallies(const std::vector<pb::Tally>& tallies, const OwnerOf& owner_of,
                   Effects& effects);
  // Answers the client, once it is written, or cannot be, or at once. Of what was seen until then;
  // for outvoted answers it holds until their run is over, whose next coordinator names them again.
  void pardon(const std::string& client, const pb::Pardon& pardon, int64_t now_ms,
              Effects& effects);
  // The same of one that is to be here no more, or only until it holds nothing. `now_ms`: Unix
  // time. `by_owner` names the owner if the request is theirs; they can then undo it with resume().
  void remove(const std::string& client, const std::string& machine, int64_t now_ms,
              Effects& effects, const std::string& by_owner = "");
  void drain(const std::string& client, const std::string& machine, int64_t now_ms,
             Effects& effects, const std::string& by_owner = "");
  // The machine stays connected and gets no work until it is resumed, or for `length` if that is
  // not zero. This replaces the end of an earlier pause.
  void pause(const std::string& client, const std::string& machine, int64_t now_ms,
             Effects& effects, std::chrono::seconds length = {});
  // Ends the pauses whose time is up, and wakes for the next one. Nothing else in the rows changes.
  void end_pauses(Instant now, int64_t now_ms, Effects& effects);
  // Records whether the operator vouches for the machine (trust.h).
  void trust(const std::string& client, const std::string& machine, bool trusted, Effects& effects);
  // Ends a pause, and a drain or removal that the owner asked for. Strikes and a quarantine stay.
  void resume(const std::string& client, const std::string& machine, Effects& effects);
  // The same without a reply, for a machine that its owner has removed. kTryLater.
  Status add_again(const std::string& machine, Effects& effects);
  // An operator's word against it: it is lent no more.
  void quarantine(const std::string& client, const std::string& machine, Effects& effects);
  // One that was drained holds nothing: it is removed, unless its row is on its way.
  void end_drain(Instant now, const std::string& machine, int64_t now_ms, Effects& effects);

  // ---- A row was written, or not.

  struct Settled {
    std::string machine;
    bool is_quarantined = false, is_drained = false, is_removed = false;  // By this.
    bool is_distrusted = false;  // By this; see roles/distrust.h.
    bool is_pardoned = false;
    bool is_paused_or_resumed = false;                             // Or its pause has another end.
    bool is_trusted = false;                                       // By this.
    std::vector<std::pair<std::string, pb::ReportCharge>> waited;  // To be looked at again.
  };
  // None: it was no row of a machine. What could not be written is asked for again by whoever
  // asked, and its outcome may be unknown: the next row says all again.
  std::optional<Settled> settle(Instant now, const Stored& stored, Effects& effects);
  // Writes who is banished and not yet so by his row; wakes for what could not be written.
  void keep(Instant now, Effects& effects);
  [[nodiscard]] size_t writing() const { return writes_.size(); }
  // When what is to be in the machine's row was tried first, however often it is until one is
  // committed: what could not be written, or may have been, is one fact. `now_ms`: Unix time, at
  // this attempt.
  int64_t first_tried_ms(const std::string& machine, int64_t now_ms);

  // ---- How things stand.

  [[nodiscard]] bool is_quarantined(const std::string& machine) const;
  [[nodiscard]] bool is_paused(const std::string& machine) const {
    return paused_.contains(machine);
  }
  [[nodiscard]] bool is_banished(const std::string& machine) const;
  // As committed; null: nothing is known of it.
  [[nodiscard]] const pb::MachineRow* row_of(const std::string& machine) const;
  // They are to be removed once they hold nothing.
  [[nodiscard]] const std::set<std::string>& draining() const { return draining_; }
  // kPermission, in words: it is let in no more.
  [[nodiscard]] Status may_be_here(const std::string& machine) const;
  [[nodiscard]] const StoreLapses& store(const std::string& machine) const;
  // It is not to be in the view now.
  [[nodiscard]] bool has_lapsed(Instant now, const std::string& machine) const;
  [[nodiscard]] uint64_t agreed(const std::string& machine) const;  // Items in a row.
  [[nodiscard]] std::vector<std::string> named(const std::string& prefix) const;
  // Those whose votes count again since this Unix time, or a later one.
  [[nodiscard]] std::vector<std::string> pardoned_since(int64_t since_ms) const;
  // Those that are lent, or let in, no more.
  [[nodiscard]] const std::set<std::string>& excluded() const { return excluded_; }

  // ---- In words, for a person.

  // Appended to how a machine is: why it is lent no more, and how it was as a store.
  [[nodiscard]] std::string explain(const std::string& machine) const;
  [[nodiscard]] std::string explain_refusals(const std::string& machine) const;
  void describe(pb::Machine& machine) const;

  // Looks at all of it (checked).
  void check() const;

 private:
  struct Reply {
    pb::Envelope when_done;
    pb::Envelope otherwise;  // `to` unset: nothing.
  };
  struct Standing {
    pb::MachineRow row;                                             // As committed.
    std::optional<WriteId> write;                                   // Of the next row.
    int64_t tried_ms = 0;                                           // Unix time; 0: nothing was.
    std::vector<Reply> replies;                                     // To whom asked for that.
    std::vector<std::pair<std::string, pb::ReportCharge>> waiting;  // Until it is written, or not.
    uint64_t refused = 0;                                           // Messages of it.
    std::string refusal;                                            // The last of them.
    Instant note_due{};              // Before it that is not written.
    std::deque<Instant> refused_at;  // What this server saw itself, within a minute.
    bool banished = false;           // For these; as the row, but at once.
    std::optional<StoreLapses> store;

    [[nodiscard]] bool is_excluded() const {
      return row.quarantined() || banished || row.removed_at_ms() != 0;
    }
  };
  Standing& standing_of(const std::string& machine);
  [[nodiscard]] const Standing* find(const std::string& machine) const;
  void write(Standing& standing, pb::MachineRow row, Effects& effects);
  void write_banished(Standing& standing, Effects& effects);
  void ask_for(const std::string& client, pb::MachineRow row, Effects& effects);
  void note_row(const Standing& standing);
  void forgive(Standing& standing);

  uint32_t quarantine_after_;
  WriteIds& ids_;
  std::map<std::string, Standing> standings_;  // By machine: those of which anything is known.
  std::map<WriteId, pb::MachineRow> writes_;
  std::set<std::string> to_banish_;     // Whose rows do not say it yet.
  std::set<std::string> draining_;      // Whose rows say so, and not that they are removed.
  std::set<std::string> paused_;        // Whose rows say so.
  std::set<std::string> excluded_;      // See excluded().
  Instant banish_due_{}, drain_due_{};  // After a row that could not be written.
  // The timed pauses, by their end in Unix time.
  std::set<std::pair<int64_t, std::string>> pause_ends_;
};

}  // namespace muster::roles::server
