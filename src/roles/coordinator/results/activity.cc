#include "roles/coordinator/results/activity.h"

#include <algorithm>

#include "roles/coordinator/scheduling/text_batch.h"

namespace muster::roles::coordinator {

double items_done(const Situation& s, size_t redundancy) {
  const auto wanted = static_cast<double>(s.items.demand().votes_wanted());
  return std::max(0.0,
                  static_cast<double>(s.items.size()) - wanted / static_cast<double>(redundancy));
}

int64_t items_answered(const Situation& s) {
  const size_t missing = s.items.demand().unanswered() + s.items.progress().failed();
  return std::max<int64_t>(0, std::ssize(s.items) - static_cast<int64_t>(missing));
}

// The first segment of a text can be provisional long before the text ends.
int64_t items_settled(const Situation& s) {
  const auto acknowledged = static_cast<int64_t>(s.items.progress().acknowledged());
  const int64_t with_lone = acknowledged + static_cast<int64_t>(s.items.demand().provisional());
  return std::max(acknowledged, std::min(with_lone, items_answered(s)));
}

void add_engine_load(const Situation& s, Instant now, pb::Activity& activity) {
  if (s.leases.texts() == 0) return;
  size_t running = 0, capacity = 0;
  for (const auto& [name, batch] : plan_batches(s, now)) {
    const MachineSpeeds::Lent& lent = s.machines.speeds.of(name);
    const size_t held = s.leases.texts_of(name);
    const bool is_scoring = held == 0 && !s.leases.of(name).empty();
    if (!s.machines.find(name)->ready || is_scoring) continue;
    running += std::min<size_t>({lent.running_texts, held, batch.capacity});
    capacity += batch.capacity;
  }
  activity.set_running_texts(static_cast<uint32_t>(running));
  activity.set_max_texts(static_cast<uint32_t>(capacity));
}

double TokenRate::update(Instant now, uint64_t tokens) {
  constexpr Duration kMinWindow = seconds(2), kMaxWindow = seconds(10);
  if (tokens == 0) samples_.clear();  // The time of loading the model does not count.
  samples_.emplace_back(now, tokens);
  while (samples_.size() > 2 && now - samples_.front().first > kMaxWindow) samples_.pop_front();
  const auto& [since, before] = samples_.front();
  if (now - since < kMinWindow) return 0;
  return static_cast<double>(tokens - before) / to_seconds(now - since);
}

}  // namespace muster::roles::coordinator
