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
#include "roles/coordinator/state/batch_limit.h"
#include "roles/coordinator/state/text_meter.h"
#include "roles/repeat.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// The machines of a job: those that are lent to it now, what is known of all that ever were, and
// whether others may yet come.
//
// A lent machine is asked every kRepeatEvery to have the model ready until it says that it has, or
// cannot; one that does not get ready for too long cannot, whatever it says. Who cannot, or takes
// leases and answers none, or comes and goes, is of no use for a while, longer each time; it is
// known as such until it has served. Its speed is measured by the leases it has answered.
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
    double bytes_per_second = 0;        // Of one engine, measured; 0: not yet.
    std::optional<uint32_t> last_item;  // Of the last lease that it was granted.
    double assumed_speed = 0;           // As in pb::Loan, until an attempt fails.
    Instant preparing_at{};             // When it last reported `preparing`.
    Cause unable_cause{}, preparing_cause{};
    uint32_t engines = 1;    // As in pb::Ready. Each computes a lease of its own.
    uint32_t max_texts = 0;  // This and the next are as in pb::TextCapacity.
    uint64_t cache_tokens = 0;
    uint32_t running_texts = 0;  // This and the next are as in pb::EngineLoad.
    std::optional<uint64_t> generated_tokens;
    TextMeter meter;

    [[nodiscard]] bool reports_capacity() const { return max_texts > 0; }
  };
  // Lent to the job now or before.
  struct Known {
    std::string owner;
    std::string numeric_class;  // Since it was ready first.
    std::string note;           // What it says of the model; empty: nothing.
    std::string fallback;       // The latest pb::Ready.fallback that was not empty.
    // It is asked to have the model ready, and is not yet; a short absence is no excuse.
    struct Patience {
      Instant since{}, step_since{};  // Asked; at what it does now.
      Instant watched{};
    };
    std::optional<Patience> patience;
    bool is_outclassed = false;        // See has_abler_peer().
    bool reads_answers = false;        // As in pb::Loan, now or earlier.
    bool gives_logprobs = false;       // As in pb::Loan. Its engine also batches several leases.
    bool is_vouched_for = false;       // The operator trusts it.
    bool lacks_large_prompts = false;  // As in pb::Loan.
    int fruitless = 0;                 // Leases that came to nothing, since an answer.
    std::set<uint32_t> failed_items;   // Since its last answer.
    uint32_t failed_leases = 0;        // In the whole job.
    double last_speed = 0;             // Unlike Lent::bytes_per_second, it outlasts a loan.
    BatchLimit batch_limit;
  };

  explicit Machines(uint64_t epoch, uint64_t model_bytes = 0, size_t votes = 2)
      : epoch_(epoch), model_bytes_(model_bytes), votes_(votes) {}

  // As in pb::JobRow.
  void set_researcher(const std::string& researcher);
  // What the server says; false when it said something newer before.
  bool hear(const pb::Lend& lend);
  // The line is up again, or the job was assigned anew: nobody is missing until then, and the
  // server may count from another number.
  void expect_others(Instant until);
  void on_line(Instant now, bool up);
  // Takes in those that are lent and were not before; returns them, in the order of the message.
  std::vector<std::string> arrive(Instant now, const pb::Lend& lend, Effects& effects);
  // Those that are not lent any more, in order of name.
  [[nodiscard]] std::vector<std::string> leaving(const pb::Lend& lend) const;
  void leave(const std::string& machine);

  // These storage nodes hold a plain answer, whose author may have left or been upgraded since.
  void note_plain_answers(const pb::View& view);

  // What a lent machine says; what another does changes nothing.
  void on_preparing(Instant now, const std::string& machine, const std::string& what,
                    Cause cause = {});
  void on_ready(const std::string& machine, const std::string& numeric_class);
  // Of a lent machine. Returns whether `fallback` is new.
  bool note_engines(const std::string& machine, uint32_t engines, const std::string& fallback);
  // Of a lent machine.
  void note_capacity(const std::string& machine, const pb::TextCapacity& capacity);
  void note_load(const std::string& machine, const pb::EngineLoad& load);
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
  // It has answered so much in that time. Less than a second changes a known speed only in part.
  void note_speed(const std::string& machine, size_t bytes, Duration elapsed);
  struct AnsweredText {
    uint32_t tokens = 0;
    bool was_check = false;
    size_t cost = 0;   // As in Item::bytes, for the work that it did.
    size_t batch = 1;  // The texts that the machine held.
    Duration time{};   // Since the grant. 0: unknown.
  };
  void note_text(const std::string& machine, const AnsweredText& text);
  // It had not finished a text of this length after this time.
  void note_overtaken(const std::string& machine, uint32_t tokens, Duration time);
  // It has failed while it held so many texts.
  void limit_batch(const std::string& machine, size_t texts);
  // An item has failed by itself, so it may have caused the earlier failures too.
  void lift_batch_limits();
  // When it must have answered so much, begun at `from`, however much it says: five times what it
  // should take, ten minutes at most. Who was not measured may be four times as slow as the slowest
  // that was.
  [[nodiscard]] Instant latest_end(Instant from, const std::string& machine, size_t bytes) const;

  [[nodiscard]] const std::map<std::string, Lent>& lent() const { return lent_; }
  [[nodiscard]] const Lent* find(const std::string& machine) const;  // Null: not lent.
  // Rises with each change that may make one able to work, or unable.
  [[nodiscard]] uint64_t changes() const { return changes_; }
  [[nodiscard]] const std::map<std::string, Known>& known() const { return known_; }
  [[nodiscard]] const Backoffs& backoffs() const { return backoffs_; }
  // Null: it was never lent.
  [[nodiscard]] const std::string* owner(const std::string& machine) const;
  // Null: it was never ready.
  [[nodiscard]] const std::string* class_of(const std::string& machine) const;
  // As in Known, or it holds plain answers.
  [[nodiscard]] bool reads_answers(const std::string& machine) const;
  [[nodiscard]] bool holds_plain_answers(const std::string& machine) const {
    return plain_stores_.contains(machine);
  }
  // A known machine that the operator does not trust and that claims a release without single
  // log-probabilities. It could accept a draft without computing anything.
  [[nodiscard]] bool is_weak_checker(const std::string& machine) const;
  // A known machine that the operator trusts, or that belongs to the job's researcher.
  [[nodiscard]] bool is_trusted_or_own(const std::string& machine) const;
  [[nodiscard]] bool any_was_ready() const;
  // Lent, and it may be given a lease once it is free.
  [[nodiscard]] bool may_work(const std::string& machine) const;
  // Lent, and nothing is known of it that says that it cannot serve.
  [[nodiscard]] bool may_serve(const std::string& machine) const;
  // Who takes leases and answers none, or cannot, has no claim to give the values.
  [[nodiscard]] bool has_claim(const std::string& machine) const;
  // Lent, and its last lease neither failed nor stalled.
  [[nodiscard]] bool is_reliable(const std::string& machine) const;
  // Gets no more leases.
  [[nodiscard]] bool is_retiring(const std::string& machine) const {
    return retiring_.contains(machine);
  }
  // Lent and loading the model, for the first time and not for long.
  [[nodiscard]] bool is_ready_soon(const std::string& machine, Instant now) const;
  // By all machines in this job, as they report it. Checks do not count.
  [[nodiscard]] uint64_t generated_tokens() const { return generated_tokens_; }
  // Lent ones that have been getting ready for long.
  [[nodiscard]] size_t loading_long(Instant now) const;
  // Another machine that could run the job has an engine that reads more models.
  [[nodiscard]] bool has_abler_peer(const std::string& machine) const {
    return known_.at(machine).is_outclassed;
  }
  // Why no connected machine can run the job, as the server reports it; empty if one can.
  [[nodiscard]] const std::string& nobody_can() const { return nobody_can_; }
  [[nodiscard]] bool is_grouped() const { return is_grouped_; }  // As in pb::Lend.
  // A Lend was heard: it says whose votes count.
  [[nodiscard]] bool has_heard() const { return heard_; }
  [[nodiscard]] bool is_line_up() const { return line_up_; }
  // The server may not know yet who will be back.
  [[nodiscard]] bool may_return(Instant now) const { return !line_up_ || now < others_until_; }
  // Machines that are not lent now may be soon: they are at work elsewhere, or on their way back to
  // a server that has just come.
  [[nodiscard]] bool others_may_come(Instant now) const {
    return elsewhere_ > 0 || may_return(now);
  }

  void check() const;

 private:
  [[nodiscard]] bool is_slower_than(uint64_t bytes_per_second, Instant now,
                                    const Known& known) const;
  [[nodiscard]] bool has_enough_voters() const;
  bool watch(Instant now, Known& known);
  void set_speed(const std::string& machine, double bytes_per_second);
  void hold_back(const std::string& machine, Effects& effects);

  uint64_t epoch_, model_bytes_;
  size_t votes_;
  bool is_grouped_ = false;
  uint64_t changes_ = 0, generated_tokens_ = 0;
  bool heard_ = false, line_up_ = true;
  std::string nobody_can_;
  std::string researcher_;  // As in Known::owner; empty for an operator.
  uint64_t revision_ = 0;
  uint32_t elsewhere_ = 0;  // Others that could be lent, were they not at work.
  Instant others_until_{};
  std::set<std::string> retiring_, plain_stores_;
  std::map<std::string, Lent> lent_;
  std::map<std::string, Known> known_;
  Backoffs backoffs_;             // Machines that could not serve this job.
  std::set<std::string> barren_;  // Given back for answering none, since anybody's answer.
  double slowest_ = 0;            // Bytes a second of the slowest that was measured; 0: none was.
};

}  // namespace muster::roles::coordinator
