#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/cause.h"
#include "base/result.h"
#include "base/time.h"
#include "roles/coordinator/state/backoffs.h"
#include "roles/coordinator/state/load_times.h"
#include "roles/coordinator/state/machine_speeds.h"
#include "roles/coordinator/state/machine_supply.h"
#include "roles/coordinator/state/machine_trust.h"
#include "roles/repeat.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// The machines of a job: those that are lent to it now, what is known of all that ever were, and
// whether others may yet come.
//
// A lent machine is asked every kRepeatEvery to have the model ready until it says that it has, or
// cannot; one that does not get ready for too long cannot, whatever it says. Who cannot, or takes
// leases and answers none, or comes and goes, is of no use for a while, longer each time; it is
// known as such until it has served.
//
// Invariants: a lent machine is known; one that is ready has a class and may be asked.
class Machines {
 public:
  struct Lent {
    bool ready = false;
    std::string unable;                 // Why it cannot; empty while it may.
    std::string preparing;              // What it does before it is ready: "fetching 12 of 98 MB".
    Repeat prepare;                     // The question whether it has the model.
    Instant not_before{};               // After a failed attempt.
    int failures = 0;                   // Attempts that failed, since the last that did not.
    std::optional<uint32_t> last_item;  // Of the last lease that it was granted.
    Instant preparing_at{};             // When it last reported `preparing`.
    Cause unable_cause{}, preparing_cause{};
    std::optional<Instant> asked_at;     // When `prepare` was last sent.
    std::optional<Duration> round_trip;  // From then until its first reply.
  };
  // Lent to the job now or before.
  struct Known {
    std::string owner;
    std::string numeric_class;        // Since it was ready first.
    std::string note;                 // What it says of the model; empty: nothing.
    std::string fallback;             // The latest pb::Ready.fallback that was not empty.
    bool is_outclassed = false;       // See has_abler_peer().
    int fruitless = 0;                // Leases that came to nothing, since an answer.
    std::set<uint32_t> failed_items;  // Since its last answer.
    uint32_t failed_leases = 0;       // In the whole job.
  };

  explicit Machines(uint64_t epoch, uint64_t model_bytes = 0, size_t votes = 2)
      : epoch_(epoch), votes_(votes), load_times_(model_bytes) {}

  // Takes in those that are lent and were not before; returns them, in the order of the message.
  std::vector<std::string> arrive(Instant now, const pb::Lend& lend, Effects& effects);
  // Those that are not lent any more, in order of name.
  [[nodiscard]] std::vector<std::string> leaving(const pb::Lend& lend) const;
  void leave(const std::string& machine);

  // What a lent machine says; what another does changes nothing.
  void on_preparing(Instant now, const std::string& machine, const std::string& what,
                    Cause cause = {});
  // It has answered the question, or reported on its own.
  void note_reply(Instant now, const std::string& machine);
  void on_ready(const std::string& machine, const std::string& numeric_class);
  // Of a lent machine. Returns whether `fallback` is new.
  bool note_engines(const std::string& machine, uint32_t engines, const std::string& fallback);
  // What one that is ready says of the model: its first word stays. Whether it is the first to say
  // that.
  bool hear_note(const std::string& machine, const std::string& note);

  // Lent machines that have been loading for 30 minutes plus the model's size at 20 MB/s.
  [[nodiscard]] std::vector<std::string> late(Instant now) const;
  // Machines whose status has not changed for two minutes. Progress cannot be verified, so late
  // ones are included if the job has enough ready machines, or else once they fall below 1 MB/s.
  std::vector<std::string> overdue(Instant now);
  // Appends what is due: the question to each that is not ready.
  void send_due(Instant now, const pb::JobKey& key, Effects& effects);

