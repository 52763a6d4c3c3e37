#include "roles/server/lending/suitability.h"

#include <algorithm>
#include <tuple>

#include "base/name_key.h"
#include "roles/server/lending/lending.h"
#include "roles/server/state/leaving.h"
#include "wire/model/model_needs.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

bool may_receive_weights(const Nodes::Node& worker, const pb::SharedWeights& shared) {
  if (shared.owners().empty()) return true;
  // Only a pool without certificates takes the machine's own word for its owner.
  const bool is_certified = worker.holder.role() != pb::POOL_ROLE_UNSPECIFIED;
  const std::string owner = key_of(is_certified ? worker.holder.owner() : worker.hello.owner());
  return !owner.empty() &&
         std::any_of(shared.owners().begin(), shared.owners().end(),
                     [&](const std::string& one) { return key_of(one) == owner; });
}

// The greater, the closer a worker is to running a demanding model.
auto closeness(const Nodes::Node& worker, const pb::ModelPin& model) {
  const pb::Abilities& abilities = worker.hello.abilities();
  const auto& offers = offers_for(abilities, model);
  return std::tuple(may_receive_weights(worker, model.shared()),
                    is_packed(model) ? 0 : family_count(abilities),
                    offers.empty() ? 0 : offers.rbegin()->memory_bytes());
}

}  // namespace

Status can_serve(const Nodes::Node& worker, const pb::ModelPin& model) {
  if (!may_receive_weights(worker, model.shared())) {
    return fail(Code::kUnsupported, "does not belong to an owner named by --share_with");
  }
  return can_run(worker.hello.abilities(), model);
}

std::string why_nobody_can(const Situation& pool, const pb::ModelPin& model) {
  const std::pair<const std::string, Nodes::Node>* closest = nullptr;
  for (const auto& entry : pool.nodes.all()) {
    if (!may_compute(pool, entry.first, entry.second)) continue;
    if (can_serve(entry.second, model)) return "";
    if (closest == nullptr || closeness(entry.second, model) > closeness(closest->second, model)) {
      closest = &entry;
    }
  }
  if (closest == nullptr) return "";
  return "no machine in the pool can run this model; the best candidate, " +
         short_id(closest->first) + ", " + can_serve(closest->second, model).error().message;
}

bool can_run_packed_jobs(const Situation& pool) {
  pb::ModelPin smallest;
  smallest.set_dtype(kPackedDtype);
  for (const auto& [machine, node] : pool.nodes.all()) {
    if (!node.hello.abilities().packed_offers().empty() && may_compute(pool, machine, node) &&
        can_serve(node, smallest) && !takes_no_work(pool.nodes, pool.standings, machine))
      return true;
  }
  return false;
}

}  // namespace muster::roles::server
