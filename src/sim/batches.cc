#include "sim/batches.h"

#include <algorithm>
#include <cstdio>
#include <limits>
#include <map>
#include <queue>
#include <string>
#include <vector>

#include "eval/task_data.h"
#include "sim/world/stand_in_text.h"
#include "sim/world/world.h"
#include "wire/envelope.h"

namespace muster::sim {
namespace {

constexpr uint32_t kBatchTexts = 256, kTextTokens = 12;
constexpr double kNever = std::numeric_limits<double>::infinity();

Question numbered_prompt(int number) {
  return {
      "question " + std::to_string(number), "", eval::Kind::kGenerate, {.max_tokens = kTextTokens}};
}

Result<std::shared_ptr<const roles::FrozenTasks>> numbered_texts(const pb::JobRequest& request) {
  auto tasks = std::make_shared<roles::FrozenTasks>();
  tasks->push_back({.task = "tinyMMLU", .version = "0"});
  tasks->back().scoring = {
      .output = eval::Output::kGenerate,
      .metrics = {{.name = "exact_match", .measure = eval::Measure::kExactMatch, .is_main = true}}};
  for (int doc = 0; doc < static_cast<int>(request.limit()); ++doc)
    tasks->back().items.push_back(
        {.doc_id = doc, .requests = {numbered_prompt(doc)}, .target = "?"});
  return tasks;
}

EngineTraits batching_engine(double seconds_per_token = 1) {
  return {.model_class = {.name = "exact"},
          .max_texts = kBatchTexts,
          .per_token = from_seconds(seconds_per_token)};
}

// Each engine gets an equal part of the texts at the start, and keeps its batch full.
double seconds_with_shards(const std::vector<EngineTraits>& engines, int texts) {
  double end = 0;
  for (size_t shard = 0; shard < engines.size(); ++shard) {
    std::priority_queue<double, std::vector<double>, std::greater<>> free_at;
    for (uint32_t place = 0; place < kBatchTexts; ++place) free_at.push(0);
    for (auto doc = static_cast<int>(shard); doc < texts; doc += static_cast<int>(engines.size())) {
      const uint32_t tokens = generate({.exact = true}, numbered_prompt(doc), {}, 0).tokens();
      const double done = free_at.top() + tokens * to_seconds(engines[shard].per_token);
      free_at.pop();
      free_at.push(done);
      end = std::max(end, done);
    }
  }
  return end;
}

class BatchPool final : private Observer {
 public:
  // The machines are w0, w1 and so on. Consecutive ones share an owner.
  BatchPool(const std::vector<EngineTraits>& engines, uint64_t seed, size_t per_owner = 1)
      : world_(seed, *this) {
    world_.freeze = numbered_texts;
    world_.lines.weather = {.least_delay = milliseconds(2), .jitter = milliseconds(2)};
    world_.lines.to_client = [](const std::string&, const pb::Envelope&) {};
    world_.start(world_.add("server", pb::ROLE_FLAG_UNSPECIFIED));
    world_.start(world_.add("c1", pb::ROLE_FLAG_COORDINATOR));
    for (size_t i = 0; i < engines.size(); ++i) {
      Node& node = world_.add("w" + std::to_string(i), pb::ROLE_FLAG_AUTO);
      node.owner = "owner-" + std::to_string(i / per_owner);
      node.disk.latency = milliseconds(2);
      node.engine = engines[i];
      numbers_[node.machine] = i;
      world_.start(node);
    }
    world_.agenda.run_until(world_.now() + seconds(20));
  }

  // The time from the first grant until the job is done with all its items, or kNever.
  double run(int texts, uint32_t votes) {
    pb::Envelope submit = wire::envelope_to_server();
    pb::JobRequest& request = *submit.mutable_submit()->mutable_request();
    request.set_model("ORG/model");
    request.add_tasks("tinyMMLU");
    request.set_limit(texts);
    request.set_redundancy(votes);
    const Instant give_up = world_.now() + seconds(3600);
    world_.lines.ask_server("researcher", submit);
    while (!is_done_ && world_.agenda.run_next(give_up)) {
    }
    return is_done_ ? to_seconds(world_.now() - first_grant_) : kNever;
  }

  // How many texts of one machine another was asked to check.
  [[nodiscard]] int checks(size_t generator, size_t checker) const {
    const auto found = checks_.find({generator, checker});
    return found == checks_.end() ? 0 : found->second;
  }

