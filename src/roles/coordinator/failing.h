#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "roles/coordinator/objections.h"
#include "roles/coordinator/reference_classes.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// What becomes of a job that cannot go on.
//
// Nobody can vote, for the quorum wait: what has votes that agree settles on those it has. The job
// fails where answers do not agree, and when no machine has the model.
//
// A machine says that model or item cannot work anywhere: the job fails when a second one says so,
// or when nobody else can run for the quorum wait; unless somebody could. Machines of one owner,
// which may have one fault, say it once where there are others.
//
// Attempts fail, which is no answer: an item without one that every machine is excluded from, for
// the quorum wait, fails the job.
//
// What may find that the job has failed returns why; nothing: it goes on.
class Failing {
 public:
  static constexpr Duration kMissingDirectoryWait = seconds(5);

  // What `situation` looks at, and the other parts, outlive the object.
  Failing(size_t redundancy, Duration quorum_wait, const Situation& situation, Settling& settling,
          ReferenceClasses& classes)
      : redundancy_(redundancy),
        quorum_wait_(quorum_wait),
        situation_(situation),
        items_(situation.items),
        settling_(settling),
        classes_(classes) {}

  // The machine says that it cannot work, whoever tries.
  [[nodiscard]] std::optional<Error> object(const std::string& machine, Objections::Subject subject,
                                            const Error& error);
  // The model is a directory that nothing will deliver. If no machine has it, the job fails after
  // kMissingDirectoryWait instead of the quorum wait.
  void expect_local_model() { is_local_model_ = true; }
  // It has the model after all.
  void withdraw(const std::string& machine) { objections_.withdraw(machine); }
  // The item has excluded a machine, so watch_excluded() covers it from now on.
  void note_exclusion(Instant now, uint32_t index) { excluded_since_.emplace(index, now); }
  // Nobody could come meanwhile: the quorum wait begins anew.
  void excuse(Instant now);

  // Looks whether anybody can vote, and settles what has waited for that for long enough.
  [[nodiscard]] std::optional<Error> settle_what_waited(Instant now, Effects& effects);
  // Looks who could still try the items that exclude machines.
  [[nodiscard]] std::optional<Error> watch_excluded(Instant now, Effects& effects);

  // Nobody could vote when it was last looked.
  [[nodiscard]] bool is_stuck() const { return stuck_since_.has_value(); }
  // Describes the first watched item that no machine can try; empty if there is none.
  [[nodiscard]] std::string waiting_reason() const;

  void check() const { objections_.check(items_.frozen().index_limit()); }

 private:
  [[nodiscard]] bool cannot_go_on(Instant now) const;
  [[nodiscard]] bool is_refuted(Objections::Subject subject) const;
  [[nodiscard]] const Error* open_objection() const;  // One that is not refuted.

  size_t redundancy_;
  Duration quorum_wait_;
  Situation situation_;
  const Items& items_;
  Settling& settling_;
  ReferenceClasses& classes_;
  Objections objections_;
  bool is_local_model_ = false;
  std::optional<Instant> stuck_since_;
  std::map<uint32_t, Instant> excluded_since_;  // By item: when a machine could last try it.
};

}  // namespace muster::roles::coordinator
