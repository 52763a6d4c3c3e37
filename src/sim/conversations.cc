#include "sim/conversations.h"

#include <utility>

#include "base/cause.h"
#include "sim/world/stand_in_tasks.h"
#include "wire/envelope.h"
#include "wire/job_state.h"
#include "wire/pool_role.h"

namespace muster::sim {

Conversations::Conversations(World& world, const JobPlan& plan, std::string client)
    : world_(world),
      plan_(plan),
      client_(std::move(client)),
      conversations_(static_cast<size_t>(plan.items)) {}

void Conversations::poll(const std::string& job) {
  const auto& rows = world_.server().database.rows;
  const auto found = rows.find(job);
  if (found == rows.end() || wire::is_over(found->second.state())) return;
  const pb::JobRow& row = found->second;
  const Instant now = world_.now();
  const bool gives_up =
      (plan_.closed && now >= *plan_.closed) || now - held_since_.value_or(now) >= kMaxHold;
  const bool has_ended = gives_up || add_turns(row);

  pb::Envelope envelope = wire::envelope_to_server();
  *envelope.mutable_holder() = wire::make_holder(pb::POOL_ROLE_RESEARCHER, plan_.researcher);
  pb::Append& append = *envelope.mutable_append();
  append.set_job(job);
  append.set_run(row.run());
  // A restored database may lack pages that it had committed.
  if (const auto next = static_cast<size_t>(row.appended_size()); next < pages_.size()) {
    append.set_first(pages_[next].first);
    *append.mutable_page() = pages_[next].stored;
  } else {
    append.set_first(items_);
    append.set_close(has_ended);
  }
  const std::string call = append.SerializeAsString();
  if (std::exchange(last_call_, call) == call && now < repeat_at_) return;
  repeat_at_ = now + roles::kRepeatEvery;
  world_.lines.ask_server(client_, std::move(envelope));
}

void Conversations::on_progress(const pb::JobRow& row) {
  // The job gives another reason while a further owner's machine tries, which may never succeed.
  if (std::exchange(settled_, row.settled_items()) < row.settled_items()) held_since_.reset();
  if (!held_since_ && to_cause(row.cause()) == Cause::kReplyHeld) held_since_ = world_.now();
}

bool Conversations::add_turns(const pb::JobRow& row) {
  bool have_all_ended = true;
  std::vector<eval::Item> items;
  for (int number = 0; Conversation & conversation : conversations_) {
    const bool is_waiting = conversation.last_item && !has_result(row, *conversation.last_item);
    have_all_ended &= !is_waiting && conversation.turns == plan_.turns;
    ++number;
    if (is_waiting || conversation.turns == plan_.turns) continue;
    items.push_back(turn_item(plan_.model, number, conversation.turns++, conversation.last_item));
    conversation.last_item = items_++;
    // Such a job mixes texts with requests that generate nothing.
    if (plan_.model.ends_with(kRollingModel) && items_ % 2 == 0) {
      eval::Request& request = items.back().requests.front();
      request = {request.context, " yes"};
    }
  }
  if (items.empty()) return have_all_ended;
  const auto first = static_cast<uint32_t>(items_ - items.size());
  pages_.push_back({first, world_.pages.store(std::move(items))});
  return false;
}

bool Conversations::has_result(const pb::JobRow& row, uint32_t item) const {
  return world_.server().database.items.contains(
      {row.job(), row.run(), row.request().tasks(0), item});
}

}  // namespace muster::sim