 private:
  void on_send(const Node&, const pb::Envelope& envelope) override {
    if (!envelope.has_grant()) return;
    if (generators_.empty()) first_grant_ = world_.now();
    const size_t machine = numbers_.at(envelope.to().machine());
    for (const pb::ItemRequests& item : envelope.grant().items()) {
      if (item.drafts().empty()) generators_[item.item()] = machine;
      if (!item.drafts().empty()) ++checks_[{generators_.at(item.item()), machine}];
    }
  }
  void on_committed(const Node&, const roles::Change& change) override {
    const auto* save = std::get_if<roles::SaveJob>(&change);
    is_done_ |= save != nullptr && save->row.state() == pb::JOB_STATE_DONE;
  }

  World world_;
  std::map<std::string, size_t> numbers_;  // By machine.
  std::map<uint32_t, size_t> generators_;  // By item.
  std::map<std::pair<size_t, size_t>, int> checks_;
  Instant first_grant_{};
  bool is_done_ = false;
};

bool report(const char* what, double value, double least, double most) {
  const bool holds = value >= least && value <= most;
  std::printf("%-76s %7.2f%s\n", what, value, holds ? "" : "  outside its bounds");
  return holds;
}

bool keeps_engines_full(uint64_t seed) {
  constexpr int kTexts = 8000;
  const auto speed = [&](const std::vector<EngineTraits>& engines, uint32_t votes) {
    return seconds_with_shards(engines, kTexts) / BatchPool(engines, seed).run(kTexts, votes);
  };
  std::vector<EngineTraits> engines(4, batching_engine());
  bool holds = report("Speed against fixed shards, one vote", speed(engines, 1), 0.9, kNever);
  holds &= report("The same with two votes", speed(engines, 2), 0.85, kNever);
  engines.back() = batching_engine(4);
  return report("One vote, and one engine four times slower", speed(engines, 1), 2.5, kNever) &&
         holds;
}

// A silent lease expires. One that reports progress is copied after 30 s, and so are the checks.
bool bounds_delays(uint64_t seed) {
  constexpr int kTexts = 2000;
  const std::vector<EngineTraits> honest(3, batching_engine());
  const double alone = BatchPool(honest, seed).run(kTexts, 2);
  const auto delay = [&](Duration per_item, uint32_t memory_texts) {
    std::vector<EngineTraits> engines = honest;
    EngineTraits& faulty = engines.emplace_back(batching_engine(memory_texts > 0 ? 1 : 0));
    faulty.max_texts = UINT32_MAX;
    faulty.per_item = per_item;
    faulty.memory_texts = memory_texts;
    return BatchPool(engines, seed).run(kTexts, 2) - alone;
  };
  bool holds = report("Delay in s by a machine that claims any capacity and falls silent",
                      delay({}, 0), -kNever, 45);
  holds &= report("The same if it reports progress", delay(seconds(100'000), 0), -kNever, 120);
  holds &= report("The same if it has memory for 20 texts", delay(seconds(1), 20), -kNever, 45);
  EngineTraits small = batching_engine(), fitting = small;
  small.memory_texts = fitting.max_texts = 40;
  const double speed =
      BatchPool({fitting}, seed).run(kTexts, 1) / BatchPool({small}, seed).run(kTexts, 1);
  return report("Speed of a lone machine with less memory than it reports, against its best", speed,
                0.4, kNever) &&
         holds;
}

// Machines 0 and 2 could be accomplices, so their claims must not bring them each other's texts.
// They also run those batches without a queue, and such real speed earns some more checks.
bool pairs_at_random(uint64_t seed) {
  constexpr size_t kMachines = 8, kPerOwner = 2;
  std::vector<EngineTraits> engines(kMachines, batching_engine());
  engines[0].max_texts = engines[2].max_texts = UINT32_MAX;
  BatchPool pool(engines, seed, kPerOwner);
  if (pool.run(8000, 2) == kNever) return false;
  double own = 0, all = 0;
  for (size_t checker = 0; checker < kMachines; ++checker) {
    all += pool.checks(0, checker) + pool.checks(2, checker);
    for (size_t generator = 0; generator < kMachines; ++generator)
      own += generator / kPerOwner == checker / kPerOwner ? pool.checks(generator, checker) : 0;
  }
  const double by_chance = all / (kMachines - kPerOwner);
  const bool holds = report("Texts that their own owner was asked to check", own, 0, 0);
  return report("Checks between two machines that claim any capacity, against chance",
                (pool.checks(0, 2) + pool.checks(2, 0)) / by_chance, 0, 2) &&
         holds;
}

}  // namespace

int print_batches(uint64_t first_seed, uint64_t count) {
  bool holds = true;
  for (uint64_t seed = first_seed; seed < first_seed + count; ++seed) {
    holds &= keeps_engines_full(seed);
    holds &= bounds_delays(seed);
    holds &= pairs_at_random(seed);
  }
  return holds ? 0 : 1;
}

}  // namespace muster::sim
