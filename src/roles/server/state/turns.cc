#include "roles/server/state/turns.h"

#include <algorithm>

#include "base/name_key.h"

namespace muster::roles::server {

void Turns::begin(Instant now, const pb::JobRow& job) {
  turns_[job.job()] = {.began = now};
  last_served_[muster::key_of(job.researcher())] = now;
}

bool Turns::watch(Instant now, const pb::JobRow& job) {
  last_served_[muster::key_of(job.researcher())] = now;
  Turn& turn = turns_.try_emplace(job.job(), Turn{.began = now}).first->second;
  if (turn.is_over) return false;
  if (!turn.load && job.activity().machines() > 0) turn.load = now - turn.began;
  const Duration length = turn.load ? std::max(kMinTurn, kTurnPerLoad * *turn.load) : kMaxTurn;
  turn.is_over = now - turn.began >= length;
  return turn.is_over;
}

bool Turns::is_over(const std::string& job) const {
  const auto found = turns_.find(job);
  return found != turns_.end() && found->second.is_over;
}

Instant Turns::last_served(const std::string& researcher) const {
  const auto found = last_served_.find(researcher);
  return found == last_served_.end() ? Instant::min() : found->second;
}

}  // namespace muster::roles::server
