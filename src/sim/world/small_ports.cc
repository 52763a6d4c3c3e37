#include "sim/world/small_ports.h"

#include "base/digest.h"
#include "host/scores/built_in_scorer.h"
#include "host/scores/score_job.h"
#include "sim/world/process.h"

namespace muster::sim {
namespace {

// What a lookup finds for the items in [first, end): what the world offers, and at a takeover the
// run's own answers.
roles::ReusableAnswers stored_answers(World& world, const pb::JobRow& row, size_t first,
                                      size_t end) {
  std::map<uint32_t, pb::ItemResult> by_item;
  for (roles::ReusableAnswers all = world.reusable; auto answer = all.take();) {
    answer->result.clear_at_ms();  // It would mark the answer as the run's own.
    by_item[answer->item] = std::move(answer->result);
  }
  if (first == 0) {
    for (auto& [item, result] : world.stored_answers(row)) by_item[item] = std::move(result);
  }
  std::vector<roles::ReusableAnswer> found;
  for (auto& [item, result] : by_item) {
    if (item >= first && item < end) found.push_back({item, std::move(result)});
  }
  return roles::ReusableAnswers(found);
}

}  // namespace

void NodeNet::send(pb::Envelope envelope) {
  if (!node_.insider || node_.insider->may_say(envelope)) world_.send(node_, std::move(envelope));
}

void NodeCompute::freeze(pb::Role owner, const roles::FreezeRequests& freeze) {
  Duration takes = world_.freezing;
  if (takes > Duration()) {
    takes = Duration(
        static_cast<int64_t>(world_.rng.below(static_cast<uint64_t>(world_.freezing.count()))));
  }
  world_.in_process_after(node_, takes, [this, owner, freeze](Process& process) {
    process.driver().deliver(
        node_.local(world_.now()), owner,
        roles::RequestsFrozen{freeze.run, world_.freeze(freeze.row.request()), "",
                              stored_answers(world_, freeze.row, 0, SIZE_MAX)});
  });
}

// Where building is slow, reading takes up to a quarter of that time, and sometimes fails.
void NodeCompute::read_appended(pb::Role owner, const roles::ReadAppended& read) {
  std::vector<eval::Item> items;
  for (const pb::AppendedPage& page : read.pages) {
    const std::vector<eval::Item>& own = world_.pages.read(page);
    items.insert(items.end(), own.begin(), own.end());
  }
  const size_t first = read.earlier->size();
  const roles::ReusableAnswers found =
      stored_answers(world_, read.row, first, first + items.size());
  roles::AppendedRead result{.run = read.run,
                             .items = std::make_shared<const eval::ItemList>(std::move(items)),
                             .reusable = found,
                             .call = read.call};
  Duration takes{};
  if (world_.freezing > Duration()) {
    takes = Duration(static_cast<int64_t>(
                world_.rng.below(static_cast<uint64_t>(world_.freezing.count())))) /
            4;
    if (world_.rng.below(8) == 0)
      result.items = fail(Code::kTryLater, "the pages cannot be read now");
  }
  world_.in_process_after(node_, takes, [this, owner, result](Process& process) {
    process.driver().deliver(node_.local(world_.now()), owner, result);
  });
}

void NodeCompute::evaluate(pb::Role owner, const roles::Evaluate& evaluate) {
  world_.in_process_after(node_, {}, [this, owner, evaluate](Process& process) {
    process.driver().deliver(
        node_.local(world_.now()), owner,
        host::to_event(evaluate,
                       host::score_job(evaluate, host::built_in_scorer(evaluate.groups))));
  });
}

void NodeHub::pin(pb::Role owner, const roles::PinModel& pin) {
  pb::ModelPin model;
  model.set_name(pin.request.model());
  model.set_commit(to_hex(sha256(model.name()).view()).substr(0, 40));
  model.set_dtype("float32");
  world_.in_process_after(node_, milliseconds(100), [this, owner, pin, model](Process& process) {
    process.driver().deliver(node_.local(world_.now()), owner, roles::ModelPinned{pin.call, model});
  });
}

}  // namespace muster::sim
