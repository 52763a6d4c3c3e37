#include "roles/coordinator/scheduling/text_batch.h"

#include <algorithm>
#include <cmath>

#include "wire/bounds.h"
#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

size_t round_up(double count) {
  constexpr double kRoundingError = 1e-9;
  return static_cast<size_t>(std::ceil(count - kRoundingError));
}

double median_or_zero(std::vector<double> values) {
  std::ranges::sort(values);
  return values.empty() ? 0 : values[values.size() / 2];
}

// Replaces each 0 by the median of the other machines' values.
void fill_with_median(double TextBatch::*field, TextBatches& batches) {
  std::vector<double> known;
  for (const auto& [name, batch] : batches) {
    if (batch.*field > 0) known.push_back(batch.*field);
  }
  const double median = median_or_zero(std::move(known));
  for (auto& [name, batch] : batches) {
    if (batch.*field <= 0) batch.*field = median;
  }
}

// The most tokens that a text adds to a KV cache. The samples of a document share its prompt.
size_t cache_tokens_of(const Item& item, bool has_own_prompt) {
  constexpr size_t kBytesPerToken = 4, kTokensPerImage = 1000;
  const size_t prompt = item.text_bytes() / kBytesPerToken + item.facts->images * kTokensPerImage;
  return (has_own_prompt ? prompt : 0) + item.earlier_tokens.size() + item.max_tokens;
}

// Counts the leased items into `batches`. Returns the mean of cache_tokens_of() over them and the
// first open text, and at least 1.
size_t count_leased(const Situation& s, TextBatches& batches) {
  const std::set<uint32_t>& open = s.items.demand().text_positions();
  size_t texts = 1;
  size_t tokens = open.empty() ? 0 : cache_tokens_of(s.items.at_position(*open.begin()), true);
  for (const auto& [id, lease] : s.leases.all()) {
    const auto batch = batches.find(lease.machine);
    if (!lease.generates() || batch == batches.end()) continue;
    batch->second.unconfirmed_bytes += lease.unconfirmed_bytes;
    for (const uint32_t i : lease.items) {
      batch->second.add(s.items[i]);
      tokens += cache_tokens_of(s.items[i], !s.items[i].facts->follows_sample);
    }
    texts += lease.items.size();
  }
  return std::max<size_t>(1, tokens / texts);
}

// Texts may share more of the cache or end sooner than the estimate assumes, so an engine's
// capacity is at least what it is running. Its queue then lets the batch grow.
size_t engine_capacity(const MachineSpeeds::Lent& lent, size_t cache_tokens_per_text) {
  constexpr size_t kAssumedTexts = 4;  // Of a machine that is still loading the model.
  if (lent.max_texts == 0) return kAssumedTexts;
  if (lent.cache_tokens == 0) return lent.max_texts;
  const uint64_t fitting = lent.cache_tokens / cache_tokens_per_text;
  const uint64_t running = (lent.running_texts + lent.engines - 1) / lent.engines;
  return std::clamp<uint64_t>(std::max(fitting, running), 1, lent.max_texts);
}

// It covers the texts that end while an answer travels here and a grant travels back.
size_t engine_queue(size_t capacity, const TextMeter& meter) {
  constexpr double kRefillSeconds = 1, kMinPartOfBatch = 0.25;
  const double seconds = meter.seconds_per_text();
  const double part = std::max(kMinPartOfBatch, seconds > 0 ? kRefillSeconds / seconds : 0);
  const auto most = static_cast<double>(std::max(capacity, kMostLeaseItems));
  return round_up(std::min(part * static_cast<double>(capacity), most));
}

void set_size(const Machines& machines, const std::string& name, size_t cache_tokens_per_text,
              TextBatch& batch) {
  if (machines.find(name)->failures > 0) return;  // One text shows whether it works again.
  const MachineSpeeds::Lent& lent = machines.speeds.of(name);
  const size_t limit = machines.speeds.known().at(name).batch_limit.texts();
  const size_t capacity = std::min(limit, engine_capacity(lent, cache_tokens_per_text));
  batch.engines = lent.engines;
  batch.capacity = capacity * lent.engines;
  // An engine would start the queued texts, which a failure has shown to be too many.
  batch.queue = std::min(limit - capacity, engine_queue(capacity, lent.meter)) * lent.engines;
}

struct Sharer {
  TextBatch* batch = nullptr;
  double capacity = 0;
  double speed = 0;  // Relative to the other sharers.
};

// A machine that is not measured counts as the median one, whatever capacity it claims.
void set_speeds(std::vector<Sharer>& sharers) {
  std::vector<double> engine_speeds;
  for (Sharer& sharer : sharers) {
    if (!sharer.batch->is_measured) continue;
    sharer.speed = sharer.capacity / sharer.batch->seconds_per_token;
    engine_speeds.push_back(sharer.speed / static_cast<double>(sharer.batch->engines));
  }
  const double median = engine_speeds.empty() ? 1 : median_or_zero(engine_speeds);
  for (Sharer& sharer : sharers) {
    if (!sharer.batch->is_measured)
      sharer.speed = median * static_cast<double>(sharer.batch->engines);
  }
}

double total_speed(const std::vector<Sharer>& sharers) {
  double total = 0;
  for (const Sharer& sharer : sharers) total += sharer.speed;
  return total;
}

