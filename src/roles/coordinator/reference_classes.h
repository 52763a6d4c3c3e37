#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "roles/coordinator/state/situation.h"
#include "roles/repeat.h"

namespace muster::roles::coordinator {

// Whose answers may be the values of a job: which numeric class is to be committed to the job's row
// next, and whether that is done.
//
// Nothing settles before the first is committed: the class with the most machines
// that are ready, once two of one class are, or all that may come. Another one is, when for the
// quorum wait no machine of those on the list could give some item its value, or one alone could
// while two or more of another class wait for it; and when most votes on an item agree on what none
// of them says; and when its machines are measured to be three times as fast as those on the list.
// If no machine on the list is trusted, a trusted machine's class is added at once, provided that
// the job generates text or lets that machine answer alone.
// A class is asked for until the server has committed it; nothing else is meanwhile.
//
// To see whether one is due costs a look at all items that are wanted; so of changes that follow
// each other fast several are looked at together.
class ReferenceClasses {
 public:
  explicit ReferenceClasses(pb::JobKey key) : key_(std::move(key)) {}

  // Looks whether another class is due, and asks for it. `changed`: something has, since the last
  // call.
  void keep(Instant now, const Situation& situation, bool changed, Duration quorum_wait,
            Effects& effects);
  // Machines do not wait for the first class, unless it is about to be committed: those that become
  // ready together then start together.
  [[nodiscard]] bool allows_leases(Instant now, const VotingRules& rules, Effects& effects) const;
  // The class is to be committed.
  void ask_for(Instant now, const std::string& numeric_class, Effects& effects);
  // The same, again whenever it is due.
  void insist(Instant now, const std::string& numeric_class, Effects& effects);
  // A server on an older copy of the database may not know what gives the values.
  void say_again(const VotingRules& rules);
  // The classes of the row, when there is one among them that was not known here.
  std::optional<std::vector<std::string>> on_committed(Instant now,
                                                       const pb::ClassCommitted& committed,
                                                       const VotingRules& rules, Effects& effects);

  [[nodiscard]] bool is_asking() const { return !asked_.empty(); }
  // Some item has no machine that could give its value.
  [[nodiscard]] bool is_lost() const { return lost_since_.has_value(); }

  // Only a class that was committed can be lost.
  void check(const VotingRules& rules) const;

 private:
  pb::JobKey key_;
  std::string asked_;       // On its way to the row.
  Repeat repeat_;           // Of that.
  bool must_look_ = false;  // Something has changed since the last look.
  Instant next_look_{};
  std::optional<Instant> lost_since_;
  std::optional<Instant> first_ready_;  // Without a class: when the first machine was ready.
};

}  // namespace muster::roles::coordinator
