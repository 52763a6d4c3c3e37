// When an item may fail, and what remains of its job.
#include "sim/checkers/checkers.h"

#include <algorithm>
#include <tuple>

#include "wire/job_limits.h"
#include "wire/results/item_marks.h"

namespace muster::sim {
namespace {

// If only one machine has reported an item's failure, or only one of several owners, the item may
// fail only after a quorum wait in which no other machine was able to take a lease. In an open
// job, the researcher's own machine needs no wait.
class NoItemFailsByOneVoice final : public Checker {
 public:
  using Checker::Checker;
  void on_let_through(const Node& node, const pb::Envelope& envelope) override {
    if (!envelope.has_lease_failed()) return;
    Epoch& epoch = epoch_of(envelope.lease_failed().key());
    epoch.reports[envelope.lease_failed().item() % epoch.items].emplace(node.machine, world_.now());
  }
  void on_send(const Node& node, const pb::Envelope& envelope) override {
    on_let_through(node, envelope);
    if (envelope.has_assign()) {
      const pb::JobRow& row = envelope.assign().row();
      epoch_of(wire::key_of(row)).request = row.request();
      epoch_of(wire::key_of(row)).researcher = row.researcher();
    }
    if (envelope.has_commit_frozen()) {
      Epoch& epoch = epoch_of(envelope.commit_frozen().key());
      epoch.items = epoch.request.is_open()
                        ? wire::kMaxOpenJobItems
                        : static_cast<uint32_t>(envelope.commit_frozen().items());
    }
    if (envelope.has_want_workers()) {
      const auto& unable = envelope.want_workers().unable();
      epoch_of(envelope.want_workers().key()).released.insert(unable.begin(), unable.end());
    }
    if (envelope.has_grant()) {
      Epoch& epoch = epoch_of(envelope.grant().key());
      const std::string& machine = envelope.to().machine();
      if (!epoch.released.contains(machine)) epoch.grants.emplace_back(world_.now(), machine);
    }
    if (envelope.has_lend()) {
      Epoch& epoch = epoch_of(envelope.lend().key());
      epoch.has_many_owners &= envelope.lend().many_owners();
      for (const pb::Loan& loan : envelope.lend().loans())
        epoch.owners.emplace(loan.machine(), loan.owner());
    }
    if (!envelope.has_commit_items()) return;
    const pb::CommitItems& commit = envelope.commit_items();
    check_chunk(epoch_of(commit.key()), commit.has_begun() ? commit.begun() : commit.chunk());
  }
  void on_acknowledged(const KnownRecord& known) override {
    const pb::Record& record = known.record;
    const auto epoch = epochs_.find({record.job(), record.run(), record.epoch()});
    if (record.has_answer() && epoch != epochs_.end()) epoch->second.released.erase(known.author);
  }

 private:
  using Reports = std::map<std::string, Instant>;  // Each machine's first.
  struct Epoch {
    pb::JobRequest request;
    std::string researcher;
    uint32_t items = 1;
    bool has_many_owners = true;                // At all times.
    std::map<std::string, std::string> owners;  // By machine.
    std::map<uint32_t, Reports> reports;        // By item.
    std::vector<std::pair<Instant, std::string>> grants;
    std::set<std::string> released;  // They have not answered since, so they prolong no wait.
  };

  Epoch& epoch_of(const pb::JobKey& key) { return epochs_[{key.job(), key.run(), key.epoch()}]; }

  // The tasks of a simulated job have equally many items.
  void check_chunk(Epoch& epoch, const pb::ItemChunk& chunk) {
    const auto& tasks = epoch.request.tasks();
    const auto task = std::find(tasks.begin(), tasks.end(), chunk.task()) - tasks.begin();
    const uint32_t task_start = static_cast<uint32_t>(task) * chunk.items();
    for (int i = 0; i < chunk.results_size(); ++i) {
      const std::string& why = chunk.results(i).failure();
      if (why.empty() || why.starts_with("the answers of")) continue;
      // A skipped item rests on its task's probes, of which the first item is one.
      const uint32_t item =
          task_start + (why.starts_with("skipped") ? 0 : chunk.first() + static_cast<uint32_t>(i));
      if (!may_fail(epoch, epoch.reports[item]))
        wrong("item " + std::to_string(item) + " of " + epoch.request.model() + " failed: " + why);
    }
  }

  bool may_fail(Epoch& epoch, const Reports& reports) const {
    std::set<std::string> voices;
    Instant since = world_.now();
    for (const auto& [machine, time] : reports) {
      voices.insert(epoch.has_many_owners ? epoch.owners[machine] : machine);
      since = std::min(since, time);
      if (epoch.request.is_open() && epoch.owners[machine] == epoch.researcher) return true;
    }
    if (voices.size() > 1) return true;
    // Clocks run up to 2 % fast.
    const Duration wait = milliseconds(epoch.request.quorum_wait_ms()) * 97 / 100;
    for (const auto& [time, machine] : epoch.grants) {
      if (time < since || reports.contains(machine)) continue;
      if (time - since >= wait) return true;
      since = time;
    }
    return world_.now() - since >= wait;
  }

  std::map<std::tuple<std::string, uint32_t, uint64_t>, Epoch> epochs_;
};

// A job that fails by its items has finished all others. Exactly the tasks without a failed item
// have a complete score.
class OtherItemsFinish final : public Checker {
 public:
  using Checker::Checker;
  void on_committed(const Node& server, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveJob>(&change);
    if (save == nullptr) return;
    const pb::JobRow& row = save->row;
    if (row.state() == pb::JOB_STATE_DONE ? row.has_partial() : row.has_result())
      wrong("job " + row.job() + " has the wrong kind of result");
    if (row.state() != pb::JOB_STATE_FAILED ||
        row.reason().find("items failed") == std::string::npos)
      return;
    if (row.partial().tasks_size() != row.request().tasks_size())
      wrong("job " + row.job() + " lacks the score of a task");
    for (const pb::TaskResult& task : row.partial().tasks()) check_task(server, row, task);
  }

 private:
  void check_task(const Node& server, const pb::JobRow& row, const pb::TaskResult& task) {
    int64_t settled = 0, failed = 0;
    for (uint32_t number = 0;; ++number) {
      const auto chunk = server.database.items.find({row.job(), row.run(), task.task(), number});
      if (chunk == server.database.items.end()) break;
      for (const pb::ItemResult& item : chunk->second.results()) {
        settled += wire::is_settled(item.marks()) ? 1 : 0;
        failed += wire::is_failed(item.marks()) ? 1 : 0;
      }
    }
    // The server keeps an answer of an earlier epoch whose records were lost.
    const int64_t reported = task.incomplete().failed_items();
    if (settled + failed != task.items() || failed > reported ||
        task.metrics().empty() != (reported > 0))
      wrong(task.task() + " of job " + row.job() + " does not match its items");
  }
};

}  // namespace

void add_checkers_of_failures(AllCheckers& all) {
  all.add<NoItemFailsByOneVoice>("no single machine makes an item fail");
  all.add<OtherItemsFinish>("a failed item spares the others");
}

}  // namespace muster::sim
