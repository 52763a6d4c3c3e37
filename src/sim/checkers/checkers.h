#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/checkers/ledger.h"
#include "sim/world/plan.h"
#include "sim/world/world.h"
#include "wire/records/run_key.h"

namespace muster::sim {

using wire::RunKey;

// One promise of the pool that is looked at from outside, after every step that could break it.
// Says what is wrong through `wrong`.
//
// These cases are not failures:
// - A record is lost because every storage node that held it was lost, or because a fault corrupted
//   it on that disk.
// - An item or a job fails on one machine's report, after a quorum wait in which no other machine
//   took a lease.
// - A disputed item fails because too few honest machines were there for the whole quorum wait.
// - A machine answers alone although it has lost its trust, after the database was restored from
//   before that, or after the command was reported as failed.
// - A result counts a record whose acknowledgements straddle the loss of the database.
// - A storage node is reported while it is dead or wiped, or because the only copy of a record was
//   corrupted after being fed. A coordinator cannot distinguish that from withholding.
class Checker : public Observer {
 public:
  // `found` gets the first thing that any of them finds wrong. All outlive the object.
  Checker(const char* name, World& world, Ledger& ledger, const Plan& plan, std::string& found)
      : name_(name), world_(world), ledger_(ledger), plan_(plan), found_(found) {}

  // A record is acknowledged, possibly not for the first time.
  virtual void on_acknowledged(const KnownRecord&) {}
  // The pool was healed, every job is over, and some time has passed.
  virtual void at_end() {}

 protected:
  void wrong(const std::string& what) {
    if (found_.empty()) found_ = std::string(name_) + ": " + what;
  }
  [[nodiscard]] bool is_live(const RunKey& run) const;
  // Whether the row names who had the run under the record's epoch: it forgets all but the latest,
  // and nobody copies or counts what was done before.
  [[nodiscard]] bool is_remembered(const pb::Record& record) const;
  // Members of the view now, that still have the store they joined with; intruders are none, since
  // nobody is held to what they have.
  [[nodiscard]] std::vector<const Node*> members() const;
  // Whether such a member, or a joiner, has the record.
  [[nodiscard]] bool is_held(const pb::View& view, const Digest& digest) const;

  const char* name_;
  World& world_;
  Ledger& ledger_;
  const Plan& plan_;

 private:
  std::string& found_;
};

// Makes the checkers, each by its name.
struct AllCheckers {
  template <typename T>
  void add(const char* name) {
    list.push_back(std::make_unique<T>(name, world, ledger, plan, found));
  }
  World& world;
  Ledger& ledger;
  const Plan& plan;
  std::string& found;
  std::vector<std::unique_ptr<Checker>> list;
};
void add_checkers_of_jobs(AllCheckers& all);
void add_checkers_of_stores(AllCheckers& all);
void add_checkers_of_links(AllCheckers& all);
void add_checkers_of_leases(AllCheckers& all);
void add_checkers_of_items(AllCheckers& all);
void add_checkers_of_classes(AllCheckers& all);
void add_checkers_of_disputes(AllCheckers& all);
void add_checkers_of_failures(AllCheckers& all);
void add_checkers_of_open_jobs(AllCheckers& all);
void add_checkers_of_trust(AllCheckers& all);
void add_checkers_of_lone_answers(AllCheckers& all);
void add_checkers_of_shares(AllCheckers& all);
void add_checkers_of_progress(AllCheckers& all);
void add_checkers_of_mail(AllCheckers& all);

// Every checker there is.
std::vector<std::unique_ptr<Checker>> all_checkers(World& world, Ledger& ledger, const Plan& plan,
                                                   std::string& found);

}  // namespace muster::sim