  // It is of no use for now: others may have it, and it is asked again later.
  void give_back(Instant now, const std::string& machine, const Error& why, Effects& effects);
  // It has answered: whatever it could not do before, it is asked at once.
  void on_served(const std::string& machine);
  // One of its leases came to nothing: whether that was once too often, or it was given back
  // before.
  bool note_fruitless(const std::string& machine);
  // It was given back for answering none: whether so many in a row were, since anybody's answer,
  // that it is not the machines.
  bool note_barren(const std::string& machine);
  // It had all the time that there is: once was enough.
  void note_hopeless(const std::string& machine);
  // It is asked whether it is ready before it gets another lease.
  void ask_again(const std::string& machine);
  // After a failed attempt: twice as long after each in a row, up to a bound, and not all machines
  // at once.
  void back_off(Instant now, const std::string& machine);
  void forget_failures(const std::string& machine);
  // The item that it failed on was at fault, so its pause ends.
  void excuse_failure(const std::string& machine, uint32_t item);
  void note_failed_item(const std::string& machine, uint32_t item) {
    known_.at(machine).failed_items.insert(item);
  }
  void note_last_item(const std::string& machine, uint32_t item);
  // These two are as in MachineSpeeds. An answer also ends the machine's series of failures.
  void note_speed(const std::string& machine, size_t bytes, Duration elapsed);
  void note_text(const std::string& machine, const MachineSpeeds::AnsweredText& text);

  [[nodiscard]] const std::map<std::string, Lent>& lent() const { return lent_; }
  [[nodiscard]] const Lent* find(const std::string& machine) const;  // Null: not lent.
  // Rises with each change that may make one able to work, or unable.
  [[nodiscard]] uint64_t changes() const { return changes_ + supply.changes() + speeds.changes(); }
  [[nodiscard]] const std::map<std::string, Known>& known() const { return known_; }
  [[nodiscard]] const Backoffs& backoffs() const { return backoffs_; }
  // Null: it was never lent.
  [[nodiscard]] const std::string* owner(const std::string& machine) const;
  // What it counts as when machines are counted for people. Trusted workers share an owner only if
  // they share a host.
  [[nodiscard]] std::string host_of(const std::string& machine) const {
    return trust.is_vouched_for(machine) ? known_.at(machine).owner : machine;
  }
  // Null: it was never ready.
  [[nodiscard]] const std::string* class_of(const std::string& machine) const;
  // Machines of two owners have had this class, or two of the only owner, or a trusted one. Anybody
  // could have invented another class, to be compared within the tolerance instead of exactly.
  [[nodiscard]] bool is_established(const std::string& numeric_class) const {
    return established_.contains(numeric_class);
  }
  // The established class that most have had. Empty if there is none.
  [[nodiscard]] const std::string& first_class() const { return first_class_; }
  [[nodiscard]] bool any_was_ready() const;
  // Lent, and it may be given a lease once it is free.
  [[nodiscard]] bool may_work(const std::string& machine) const;
  // Lent, and nothing is known of it that says that it cannot serve.
  [[nodiscard]] bool may_serve(const std::string& machine) const;
  // Who takes leases and answers none, or cannot, has no claim to work that others could do.
  [[nodiscard]] bool has_claim(const std::string& machine) const;
  // Lent, and its last lease neither failed nor stalled.
  [[nodiscard]] bool is_reliable(const std::string& machine) const;
  // Lent and loading the model, for the first time and not for long.
  [[nodiscard]] bool is_ready_soon(const std::string& machine, Instant now) const;
  // Lent ones that have been getting ready for long.
  [[nodiscard]] size_t loading_long(Instant now) const;
  // Another machine that could run the job has an engine that reads more models.
  [[nodiscard]] bool has_abler_peer(const std::string& machine) const {
    return known_.at(machine).is_outclassed;
  }

  void check() const;

  // Callers use these parts directly. This class passes each loan on to the last two.
  MachineSupply supply;
  MachineSpeeds speeds;
  MachineTrust trust;

 private:
  [[nodiscard]] bool has_enough_voters() const;
  void rank_classes();
  void hold_back(const std::string& machine, Effects& effects);

  uint64_t epoch_;
  size_t votes_;
  uint64_t changes_ = 0;
  LoadTimes load_times_;
  std::map<std::string, Lent> lent_;
  std::map<std::string, Known> known_;
  std::set<std::string> established_;
  std::string first_class_;
  Backoffs backoffs_;             // Machines that could not serve this job.
  std::set<std::string> barren_;  // Given back for answering none, since anybody's answer.
};

}  // namespace muster::roles::coordinator
