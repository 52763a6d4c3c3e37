#include "sim/simulation.h"

#include <algorithm>
#include <utility>

#include "roles/coordinator/voting/votes.h"
#include "sim/world/history.h"
#include "sim/world/process.h"
#include "sim/world/stand_in_tasks.h"
#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/failure.h"
#include "wire/generation_limits.h"
#include "wire/job_state.h"

namespace muster::sim {
namespace {

constexpr uint64_t kMostAtOnce = 100'000;  // Steps: somebody wakes for what it does not do then.

constexpr uint64_t kMostSaid = 20'000;  // By honest roles in a second.
constexpr uint64_t kMostBytesSaid = 512 << 20;
constexpr size_t kMostPending = 20'000;  // Things of a role, whoever floods it.

// The records that only one of two honest members has.
int64_t count_single_copies(World& world) {
  const auto& members = world.server().database.view.members();
  if (members.size() != 2) return 0;
  const Node *a = world.find(members[0].machine()), *b = world.find(members[1].machine());
  const auto only_in = [](const Node& one, const Node& other) {
    return std::ranges::count_if(one.records.records(), [&](const roles::StoredRecord& record) {
      return !record.run.job.empty() && one.records.holds(record.digest) &&
             !other.records.holds(record.digest);
    });
  };
  if (a == nullptr || b == nullptr || a->insider || b->insider) return 0;
  return only_in(*a, *b) + only_in(*b, *a);
}

// Members compare one run every 20 s and fetch a little each time, so repair takes longer with each
// old run. It may go on for as long as each round over the runs brings records.
void await_repair(World& world, size_t runs) {
  const Duration round = seconds(20 * (runs + 1));
  Instant limit = world.now() + round;
  for (int64_t missing = count_single_copies(world); missing > 0 && world.now() < limit;) {
    world.agenda.run_until(world.now() + seconds(10));
    const int64_t left = count_single_copies(world);
    if (left < missing) limit = world.now() + round;
    missing = std::min(missing, left);
  }
}

int64_t runs_of(const JobPlan& job) { return job.force ? 2 : 1; }

int64_t items_of(const Plan& plan) {
  int64_t items = 0;
  for (const JobPlan& job : plan.jobs) items += job.items * std::ssize(job.tasks) * runs_of(job);
  return items;
}

// Storage nodes compare their records for ever, and a copy or a repair may still be under way. Such
// a read is pending only while records flow, and for the 20 s that a member gives a silent source.
// A copy that never ends is a leak too, but a peer's queued requests take minutes on a slow link.
size_t count_leaks(World& world, const Node& node, const uint64_t& records_fed) {
  constexpr Duration kQuiet = seconds(25), kLongestCopy = seconds(900);
  const Instant limit = world.now() + kLongestCopy;
  Instant fed_at = world.now();
  while (node.process->driver().pending() > 0 && world.now() < std::min(fed_at + kQuiet, limit)) {
    const uint64_t before = records_fed;
    world.agenda.run_until(world.now() + milliseconds(1300));
    if (records_fed != before) fed_at = world.now();
  }
  return node.process->driver().pending();
}

bool takes_machine_away(FaultKind kind) {
  return kind == FaultKind::kKill || kind == FaultKind::kWipe || kind == FaultKind::kLeave ||
         kind == FaultKind::kLenderPauses || kind == FaultKind::kUnplug;
}

}  // namespace

Simulation::Simulation(Plan plan, std::string* trace)
    : plan_(std::move(plan)),
      trace_(trace),
      world_(plan_.seed, *this),
      faults_(world_, plan_),
      begun_(world_.now()) {
  checkers_ = all_checkers(world_, ledger_, plan_, why_);
  world_.freeze = stand_in_tasks;
  world_.lines.weather = plan_.weather;
  world_.server_options.retain = plan_.retain;
  world_.freezing = plan_.freezing;
  build();
}

void Simulation::build() {
  for (const NodePlan& planned : plan_.nodes) {
    Node& node = world_.add(planned.name, planned.flag, planned.key_of);
    node.owner = planned.owner;
    node.version = planned.version;
    node.engine.model_class = planned.model_class;
    node.engine.per_item = planned.per_item;
    node.engine.max_texts = planned.max_texts;
    node.engine.memory_texts = planned.memory_texts;
    node.engine.loading = planned.loading;
    node.engine.lie = planned.lie;
    node.engine.reloads = planned.reloads;
    node.engine.objects_to_model = planned.objects_to_model;
    node.engine.objects_to_items = planned.objects_to_items;
    node.engine.crashes_on_some = plan_.some_items_crash;
    node.engine.refuses_some = plan_.some_items_are_impossible;
    node.engine.failing = planned.always_crashes;
    node.disk.latency = planned.disk_latency;
    node.clock_drift_ppm = planned.clock_drift_ppm;
    node.line.bytes_per_second = planned.bytes_per_second;
    node.line.delay = planned.delay;
    if (planned.agreed > 0 || planned.trusted) {
      pb::MachineRow& row = world_.node("server").database.machines[node.machine];
      row.set_machine(node.machine);
      row.set_agreed(planned.agreed);
      if (planned.trusted) row.set_trusted(true);
    }
    if (planned.loses_trust) {
      pb::Envelope call = wire::envelope_to_server();
      call.mutable_trust_machine()->set_machine(node.machine);
      world_.agenda.at(*planned.loses_trust,
                       [this, call] { world_.lines.ask_server(kOperator, call); });
    }
    world_.agenda.at(planned.joins, [this, &node] {
      if (!node.process) world_.start(node);
    });
  }
  for (const NodePlan& planned : plan_.nodes) {
    if (planned.flag == pb::ROLE_FLAG_COORDINATOR)
      world_.server_options.coordinators.push_back(world_.node(planned.name).machine);
    if (!planned.acts.empty()) build_intruder(world_.node(planned.name), planned);
  }
  if (!intruders_.empty() && plan_.seed % 16 == 1) watch_memory();
  // Jobs that do not fit into one envelope, either.
  for (const JobPlan& job : plan_.jobs) world_.lines.have_limits |= job.items > 10'000;
  world_.roles_are_checked = plan_.seed % 16 == 3 && !world_.lines.have_limits;
  for (const NodePlan& node : plan_.nodes) world_.lines.have_limits |= node.bytes_per_second > 0;
  if (!plan_.old_runs.empty()) build_old_runs();
  for (const JobPlan& job : plan_.jobs) {
    const std::string name = "researcher-" + std::to_string(researchers_.size() + 1);
    researchers_.push_back(std::make_unique<Researcher>(world_, job, name));
    researchers_.back()->start();
  }
  world_.lines.to_client = [this](const std::string& client, const pb::Envelope& envelope) {
    if (client == kOperator) return;
    const size_t number = std::stoul(client.substr(client.find('-') + 1));
    researchers_.at(number - 1)->hear(envelope);
  };
  schedule_faults();
}

void Simulation::build_old_runs() {
  add_old_runs(world_, plan_);
  const ServerDisk& database = world_.server().database;
  ledger_.on_committed(roles::SaveView{database.view});
  for (const auto& [job, row] : database.rows) ledger_.on_committed(roles::SaveJob{row});
}

// There is time for an attempt that an intruder spoils, and for an honest one.
void Simulation::await_copy_of_old_runs() {
  size_t bytes = 0;
  for (const OldRunPlan& run : plan_.old_runs) bytes += run.records * run.record_bytes;
  const Instant limit = world_.now() + seconds(300 + 4 * bytes / kSlowestLink);
  const pb::View& view = world_.server().database.view;
  while (world_.now() < limit && (view.members_size() != 2 || !view.joiners().empty()))
    world_.agenda.run_until(world_.now() + seconds(10));
}

void Simulation::build_intruder(Node& node, const NodePlan& planned) {
  world_.lines.have_limits = true;
  auto intruder = std::make_unique<Intruder>(world_, node, overheard_, planned.acts,
                                             planned.careful, Rng(plan_.seed).fork(planned.name));
  intruders_.push_back(intruder.get());
  intruder->begin();
  node.insider = std::move(intruder);
}

// Records that it only says may be counted all the same.
void Simulation::hear_intruder(const pb::Envelope& envelope) {
  if (envelope.has_feed()) ledger_.on_records(envelope.feed().records());
  if (envelope.has_put()) ledger_.on_records(envelope.put().records());
}

// Roles that answer each other for ever are a storm, whoever began it.
void Simulation::count_words(int bytes) {
  if (world_.now() - said_since_ > seconds(1)) said_ = said_bytes_ = 0, said_since_ = world_.now();
  if (static_cast<size_t>(bytes) > wire::kMaxEnvelopeBytes)
    why_ =
        "words have an end: an honest role says an envelope of " + std::to_string(bytes) + " bytes";
  ++said_;
  said_bytes_ += static_cast<uint64_t>(bytes);
  if (said_ <= kMostSaid && said_bytes_ <= kMostBytesSaid) return;
  why_ = "words have an end: honest roles have said " + std::to_string(said_) + " messages of " +
         std::to_string(said_bytes_ >> 20) + " MiB in a second";
}

void Simulation::watch_memory() {
  for (const auto& [name, node] : world_.nodes()) {
    if (!node->process || node->insider) continue;
    const size_t pending = node->process->driver().pending();
    if (pending > kMostPending)
      why_ = "memory is bounded: " + name + " keeps " + std::to_string(pending) + " things";
  }
  world_.agenda.in(milliseconds(250), [this] { watch_memory(); });
}

void Simulation::schedule_faults() {
  for (const Fault& fault : plan_.faults) {
    world_.agenda.at(fault.at, [this, &fault] { strike(fault); });
    if (fault.kind == FaultKind::kOlderDatabase) {
      const auto before = seconds(1 + static_cast<int64_t>(plan_.seed % 25));
      world_.agenda.at(fault.at - before, [this, &fault] { faults_.keep_copy(fault); });
    }
    if (fault.for_good) continue;
    world_.agenda.at(std::min(fault.until, plan_.healed), [this, &fault] {
      if (!fault.node.empty())
        trace(world_.node(fault.node), std::string("PASSES ") + to_string(fault.kind));
      faults_.pass(fault);
    });
  }
  world_.agenda.at(plan_.healed, [this] { heal(); });
}

void Simulation::strike(const Fault& fault) {
  if (fault.node.empty()) return faults_.strike(fault);
  const Node& node = world_.node(fault.node);
  trace(node, std::string("FAULT ") + to_string(fault.kind));
  faults_.strike(fault);
  if (fault.kind == FaultKind::kUnplug || fault.kind == FaultKind::kCutUp) expect_noticed(node);
}

// Whoever is of the healthy core runs, and nothing ails anybody; some of the others stay away.
void Simulation::heal() {
  trace(world_.node("server"), "HEALED");
  faults_.end();
  for (const NodePlan& planned : plan_.nodes) {
    Node& node = world_.node(planned.name);
    if (node.process || !planned.healthy) continue;
    world_.start(node);
  }
}

// Nothing of this node reaches the server any more: 10 s later the server must not count on it,
// unless it was itself away or stood still meanwhile, or the node was back.
void Simulation::expect_noticed(const Node& node) {
  const Node& server = world_.node("server");
  const auto connected = [&server, &node] {
    return std::tuple(server.life, server.pauses, node.line.session, node.life, node.heals);
  };
  const auto then = connected();
  if (!server.process || server.paused || node.line.session == 0) return;
  if (world_.now() < faults_.late_until() + seconds(4))
    return;  // Old envelopes may still be on their way.
  world_.agenda.in(seconds(10), [this, &server, &node, connected, then] {
    const bool went_on = connected() == then && server.process && !server.paused;
    const Duration age = world_.now() - server.started;
    if (!went_on || age < seconds(25) || world_.now() < faults_.late_until() + seconds(14)) return;
    if (world_.server_knows(node))
      why_ = "silence is noticed within 10 s: the server still counts on " + node.name;
  });
}

bool Simulation::all_over() const {
  return std::all_of(researchers_.begin(), researchers_.end(),
                     [](const auto& researcher) { return researcher->done(); });
}

Simulation::Verdict Simulation::stuck() {
  for (const auto& researcher : researchers_) {
    if (researcher->done()) continue;
    const auto& rows = world_.node("server").database.rows;
    auto row = rows.find(researcher->job());
    why_ = "job " + (researcher->job().empty() ? "not even accepted" : researcher->job()) +
           " has not ended " + std::to_string(to_seconds(ends_within())) + " s after the healing" +
           (row == rows.end() ? "" : ": " + row->second.ShortDebugString());
  }
  return Verdict::kStuck;
}

Simulation::Verdict Simulation::spins() {
  why_ = "time stands still: more than " + std::to_string(kMostAtOnce) + " steps at one instant";
  return Verdict::kStuck;
}

// An item fails only after it has crashed every machine twice by itself, and perhaps once in a
// longer lease. Each crash costs that machine a pause, and may cost a load of the model. A machine
// that only reports progress holds the item for as long as it may instead.
Duration Simulation::time_for_crashes(bool crawls) const {
  constexpr int64_t kCrashesPerMachine = 3;
  constexpr Duration kPause = milliseconds(2500);
  if (!plan_.some_items_crash) return {};
  Duration loading{};
  for (const NodePlan& node : plan_.nodes)
    loading = std::max(loading, node.reloads ? node.loading : Duration());
  const Duration attempt = crawls ? kCrawlersHold : kPause + loading;
  return attempt * kCrashesPerMachine * (items_of(plan_) / kCrashingItemEvery + (crawls ? 1 : 0));
}

// The machine that is to decide between two texts has 1 s per token for that.
Duration Simulation::time_for_contested_segments() {
  Duration time{};
  for (const auto& [run, item] : segments_of_crawlers_) {
    std::set<uint64_t> texts;
    for (const KnownRecord* answer : ledger_.answers_to(run, item)) {
      for (const pb::Response& response : answer->record.answer().responses())
        texts.insert(roles::coordinator::tokens_hash(response));
    }
    if (texts.size() > 1) time += seconds(wire::kSegmentTokens);
  }
  return time;
}

void Simulation::note_segments_of_crawler(const pb::Envelope& envelope) {
  const Node* holder = world_.find(envelope.to().machine());
  const auto is_holder = [&](const NodePlan& node) { return node.name == holder->name; };
  const auto planned =
      holder == nullptr ? plan_.nodes.end() : std::ranges::find_if(plan_.nodes, is_holder);
  if (planned == plan_.nodes.end() || !is_crawler(*planned)) return;
  for (const pb::ItemRequests& item : envelope.grant().items()) {
    if (item.requests(0).generation().max_tokens() > wire::kSegmentTokens)
      segments_of_crawlers_.emplace(wire::run_key(envelope.grant().key()), item.item());
  }
}

bool Simulation::is_crawler(const NodePlan& node) {
  return node.per_item >= kCrawlersHold || std::ranges::count(node.acts, Act::kOnlyProgress) > 0;
}

bool Simulation::has_one_honest_owner() const {
  std::set<std::string> owners;
  for (const NodePlan& node : plan_.nodes) {
    if (node.healthy && node.name.starts_with('w')) owners.insert(node.owner);
  }
  return owners.size() == 1;
}

Duration Simulation::ends_within() const {
  const bool crawls = std::ranges::any_of(plan_.nodes, is_crawler);
  int64_t runs = 0;
  for (const JobPlan& job : plan_.jobs) runs += runs_of(job);
  return kEndsWithin + time_for_crashes(crawls) + (crawls ? kCrawlersHold * runs : Duration());
}

// A job of this pool, by right: its items crash engines, or those who vote do not agree.
bool Simulation::may_fail() const {
  const bool lies = std::any_of(plan_.nodes.begin(), plan_.nodes.end(), [](const NodePlan& node) {
    return !node.lie.empty() || std::any_of(node.acts.begin(), node.acts.end(), sim::lies);
  });
  const bool crashes = std::any_of(plan_.faults.begin(), plan_.faults.end(), [](const Fault& f) {
    return f.kind == FaultKind::kEngineFails;
  });
  return plan_.some_items_crash || plan_.some_items_are_impossible || crashes ||
         (lies && !plan_.no_excuse);
}

// One machine's word is enough where it is alone for as long as the job waits.
bool Simulation::was_without_model(const Researcher& researcher) const {
  const auto waits = milliseconds(researcher.plan().quorum_wait_ms);
  return researcher.reason().starts_with("no machine of this pool has the model") &&
         std::any_of(plan_.faults.begin(), plan_.faults.end(), [&](const Fault& fault) {
           return fault.kind == FaultKind::kModelMissing && fault.until - fault.at >= waits;
         });
}

// The honest machines that could compute so long before the job ended. -1: it has no row.
int64_t Simulation::honest_machines(const Researcher& researcher, Duration before_end) {
  const auto& rows = world_.node("server").database.rows;
  const auto row = rows.find(researcher.job());
  if (row == rows.end()) return -1;
  const Instant then = Instant(milliseconds(row->second.ended_at_ms())) - before_end;
  return std::ranges::count_if(plan_.nodes, [&](const NodePlan& node) {
    const auto is_absence = [&](const Fault& fault) {
      const bool takes_it = fault.kind == FaultKind::kCrowdLeaves
                                ? is_in_crowd(plan_, node)
                                : fault.node == node.name && takes_machine_away(fault.kind);
      return takes_it && fault.at <= then && (fault.for_good || fault.until >= then);
    };
    return world_.node(node.name).computes() && node.lie.empty() && node.acts.empty() &&
           node.joins <= then && std::ranges::none_of(plan_.faults, is_absence);
  });
}

// After the quorum wait, a dispute fails an item if too few honest machines are left to decide it,
// and one machine's objection fails the job if there is none.
bool Simulation::lacked_honest_voters(const Researcher& researcher) {
  if (researcher.reason().starts_with("no machine of this pool has the model"))
    return honest_machines(researcher, seconds(1)) == 0;
  if (researcher.reason().find("do not agree") == std::string::npos) return false;
  const int64_t count = honest_machines(researcher, milliseconds(researcher.plan().quorum_wait_ms));
  return count >= 0 && count < std::max(2U, researcher.plan().redundancy);
}

Simulation::Verdict Simulation::run() {
  Instant limit = plan_.healed + ends_within();
  const auto run_next = [&] {
    constexpr Duration kPerItem = seconds(120);
    if (world_.agenda.run_next(limit)) return true;
    limit = plan_.healed + ends_within() + time_for_contested_segments();
    // Each item then waits for the vote of an intruder or a crawler, so the job only has to keep
    // finishing items.
    const bool may_hold = !intruders_.empty() || std::ranges::any_of(plan_.nodes, is_crawler);
    const Duration most = std::max(4 * kEndsWithin, kPerItem * items_of(plan_));
    if (may_hold && has_one_honest_owner())
      limit = std::clamp(last_finished_ + kPerItem, limit, limit + most);
    return world_.agenda.run_next(limit);
  };
  bool over = false;
  Instant instant = world_.now();
  for (uint64_t steps = 0; !over && run_next(); ++steps) {
    over = world_.now() > plan_.healed && all_over();
    if (instant != std::exchange(instant, world_.now())) steps = 0;
    if (steps > kMostAtOnce) return spins();
    if (!why_.empty()) return Verdict::kWrong;
  }
  if (!over) return stuck();
  for (const auto& researcher : researchers_) {
    if (researcher->state() != pb::JOB_STATE_FAILED || researcher->plan().nobody_has) continue;
    // Where lines flap for a minute, a coordinator may be lost ten times before it says a word.
    const bool flaps = plan_.take_overs && researcher->reason().starts_with("10 coordinators");
    // As many machines as an item wants votes, two at most, are believed that it cannot work.
    const bool believed =
        objectors_[researcher->job()].size() >= std::min<size_t>(2, researcher->plan().redundancy);
    if (!may_fail() && !flaps && !believed && !was_without_model(*researcher) &&
        !lacked_honest_voters(*researcher)) {
      why_ = "a job failed in a pool without liars and crashes: " + researcher->reason();
      return Verdict::kWrong;
    }
  }
  for (Intruder* intruder : intruders_) intruder->rest();
  for (const NodePlan& planned : plan_.nodes) {  // Two of one key would go on for ever.
    if (!planned.key_of.empty()) world_.kill(world_.node(planned.name));
  }
  world_.agenda.run_until(world_.now() + seconds(60));
  // The server has noticed a loss by now. A suspended member may return with the lost records
  // even later, and the other member then copies them.
  // An intruder can keep the view changing, so the rounds are limited.
  const pb::View& latest = world_.node("server").database.view;
  uint64_t view = 0;
  for (int round = 0; round < 3 && !plan_.old_runs.empty() && view != latest.number(); ++round) {
    await_copy_of_old_runs();
    view = latest.number();
    await_repair(world_, plan_.old_runs.size() + plan_.jobs.size());
    world_.agenda.run_until(world_.now() + seconds(60));
    if (latest.members_size() != 2) break;
  }
  // One that copies nothing is given up a minute after it came, or after the server did.
  const bool joins = !world_.node("server").database.view.joiners().empty();
  if (joins) world_.agenda.run_until(world_.now() + seconds(70));
  for (const auto& checker : checkers_) checker->at_end();
  // A cancelled job runs again where the database that knew so is lost; nobody cancels it twice.
  const bool lost = std::any_of(plan_.faults.begin(), plan_.faults.end(), [](const Fault& fault) {
    return fault.kind == FaultKind::kOlderDatabase || fault.kind == FaultKind::kNewDatabase;
  });
  const auto& rows = world_.node("server").database.rows;
  const bool goes_on = lost && std::any_of(rows.begin(), rows.end(), [](const auto& row) {
                         return !wire::is_over(row.second.state());
                       });
  for (const auto& [name, node] : world_.nodes()) {
    if (!node->process || node->insider || node->disk.hangs || goes_on) continue;
    if (const size_t leaks = count_leaks(world_, *node, records_fed_); leaks > 0)
      why_ = "nothing leaks: " + name + " still keeps " + std::to_string(leaks) + " things";
  }
  return why_.empty() ? Verdict::kPassed : Verdict::kWrong;
}

void Simulation::note_digest(const Node& node, uint64_t what) {
  const auto time = static_cast<uint64_t>(world_.now().time_since_epoch().count());
  digest_ = mix(node.name, Rng(digest_ ^ what ^ time << 20).next());
}

void Simulation::trace(const Node& node, const std::string& text) {
  if (trace_ == nullptr) return;
  const auto ms = (world_.now() - begun_).count() / 1000;
  *trace_ += std::to_string(ms) + " ms  " + node.name + "  " + text + "\n";
}

void Simulation::on_send(const Node& node, const pb::Envelope& envelope) {
  note_digest(node, static_cast<uint64_t>(envelope.body_case()) << 32 | envelope.ByteSizeLong());
  if (trace_ != nullptr && !envelope.has_heartbeat()) {
    const Node* to = world_.find(envelope.to().machine());
    trace(node, "-> " + (to == nullptr ? pb::Role_Name(envelope.to().role()) : to->name) + "  " +
                    envelope.ShortDebugString().substr(0, 1000));
  }
  if (!intruders_.empty()) overheard_.note(envelope);
  if (!node.insider) count_words(envelope.GetCachedSize());
  if (envelope.has_grant()) {
    ledger_.on_grant(node, envelope);
    if (!node.insider) note_segments_of_crawler(envelope);
  }
  records_fed_ += static_cast<uint64_t>(envelope.feed().records_size());
  if (node.insider) hear_intruder(envelope);
  if (!node.insider && envelope.has_commit_items()) last_finished_ = world_.now();
  note_objection(node, envelope);
  if (envelope.has_put_done()) {
    for (const KnownRecord* known : ledger_.on_put_done(node, envelope.put_done())) {
      if (known->record.has_settled()) last_finished_ = world_.now();
      if (trace_ != nullptr && known->record.has_settled()) {
        trace(node, "ACKNOWLEDGED settled item " + std::to_string(known->record.settled().item()) +
                        " epoch " + std::to_string(known->record.epoch()) + " value " +
                        std::to_string(mix(known->record.settled().SerializeAsString()) % 10'000));
      }
      for (auto& checker : checkers_) checker->on_acknowledged(*known);
    }
  }
  if (node.insider && !envelope.has_feed()) return;  // It promises nothing.
  for (auto& checker : checkers_) checker->on_send(node, envelope);
}

// Whoever is broken, or means harm, says that a job cannot work; nobody else is excused for it.
void Simulation::note_objection(const Node& node, const pb::Envelope& envelope) {
  const bool may = node.insider || node.engine.objects_to_model || node.engine.objects_to_items;
  const bool objects = envelope.has_unable()
                           ? wire::is_users_fault(wire::to_error(envelope.unable().failure()).code)
                           : envelope.has_lease_failed() && envelope.lease_failed().users_fault();
  if (!may || !objects) return;
  const pb::JobKey& key =
      envelope.has_unable() ? envelope.unable().key() : envelope.lease_failed().key();
  objectors_[key.job()].insert(node.machine);
}

void Simulation::on_let_through(const Node& node, const pb::Envelope& envelope) {
  for (auto& checker : checkers_) checker->on_let_through(node, envelope);
}

void Simulation::on_note(const Node& node, const roles::Note& note) {
  trace(node, note.text);
  for (auto& checker : checkers_) checker->on_note(node, note);
}

void Simulation::on_committed(const Node& node, const roles::Change& change) {
  ledger_.on_committed(change);
  for (auto& checker : checkers_) checker->on_committed(node, change);
}

void Simulation::on_stored(const Node& node, const roles::RecordChange& change) {
  ledger_.on_stored(change);
  if (node.insider) return;
  for (auto& checker : checkers_) checker->on_stored(node, change);
}

void Simulation::on_started(const Node& node) {
  trace(node, "STARTS");
  for (auto& checker : checkers_) checker->on_started(node);
}

void Simulation::on_database_lost() {
  trace(world_.node("server"), "DATABASE LOST");
  ledger_.on_database_lost(world_.node("server").database.view);
  for (auto& checker : checkers_) checker->on_database_lost();
}

void Simulation::on_ended(const Node& node) {
  trace(node, "ENDS");
  for (auto& checker : checkers_) checker->on_ended(node);
}

}  // namespace muster::sim
