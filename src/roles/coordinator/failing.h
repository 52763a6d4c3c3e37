#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/result.h"
#include "roles/coordinator/settling.h"
#include "roles/coordinator/state/situation.h"

namespace muster::roles::coordinator {

// What becomes of a job that cannot go on.
//
// Nobody can vote, for the quorum wait: what has votes that agree settles on those it has. An item
// fails where answers do not agree, and the job fails when no machine has the model.
//
// A machine says that the model cannot work anywhere: the job fails when a second one says so,
// or when nobody else can run for the quorum wait; unless somebody could. Machines of one owner,
// which may have one fault, say it once where there are others.
//
// What may find that the job has failed returns why; nothing: it goes on.
class Failing {
 public:
  static constexpr Duration kMissingDirectoryWait = seconds(5);

  // What `situation` looks at, and the other parts, outlive the object.
  Failing(size_t redundancy, Duration quorum_wait, const Situation& situation, Settling& settling)
      : redundancy_(redundancy),
        quorum_wait_(quorum_wait),
        situation_(situation),
        items_(situation.items),
        settling_(settling) {}

  // Records a machine's report that the model would fail on every machine.
  [[nodiscard]] std::optional<Error> object(const std::string& machine, const Error& error);
  // The model is a directory that nothing will deliver. If no machine has it, the job fails after
  // kMissingDirectoryWait instead of the quorum wait.
  void expect_local_model() { is_local_model_ = true; }
  // It has the model after all.
  void withdraw(const std::string& machine) {
    objections_.erase(machine);
    holders_.insert(machine);
  }
  // The machine's files of the model were overwritten. If that is so for every machine that has
  // loaded it, the job fails after the quorum wait.
  void note_changed_model(const std::string& machine, const Error& error) {
    holders_.erase(machine);
    change_ = error;
  }
  // Nobody could come meanwhile: the quorum wait begins anew.
  void excuse() { stuck_since_.reset(); }

  // Looks whether anybody can vote, and settles what has waited for that for long enough.
  [[nodiscard]] std::optional<Error> settle_what_waited(Instant now, Effects& effects);

  // Nobody could vote when it was last looked.
  [[nodiscard]] bool is_stuck() const { return stuck_since_.has_value(); }

 private:
  [[nodiscard]] bool cannot_go_on(Instant now) const;
  [[nodiscard]] bool is_refuted() const;
  [[nodiscard]] const Error* open_objection() const;  // One that is not refuted.

  size_t redundancy_;
  Duration quorum_wait_;
  Situation situation_;
  const Items& items_;
  Settling& settling_;
  std::map<std::string, Error> objections_;  // By machine.
  std::set<std::string> holders_;  // Machines that have loaded the model, and may still have it.
  std::optional<Error> change_;
  bool is_local_model_ = false;
  std::optional<Instant> stuck_since_;
};

}  // namespace muster::roles::coordinator
