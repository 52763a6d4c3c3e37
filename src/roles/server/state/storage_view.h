#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "roles/server/state/copy_watch.h"
#include "roles/server/state/job_table.h"
#include "roles/server/state/kept_runs.h"
#include "roles/server/state/loans.h"
#include "roles/server/state/nodes.h"
#include "roles/server/state/pending.h"
#include "roles/server/state/standings.h"
#include "roles/server/state/start.h"

namespace muster::roles::server {

// Which stores count: members are read and acknowledge, joiners acknowledge and copy. Kept at so
// many as are wanted, changed in numbered steps; each is committed before anybody hears of it, and
// one whose outcome is unknown is written until it is there: nothing else may take its number.
//
// Whoever is down, has another store than it had, cannot be written or has not done its duty
// leaves; who has just gone is waited for. The last members stay until another machine can store.
// Places are filled one joiner at a time: by an idle machine, or by a lent one that is to work off
// its leases first (retiring), and by whoever is there when there is no store at all. A joiner that
// does not copy makes room for another.
//
// A short-lived worker is chosen only if no other machine can store, and is replaced when one can.
//
// A member that is leaving makes room once so many as are wanted besides it hold a copy.
//
// When the last member leaves, the view says which records may be lost. If a member that was given
// up returns with its store while such runs are retained, it joins even a full view. Once it is a
// member, another member makes room. Live runs do not need it, because the database has their
// answers.
//
// Looks at the parts of the pool, which outlive it, and notes in the standings who lapses.
//
// Invariants: members and joiners are each listed once, and never more of both than are wanted,
// besides those that are leaving, have come back since or are short-lived; one change is being
// written at a time.
//
// A storage node has a deadline for each duty. Each 12 KiB of records extend it by 1 s, which a
// link of 16 KiB/s achieves (time_earned()). For a copy, that rate is divided by the live runs plus
// two, and by four at most. For a feed it is divided by four. A node is suspended in these cases:
// - It neither acknowledges nor feeds for 8 s while the server is reachable, or owes one record for
//   10 s. The coordinator reports it with SilentStore.
// - Its unfinished feed falls 32 s behind, which allows for large records of other transfers ahead
//   of it. The only member is excused from these first two rules while a joiner gets its records
//   fast enough.
// - It feeds an unsigned record, or an answer that nobody requested in this epoch.
// - It and another member differ for 60 s plus 20 s per live run. The one involved in more disputes
//   is suspended, or else the one that lacks the record.
// - As a joiner, it falls behind by 60 s plus 0.25 s per retained run. Both the joiner and the
//   members must report the bytes (CopyWatch).
// - Two joiners report that their copy from it fell 20 s behind. What it copies from them counts as
//   progress too.
// A suspended node leaves the view for a minute, doubled each further time, and keeps its other
// duties. A disk that does not respond for 10 s counts as unwritable.
class StorageView {
 public:
  // How far a joiner's copy may fall behind (CopyWatch), further each time it was in vain. Each
  // retained run adds to it, because a run costs a round trip however small it is.
  static constexpr Duration kCopyWait = seconds(60), kCopyWaitOfRun = milliseconds(250);
  static constexpr Duration kSearchEvery = seconds(1);
  static constexpr Duration kIdleWait = seconds(5);  // For an idle machine, before one that works.

  struct Pool {
    const Nodes& nodes;
    const Loans& loans;
    Standings& standings;
    const KeptRuns& kept;
    const JobTable& jobs;
    const Start& start;
  };
  // As it was written by a server before. Until `keep_from` nobody is missed, nor chosen.
  StorageView(pb::View view, uint32_t wanted, Instant keep_from, Pool pool, WriteIds& ids)
      : pool_(pool),
        wanted_(wanted),
        keep_from_(keep_from),
        view_(std::move(view)),
        pending_(ids) {}

  [[nodiscard]] const pb::View& view() const { return view_; }
  [[nodiscard]] bool contains(const std::string& machine) const;
  [[nodiscard]] std::vector<std::string> machines() const;  // Members, then joiners.
  // "storage" or "joining storage", for a person; empty: neither.
  [[nodiscard]] std::string describe(const std::string& machine) const;
  // Nothing is gained by its staying: it is not listed, or nobody is there who could take its
  // place. That somebody is holds for kSearchEvery: it means to look at every machine there is.
  [[nodiscard]] bool may_leave(Instant now, const std::string& machine);
  // The joiner's latest report; null: there is none.
  [[nodiscard]] const pb::CopyProgress* copy_progress() const;
  // Whether it is the only member, and a joiner is getting its records fast enough. Its link may
  // then be too full for a coordinator's deadlines, and the records would be lost with it.
  [[nodiscard]] bool is_handing_over(Instant now, const std::string& machine) const;
  // The machine that gets no more leases, to become a store then; empty: none.
  [[nodiscard]] const std::string& retiring() const { return retiring_; }