// In proportion to speed. What exceeds one machine's capacity goes to the others, and only what
// exceeds all capacities goes into queues.
void share_texts(std::vector<Sharer> sharers, size_t open_texts) {
  set_speeds(sharers);
  std::ranges::sort(sharers, {}, [](const Sharer& one) { return one.capacity / one.speed; });
  const double all_speed = total_speed(sharers);
  double speed_left = all_speed;
  auto left = static_cast<double>(open_texts);
  for (const Sharer& sharer : sharers) {
    const double part = sharer.speed / std::max(speed_left, sharer.speed);
    const double share = std::min(sharer.capacity, left * part);
    sharer.batch->text_share = std::max<size_t>(1, round_up(share));
    left -= share;
    speed_left -= sharer.speed;
  }
  for (const Sharer& sharer : sharers) {
    sharer.batch->text_share +=
        std::min(sharer.batch->queue, round_up(left * sharer.speed / all_speed));
  }
}

// Neither capacity nor engines count here, or a machine could claim its way to an accomplice's
// texts.
void share_checks(std::vector<Sharer> sharers, size_t open_checks) {
  for (Sharer& sharer : sharers) {
    const double seconds = sharer.batch->seconds_per_token;
    sharer.speed = seconds > 0 ? 1 / seconds : 1;
  }
  const double all_speed = total_speed(sharers);
  for (const Sharer& sharer : sharers) {
    const double share = static_cast<double>(open_checks) * sharer.speed / all_speed;
    sharer.batch->check_share = std::min(sharer.batch->limit(), round_up(share));
  }
}

// The generator decides a text, so other classes only check while such a machine can take the
// texts.
bool is_established_generator(const Situation& s, const std::string& machine) {
  const std::set<uint32_t>& open = s.items.demand().text_positions();
  return s.machines.may_work(machine) && s.machines.is_reliable(machine) &&
         s.machines.is_established(*s.machines.class_of(machine)) &&
         (open.empty() || !s.items.at_position(*open.begin()).votes.has(machine));
}

// Machines that are still loading the model get a share of the texts. Otherwise the first to be
// ready would take all those of a small job. No request of an open job waits for a load.
void set_shares(const Situation& s, Instant now, TextBatches& batches) {
  size_t largest = 1;
  for (const auto& [name, batch] : batches)
    largest = std::max(largest, batch.capacity / batch.engines);
  const bool has_established = std::ranges::any_of(batches, [&](const auto& entry) {
    return !entry.second.is_overdue && is_established_generator(s, entry.first);
  });
  std::vector<Sharer> generators, checkers;
  for (auto& [name, batch] : batches) {
    const bool takes_one = !batch.is_measured && s.is_awaited_checker(name);
    if (takes_one) batch.text_share = 1;
    if (!takes_one && s.machines.is_ready_soon(name, now) && !s.items.can_grow())
      generators.push_back({&batch, static_cast<double>(largest)});
    if (!s.machines.may_work(name) || batch.is_overdue) continue;
    checkers.push_back({&batch});
    if (!takes_one && (!has_established || s.machines.is_established(*s.machines.class_of(name))))
      generators.push_back({&batch, static_cast<double>(batch.capacity)});
  }
  share_texts(std::move(generators), s.items.demand().open_texts());
  share_checks(std::move(checkers), s.items.demand().check_positions().size());
}

}  // namespace

void TextBatch::add(const Item& item) {
  ++(item.votes.size() == 0 ? texts : checks);
  max_batch = std::min(max_batch, item.max_batch);
}

bool TextBatch::is_late_with(const Lease& lease, const Leases& leases, Instant now) const {
  constexpr double kMargin = 1.5;  // Later segments have a longer context.
  const double token_seconds = seconds_per_finished_token > 0 ? kMargin * seconds_per_finished_token
                                                              : to_seconds(Lease::kTimePerToken);
  // A measured time per token includes that of the images.
  const Duration for_images = seconds_per_finished_token > 0 ? Duration() : lease.time_for_images();
  const Duration quiet = now - leases.quiet_since(lease) - for_images;
  return quiet >= Lease::kExclusiveFor && to_seconds(quiet) >= token_seconds * lease.batch_tokens;
}

TextBatches plan_batches(const Situation& s, Instant now) {
  TextBatches batches;
  for (const auto& [name, lent] : s.machines.speeds.lent()) {
    TextBatch& batch = batches.emplace_hint(batches.end(), name, TextBatch())->second;
    batch.seconds_per_token = lent.meter.seconds_per_token();
    batch.seconds_per_finished_token = lent.meter.seconds_per_finished_token();
    batch.is_measured = batch.seconds_per_token > 0;
  }
  fill_with_median(&TextBatch::seconds_per_token, batches);
  fill_with_median(&TextBatch::seconds_per_finished_token, batches);
  const size_t cache_tokens_per_text = count_leased(s, batches);
  for (auto& [name, batch] : batches) set_size(s.machines, name, cache_tokens_per_text, batch);
  for (const auto& [id, lease] : s.leases.all()) {
    const auto batch = batches.find(lease.machine);
    if (!lease.generates() || batch == batches.end()) continue;
    batch->second.is_overdue |= batch->second.is_late_with(lease, s.leases, now);
  }
  set_shares(s, now, batches);
  return batches;
}

std::vector<const Item*> leased_texts(const Items& items, const Leases& leases,
                                      const std::string& machine) {
  std::vector<const Item*> texts;
  for (const LeaseId& id : leases.of(machine)) {
    const Lease& lease = *leases.find(id);
    if (!lease.generates()) continue;
    for (const uint32_t i : lease.items) texts.push_back(&items[i]);
  }
  return texts;
}

}  // namespace muster::roles::coordinator
