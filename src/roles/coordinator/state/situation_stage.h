#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "eval/item.h"
#include "roles/coordinator/state/situation.h"
#include "roles/coordinator/state/voters.h"
#include "wire/lease_id.h"

namespace muster::roles::coordinator {

struct StageSetting {
  size_t redundancy = 2;
  size_t items = 4;
  size_t bytes = 100;  // Of text, each item.
  LoneVoters lone_voters = LoneVoters::kNone;
  uint32_t max_tokens = 0;  // Above 0, every item generates text.
  size_t prefixes = 1;      // Items whose indices differ by this number have the same context.
  size_t samples = 1;       // Items of each document.
  bool is_open = false;     // Then `items` must be 0.
  std::vector<eval::Image> images{};  // The items have one each, in turn.
};

// For tests: a job to decide about, made by hand. Values are of class "A" unless a test says
// otherwise; a machine's name begins with its owner's, so that "a1" and "a2" are both of "a".
class SituationStage : public testing::Test {
 protected:
  explicit SituationStage(const StageSetting& its = {}) : setting(its) {
    auto tasks = std::make_shared<FrozenTasks>();
    tasks->push_back({.task = "task"});
    for (size_t i = 0; i < setting.items; ++i) {
      eval::Item& item = tasks->back().items.emplace_back();
      item.doc_id = static_cast<int64_t>(10 + i / setting.samples);
      const auto letter = static_cast<char>('x' - i % setting.prefixes);
      item.requests.push_back({std::string(setting.bytes - 5, letter), " yes"});
      if (setting.max_tokens == 0) continue;
      item.requests[0].kind = eval::Kind::kGenerate;
      item.requests[0].generation.max_tokens = setting.max_tokens;
      if (!setting.images.empty())
        item.requests[0].images = {setting.images[i % setting.images.size()]};
    }
    Rng rng(1);
    setting.is_open ? items.open_job(tasks->front(), key.job()) : items.freeze(tasks, rng);
    owners.on_vote(now);
  }
  ~SituationStage() override {
    items.check();
    leases.check();
    machines.check();
    standings.check();
  }

  [[nodiscard]] Situation situation() const {
    return {items, leases, machines, owners, standings, setting.lone_voters};
  }

  // ---- Machines.

  // Lent, and asked to have the model ready.
  void arrive(const std::vector<std::string>& names) {
    pb::Lend lend;
    for (const std::string& name : names) {
      pb::Loan& loan = *lend.add_loans();
      loan.set_machine(name);
      loan.set_owner(name.substr(0, 1));
    }
    (void)machines.arrive(now, lend, effects);
  }
  void ready(const std::vector<std::string>& names, const std::string& its_class = "A") {
    arrive(names);
    pb::TextCapacity capacity;
    capacity.set_texts(32);
    for (const std::string& name : names) {
      machines.on_ready(name, its_class);
      machines.speeds.note_capacity(name, capacity);
    }
  }
  void give_back(const std::string& name, Code code = Code::kNotFound) {
    machines.give_back(now, name, {code, "no model"}, effects);
  }
  void measure(const std::string& name, size_t bytes_per_second) {
    machines.note_speed(name, bytes_per_second, seconds(1));
  }
  void trust(const std::string& name) {
    standings.set_before(name, Standings::kTrustedAt);
    items.recount_votes_of(name);
  }
  // What the server says besides who is lent.
  void hear(uint32_t elsewhere, const std::string& retiring = "") {
    pb::Lend lend;
    lend.set_elsewhere(elsewhere);
    if (!retiring.empty()) lend.add_retiring(retiring);
    (void)machines.supply.hear(lend);
  }
  void look_at_owners() { (void)owners.look(now, machines, leases, standings, true, effects); }

  // ---- Items.

  void set_distinct_owners() {
    items.set_distinct_owners(true);
    recount_all();
  }
  void vote(uint32_t index, const std::string& machine, double loglikelihood = -3) {
    const std::string* its_class = machines.class_of(machine);
    (void)items.vote(index, {machine, machine.substr(0, 1), sha256(machine),
                             its_class == nullptr ? "A" : *its_class, answer(loglikelihood)});
  }
  // Of every machine of a list.
  void votes(uint32_t index, const std::vector<std::string>& names, double loglikelihood = -3) {
    for (const std::string& name : names) vote(index, name, loglikelihood);
  }
  void exclude(uint32_t index, const std::string& machine) {
    items.fail(index, machine, Item::kExcludedAt, "crashed");
  }
  void settle(uint32_t index) {
    Vote value;
    value.numeric_class = "A";
    value.responses = answer(-3);
    items.settle(index, value, setting.redundancy);
  }

  // The machine is at these, from now on.
  LeaseId hold(const std::string& machine, std::vector<uint32_t> indices) {
    Lease lease{.machine = machine, .items = std::move(indices), .granted = now};
    lease.bytes = lease.items.size() * setting.bytes;
    lease.deadline = now + Lease::kWithoutProgress;
    lease.latest = now + seconds(600);
    return leases.add(std::move(lease));
  }

  const StageSetting setting;
  Instant now = Instant() + seconds(100);
  Effects effects;
  pb::JobKey key = its_key();
  Standings standings{key};
  Leases leases{key.epoch()};
  Machines machines{key.epoch()};
  Owners owners;
  Items items{setting.redundancy, setting.lone_voters,
              [this](const std::string& machine) { return situation().may_answer_alone(machine); }};

 private:
  static pb::JobKey its_key() {
    pb::JobKey key;
    key.set_job("job");
    key.set_run(1);
    key.set_epoch(3);
    return key;
  }
  static std::vector<pb::Response> answer(double loglikelihood) {
    pb::Response out;
    out.set_loglikelihood(loglikelihood);
    out.set_margin(1);
    out.set_tokens(4);
    return {out};
  }
  void recount_all() {
    for (const Item& item : items) items.recount(item.index(), item.by_machine);
  }
};

}  // namespace muster::roles::coordinator