  // ---- What is heard.

  // Somebody may be free, or there, who was not before. Without this whoever could become a store
  // is looked for every kSearchEvery alone: it means to look at every machine there is.
  void note_change() { search_from_ = {}; }
  void note_back(Instant now, const std::string& machine);
  // Nobody can have heard of it yet what it does now. Once a minute, however often it comes back.
  [[nodiscard]] bool has_just_come(Instant now, const std::string& machine) const;
  // Its line is gone, it was heard last at that moment, and it may be back soon.
  void note_gone(const std::string& machine, Instant heard);
  // What was not heard while this process stood still was not silence.
  void excuse(Instant now);
  // The joiner holds what the members of this view had.
  void on_caught_up(Instant now, const std::string& machine, const pb::CaughtUp& caught_up,
                    Effects& effects);
  void on_copy_progress(Instant now, const std::string& machine, const pb::CopyProgress& progress);
  // The joiner says that it can copy nothing from the member. One's word may be as wrong as the
  // member: when a second one says the same, it is the member. A joiner takes its word back by
  // keeping up again, or by leaving before its deadline.
  void on_silent_source(Instant now, const std::string& joiner, const std::string& member,
                        Effects& effects);

  // ---- What is done.

  // Changes what has to be changed. Returns the machine that is to retire from now on, if any: its
  // job's coordinator is to be told.
  [[nodiscard]] std::string keep(Instant now, Effects& effects);
  enum class Written { kNotAView, kNotYet, kNewView };
  [[nodiscard]] Written settle(Instant now, const Stored& stored, Effects& effects);
  [[nodiscard]] size_t writing() const { return pending_.size(); }

  // Looks at all of it (checked).
  void check() const;

 private:
  enum class Among { kIdle, kLent };
  [[nodiscard]] bool is_joining(const std::string& machine) const;
  [[nodiscard]] bool is_there(Instant now, const pb::Member& member) const;
  [[nodiscard]] bool is_whole(Instant now) const;
  [[nodiscard]] pb::View still_there(Instant now, std::string& lost) const;
  [[nodiscard]] bool may_store(const std::string& machine, const Nodes::Node& node) const;
  [[nodiscard]] std::string best(Instant now, Among among, bool even_lapsed = false) const;
  [[nodiscard]] std::string choose(Instant now, bool has_none) const;
  [[nodiscard]] bool is_leaving(const std::string& machine) const;
  [[nodiscard]] bool is_short_lived(const std::string& machine) const;
  [[nodiscard]] bool has_lasting_candidate(Instant now) const;
  [[nodiscard]] bool may_return(Instant now, const pb::Member& member) const;
  [[nodiscard]] bool awaits_members(Instant now, const pb::View& next, Effects& effects);
  [[nodiscard]] std::string one_to_let_go(const pb::View& next) const;
  [[nodiscard]] bool may_be_replaced(Instant now) const;
  [[nodiscard]] std::string returned_member(Instant now) const;
  void track_lost_records(Instant now, const pb::View& next);
  void note_new_member(const pb::Member& member);
  [[nodiscard]] bool has_live_runs_on_joiner(const pb::View& next) const;
  [[nodiscard]] size_t live_runs_with_records() const;
  void note_loss(Instant now, pb::View& next, Effects& effects);
  void add_joiner(const std::string& machine, pb::View next, Effects& effects);
  bool may_change(Instant now, Effects& effects);
  std::string retire_one(Instant now, Effects& effects);
  void watch_joiner(Instant now, Effects& effects);
  void write(pb::View view, Effects& effects);

  Pool pool_;
  uint32_t wanted_;
  Instant keep_from_;
  pb::View view_;  // As committed.
  Pending<pb::View> pending_;
  Instant due_{};                              // Of the next change, after one that failed.
  Instant search_from_{};                      // For another store, after one in vain.
  Instant has_successor_until_{};              // For a member that is leaving.
  std::map<std::string, Instant> gone_since_;  // Members not there: when they were last heard.
  std::map<std::string, Instant> back_since_;  // Of those listed, for has_just_come().
  std::optional<Instant> short_since_;         // Of a store, and no machine is idle.
  std::string retiring_;
  std::optional<CopyWatch> copy_;  // Of the joiner of view_.
  // Joiners that a member let copy nothing, since one last could.
  std::map<std::string, std::set<std::string>> not_served_;
  struct FormerMember {
    pb::Member member;
    uint64_t last_view = 0;
  };
  // Members that have left since one last came. Nodes that fail together leave one by one.
  std::vector<FormerMember> dropped_;
  std::vector<FormerMember> given_up_;  // The same when the last member left.
  pb::RecordLoss earlier_loss_;         // The view's, before they were given up.
  std::string recovered_from_;  // The member that brought them back. The others copy from it.
};

}  // namespace muster::roles::server
