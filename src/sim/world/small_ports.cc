#include "sim/world/small_ports.h"

#include "base/digest.h"
#include "host/scores/built_in_scorer.h"
#include "host/scores/score_job.h"
#include "sim/world/process.h"

namespace muster::sim {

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
    process.driver().deliver(node_.local(world_.now()), owner,
                             roles::RequestsFrozen{freeze.run, world_.freeze(freeze.row.request()),
                                                   "", world_.reusable});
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
