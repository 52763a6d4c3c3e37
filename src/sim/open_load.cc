#include "sim/open_load.h"

#include <cstdio>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "sim/researcher.h"
#include "sim/world/stand_in_tasks.h"

namespace muster::sim {
namespace {

class ConversingPool final : private Observer {
 public:
  ConversingPool(uint32_t batch, uint64_t seed) : world_(seed, *this) {
    constexpr int kMachines = 8;
    world_.lines.weather = {.least_delay = milliseconds(1), .jitter = milliseconds(1)};
    world_.start(world_.add("server", pb::ROLE_FLAG_UNSPECIFIED));
    world_.start(world_.add("c1", pb::ROLE_FLAG_COORDINATOR));
    for (int i = 0; i < kMachines; ++i) {
      Node& node = world_.add("w" + std::to_string(i), pb::ROLE_FLAG_AUTO);
      node.disk.latency = milliseconds(1);
      node.engine = {.model_class = {.name = "exact", .exact = true},
                     .max_texts = batch,
                     .per_token = milliseconds(200)};
      world_.start(node);
    }
    world_.agenda.run_until(world_.now() + seconds(20));
  }

  // Runs one job, once. Returns the texts per second from the first grant to the last commit, or 0
  // if the job is not done.
  double run(int conversations, int turns, bool is_open) {
    JobPlan plan{.model = "ORG/model", .researcher = "ada", .tasks = {"tinyMMLU"}};
    plan.items = conversations;
    plan.submitted = world_.now();
    plan.turns = is_open ? turns : 0;
    plan.poll = milliseconds(20);
    world_.freeze =
        [&](const pb::JobRequest& request) -> Result<std::shared_ptr<const roles::FrozenTasks>> {
      if (is_open) return stand_in_tasks(request);
      auto tasks = std::make_shared<roles::FrozenTasks>();
      tasks->push_back({.task = request.tasks(0), .scoring = {.output = eval::Output::kUnscored}});
      for (int i = 0; i < conversations * turns; ++i)
        tasks->back().items.push_back(turn_item(plan.model, 1 + i / turns, i % turns, {}));
      return tasks;
    };
    Researcher researcher(world_, plan, "researcher");
    world_.lines.to_client = [&](const std::string&, const pb::Envelope& envelope) {
      researcher.hear(envelope);
    };
    researcher.start();
    while (!researcher.done() && world_.agenda.run_next(plan.submitted + seconds(600))) {
    }
    if (researcher.state() != pb::JOB_STATE_DONE) return 0;
    return conversations * turns / to_seconds(last_commit_ - first_grant_);
  }

  // Of the leases of later turns: those to a machine that had the same role in the turn before.
  [[nodiscard]] double cached_share() const {
    double later_turns = 0, cached = 0;
    for (const auto& [place, prompts] : prompts_) {
      for (const std::string& prompt : prompts) {
        if (prompt.ends_with(" turn 0")) continue;
        ++later_turns;
        cached += prompts.contains(prompt.substr(0, prompt.rfind(" turn "))) ? 1 : 0;
      }
    }
    return later_turns == 0 ? 0 : cached / later_turns;
  }

 private:
  void on_send(const Node&, const pb::Envelope& envelope) override {
    if (!envelope.has_grant()) return;
    if (prompts_.empty()) first_grant_ = world_.now();
    for (const pb::ItemRequests& item : envelope.grant().items())
      prompts_[{envelope.to().machine(), item.drafts().empty()}].insert(item.requests(0).context());
  }
  void on_committed(const Node&, const roles::Change& change) override {
    if (std::holds_alternative<roles::SaveItems>(change)) last_commit_ = world_.now();
  }

  World world_;
  // By machine, and by whether it generated or checked them.
  std::map<std::pair<std::string, bool>, std::set<std::string>> prompts_;
  Instant first_grant_{}, last_commit_{};
};

bool reaches(const char* what, double value, double least) {
  std::printf("%-76s %7.2f%s\n", what, value, value >= least ? "" : "  too low");
  return value >= least;
}

}  // namespace

int print_conversations(uint64_t first_seed, uint64_t count) {
  bool holds = true;
  for (uint64_t seed = first_seed; seed < first_seed + count; ++seed) {
    const double closed = ConversingPool(4, seed).run(64, 10, false);
    const double open = ConversingPool(4, seed).run(64, 10, true);
    holds &= reaches("Speed of 64 clients on batches of 4, against a closed job",
                     closed > 0 ? open / closed : 0, 0.8);
    ConversingPool roomy(16, seed);
    holds &= roomy.run(16, 6, true) > 0;
    holds &= reaches("Turns of 16 clients that find their cache, on batches of 16",
                     roomy.cached_share(), 0.9);
  }
  return holds ? 0 : 1;
}

}  // namespace muster::sim
