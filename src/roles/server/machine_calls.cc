#include "roles/server/machine_calls.h"

#include <set>
#include <utility>

#include "base/hex.h"
#include "base/name_key.h"
#include "roles/server/explain.h"
#include "roles/server/state/client_replies.h"
#include "roles/server/state/leaving.h"

namespace muster::roles::server {
namespace {

constexpr size_t kMachineDigits = 16;

}  // namespace

void MachineCalls::on_join(const pb::Envelope& call, Effects& effects) const {
  if (call.join().check_only()) return check_join(call, effects);
  const std::string& machine = call.join().machine();
  const Status may = is_invited_again(call.join()) ? standings_.add_again(machine, effects)
                                                   : standings_.may_be_here(machine);
  if (may) return tokens_.admit(now_ms_, call, effects);
  tokens_.turn_away(now_ms_, call, may.error(), effects);
}

void MachineCalls::check_join(const pb::Envelope& call, Effects& effects) const {
  const auto holder = standings_.may_be_here(call.join().machine()).and_then([&] {
    return tokens_.examine(now_ms_, call.join());
  });
  if (!holder) return tokens_.turn_away(now_ms_, call, holder.error(), effects);
  pb::Envelope reply = to_client(call.from().machine());
  *reply.mutable_join_reply()->mutable_holder() = *holder;
  effects.send.push_back({std::move(reply)});
}

// An older token does not count, or a supervisor that restarts the worker would undo the removal.
bool MachineCalls::is_invited_again(const pb::Join& join) const {
  const pb::MachineRow* row = standings_.row_of(join.machine());
  if (row == nullptr || !row->removed_by_owner() || join.renewal()) return false;
  const int64_t since_ms = row->drained_at_ms() != 0 ? row->drained_at_ms() : row->removed_at_ms();
  if (tokens_.created_at_ms(join.holder().token()) <= since_ms) return false;
  const auto holder = tokens_.examine(now_ms_, join);
  return holder && is_same_name(holder->owner(), row->owner());
}

void MachineCalls::on_remove(const pb::Envelope& call, Effects& effects) const {
  const pb::RemoveMachine& asked = call.remove_machine();
  const auto target = find_target(call.holder(), asked.acting_for(), asked.machine());
  if (!target) return effects.send.push_back({failed(call, target.error())});
  const std::string &client = call.from().machine(), &machine = target->machine;
  if (asked.quarantine()) return standings_.quarantine(client, machine, effects);
  if (asked.pause())
    return standings_.pause(client, machine, now_ms_, effects, seconds(asked.pause_s()));
  if (asked.drain()) return standings_.drain(client, machine, now_ms_, effects, target->by_owner);
  standings_.remove(client, machine, now_ms_, effects, target->by_owner);
}

void MachineCalls::on_trust(const pb::Envelope& call, Effects& effects) const {
  const auto target = find_target(call.holder(), "", call.trust_machine().machine());
  if (!target) return effects.send.push_back({failed(call, target.error())});
  standings_.trust(call.from().machine(), target->machine, call.trust_machine().trusted(), effects);
}

void MachineCalls::on_pardon(const pb::Envelope& call, Effects& effects) const {
  const pb::Pardon& asked = call.pardon();
  if (!asked.resume()) return standings_.pardon(call.from().machine(), asked, now_ms_, effects);
  const auto target = find_target(call.holder(), asked.acting_for(), asked.machine());
  if (!target) return effects.send.push_back({failed(call, target.error())});
  standings_.resume(call.from().machine(), target->machine, effects);
}

// A machine that was never heard of can be named by its whole id.
Result<MachineCalls::Target> MachineCalls::find_target(const pb::Holder& holder,
                                                       const std::string& acting_for,
                                                       const std::string& named) const {
  if (holder.role() == pb::POOL_ROLE_WORKER) {
    if (!is_sent_away(standings_, named)) return Target{named, ""};
    return fail(Code::kPermission,
                "this machine was drained or removed; its owner can add it again with a new join "
                "command, and an operator with 'muster pardon'");
  }
  std::set<std::string> machines = machines_named(pool_, named);
  if (machines.empty() && is_hex(named, kMachineDigits)) machines.insert(named);
  const bool is_operator = holder.role() == pb::POOL_ROLE_OPERATOR;
  const std::string& owner = is_operator ? acting_for : holder.owner();
  if (!is_operator || !owner.empty()) {
    std::erase_if(machines, [&](const std::string& machine) {
      return owner.empty() || !is_same_name(owner_name(machine), owner);
    });
    if (machines.empty()) {
      return fail(Code::kPermission, "you own no machine named '" + named +
                                         "'; only an operator may do that to other machines");
    }
  }
  if (machines.empty()) return fail(Code::kNotFound, "there is no machine named '" + named + "'");
  if (machines.size() == 1) return Target{*machines.begin(), owner};
  return fail(Code::kInvalidArgument, "this prefix matches several machines; give more characters");
}

// As in the list of machines.
std::string MachineCalls::owner_name(const std::string& machine) const {
  if (const Nodes::Node* node = pool_.nodes.find(machine)) return node->hello.owner();
  pb::Machine described;
  described.set_machine(machine);
  standings_.describe(described);
  pool_.sightings.describe(described);
  return described.owner();
}

}  // namespace muster::roles::server
