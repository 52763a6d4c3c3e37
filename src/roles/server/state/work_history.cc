#include "roles/server/state/work_history.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "wire/bounds.h"
#include "wire/runs/waiting_words.h"

namespace muster::roles::server {
namespace {

constexpr int64_t kMinSlotMs = 25, kMinInterruptionMs = 1000;
constexpr int64_t kMaxTimelineMs = int64_t{1000} * 86'400'000;  // Slots must fit into 32 bits.
constexpr auto kTimelineSlots = static_cast<int64_t>(wire::kMaxTimelineSlots);

struct JoinedWork {
  std::string machine;
  uint32_t answers = 0, failures = 0;
  std::vector<double> busy_ms;  // By slot.
  double total_ms = 0;
};

// Spreads the busy time of each slot of `part` evenly over the slots of `whole` that it overlaps.
void add_busy_time(const pb::Timeline& part, const pb::MachineWork& work, const pb::Timeline& whole,
                   JoinedWork& joined) {
  const int64_t offset = part.start_ms() - whole.start_ms();
  const int64_t own_slot = part.slot_ms(), slot = whole.slot_ms();
  int64_t begin = offset;
  for (const char percent : work.busy()) {
    const int64_t end = std::min(begin + own_slot, offset + part.length_ms());
    if (end <= begin) return;
    const double busy_ms = static_cast<double>(static_cast<uint8_t>(percent) * own_slot) / 100;
    const double share = std::min(1.0, busy_ms / static_cast<double>(end - begin));
    for (int64_t at = std::max<int64_t>(begin, 0); at < std::min(end, whole.length_ms());) {
      const int64_t index = at / slot, until = std::min(end, (index + 1) * slot);
      const double added = share * static_cast<double>(until - at);
      joined.busy_ms.at(static_cast<size_t>(index)) += added;
      joined.total_ms += added;
      at = until;
    }
    begin = end;
  }
}

// Each coordinator counts all answers of the run, but only its own failures.
pb::Timeline join_timelines(const pb::WorkHistory& history, int64_t start_ms, int64_t end_ms) {
  pb::Timeline whole;
  whole.set_start_ms(start_ms);
  whole.set_length_ms(std::clamp<int64_t>(end_ms - start_ms, 1, kMaxTimelineMs));
  int64_t slot_ms = kMinSlotMs;
  while (whole.length_ms() > slot_ms * kTimelineSlots) slot_ms *= 2;
  whole.set_slot_ms(static_cast<uint32_t>(slot_ms));
  const auto slots = static_cast<size_t>((whole.length_ms() + slot_ms - 1) / slot_ms);
  std::map<std::string, JoinedWork> by_machine;
  for (const pb::Timeline* part : {&history.earlier(), &history.latest()}) {
    for (const pb::MachineWork& work : part->rows()) {
      JoinedWork& joined = by_machine[work.machine()];
      joined.machine = work.machine();
      joined.busy_ms.resize(slots);
      joined.answers = std::max(joined.answers, work.answers());
      joined.failures += work.failures();
      add_busy_time(*part, work, whole, joined);
    }
  }
  std::vector<const JoinedWork*> rows;
  rows.reserve(by_machine.size());
  for (const auto& [machine, joined] : by_machine) rows.push_back(&joined);
  std::ranges::stable_sort(rows, std::greater(), [](const JoinedWork* row) {
    return std::pair(row->answers, row->total_ms);
  });
  rows.resize(std::min(rows.size(), wire::kMaxTimelineRows));
  for (const JoinedWork* row : rows) {
    pb::MachineWork& work = *whole.add_rows();
    work.set_machine(row->machine);
    work.set_answers(row->answers);
    work.set_failures(row->failures);
    for (const double busy_ms : row->busy_ms) {
      const double percent = std::min(100.0, 100 * busy_ms / static_cast<double>(slot_ms));
      work.mutable_busy()->push_back(static_cast<char>(std::lround(percent)));
    }
  }
  return whole;
}

int64_t first_work_ms(const pb::WorkHistory& history) {
  return history.has_earlier() ? history.earlier().start_ms() : history.latest().start_ms();
}

// Empty if the work itself took most of the run.
std::string limit_outside_work(const pb::Timeline& whole, int64_t first_ms) {
  constexpr int64_t kMinWaitMs = 5000;
  int64_t lost_ms = 0;
  bool was_down = false;
  for (const pb::Interruption& gap : whole.interruptions()) {
    lost_ms += gap.to_ms() - gap.from_ms();
    was_down |= gap.kind() == pb::Interruption::SERVER_DOWN;
  }
  if (4 * lost_ms >= whole.length_ms()) {
    return std::string("limited by an outage: ") +
           (was_down ? "the server or the coordinator was down" : "it had no coordinator") +
           " for " + wire::time_span_text(lost_ms);
  }
  const int64_t waited_ms = first_ms - whole.start_ms();
  if (waited_ms < kMinWaitMs || 2 * waited_ms < whole.length_ms()) return "";
  return "limited by the wait for its turn, which took " + wire::time_span_text(waited_ms);
}

}  // namespace

void note_timeline(pb::WorkHistory& history, uint64_t epoch, pb::Timeline reported,
                   int64_t now_ms) {
  reported.set_length_ms(std::clamp<int64_t>(reported.length_ms(), 0, kMaxTimelineMs));
  reported.clear_interruptions();
  reported.set_start_ms(now_ms - reported.length_ms());
  if (history.has_latest() && history.epoch() == epoch) {
    // The report that was delayed least tells the start best.
    reported.set_start_ms(std::min(reported.start_ms(), history.latest().start_ms()));
  } else if (history.has_latest()) {
    const int64_t end_ms = history.latest().start_ms() + history.latest().length_ms();
    pb::Timeline earlier = join_timelines(history, first_work_ms(history), end_ms);
    *history.mutable_earlier() = std::move(earlier);
  }
  history.set_epoch(epoch);
  *history.mutable_latest() = std::move(reported);
}

void begin_interruption(pb::WorkHistory& history, pb::Interruption::Kind kind, int64_t from_ms) {
  end_interruption(history, from_ms);
  auto& all = *history.mutable_interruptions();
  if (std::cmp_greater_equal(all.size(), wire::kMaxInterruptions)) all.DeleteSubrange(0, 1);
  pb::Interruption& added = *all.Add();
  added.set_kind(kind);
  added.set_from_ms(from_ms);
}

void end_interruption(pb::WorkHistory& history, int64_t to_ms) {
  auto& all = *history.mutable_interruptions();
  if (all.empty() || all.rbegin()->to_ms() != 0) return;
  all.rbegin()->set_to_ms(to_ms);
  if (to_ms - all.rbegin()->from_ms() < kMinInterruptionMs) all.RemoveLast();
}

pb::Timeline whole_timeline(pb::WorkHistory history, const pb::JobRow& run,
                            const pb::Timeline& last, int64_t now_ms) {
  if (last.length_ms() <= 0) return last;
  note_timeline(history, run.epoch(), last, now_ms);
  end_interruption(history, now_ms);
  const int64_t first_ms = first_work_ms(history);
  const int64_t start_ms =
      run.accepted_at_ms() > 0 ? std::min(run.accepted_at_ms(), first_ms) : first_ms;
  pb::Timeline whole = join_timelines(history, start_ms, now_ms);
  whole.set_machines(last.machines());
  *whole.mutable_interruptions() = history.interruptions();
  const std::string limit = limit_outside_work(whole, first_ms);
  whole.set_limit(limit.empty() ? last.limit() : limit);
  return whole;
}

}  // namespace muster::roles::server
