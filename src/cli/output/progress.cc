#include "cli/output/progress.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <string_view>
#include <utility>

#include "base/printable.h"
#include "cli/output/terminal.h"
#include "wire/failure.h"

namespace muster::cli {
namespace {

constexpr size_t kMostWords = 1000;  // Bytes of a line.
constexpr int64_t kBarWidth = 16;
constexpr size_t kLeastColumns = 20;  // To draw in.
constexpr auto kLineEvery = std::chrono::seconds(5);
constexpr double kMinRateSeconds = 3;  // A shorter measurement says little about the rest.

std::string duration_text(double seconds) {
  const auto whole = static_cast<long>(std::ceil(seconds));
  if (whole < 90) return std::to_string(whole) + " s";
  return std::to_string((whole + 30) / 60) + " min";
}

std::string machines_text(uint32_t count) {
  return std::to_string(count) + (count == 1 ? " machine" : " machines");
}

// First votes count, because few items have both votes early in a job.
double items_done(const pb::JobRow& row) {
  return std::max(static_cast<double>(row.settled_items()), row.activity().items_done());
}

// "waiting: machine 8ca2d714: it is asked again later"; empty: nobody waits.
std::string waiting_words(const std::string& reason) {
  const std::string words = printable(reason, kMostWords);
  return words.empty() || words.starts_with("waiting") ? words : "waiting: " + words;
}

// A line that wraps could not be drawn over.
std::string fitting(const std::string& text, size_t columns) {
  return cut_to_columns(printable(text, kMostWords), columns - 1);
}

}  // namespace

ProgressView::ProgressView() : terminal_(::isatty(STDERR_FILENO) == 1 && !is_plain_terminal()) {}

std::string ProgressView::rate(const pb::JobRow& row) const {
  const std::chrono::duration<double> passed = shown_at_ - first_at_;
  const double done = items_done(row) - first_done_;
  const uint32_t working = row.activity().machines();
  std::string machines = working == 0 ? "" : "  " + machines_text(working);
  if (working == 0 && !row.reason().empty()) return "";  // A waiting job has no rate.
  if (const uint64_t tokens = row.activity().open_tokens(); tokens > 0) {
    machines += (machines.empty() ? "  " : ", ") + std::to_string(tokens) + " tokens in open texts";
    if (row.settled_items() == 0) return machines;  // Their lengths are unknown.
  }
  if (first_done_ < 0 || done <= 0 || passed.count() < kMinRateSeconds) return machines;
  const double per_second = done / passed.count();
  char text[96];
  const double left = static_cast<double>(row.total_items()) - items_done(row);
  std::snprintf(text, sizeof text, "%.2f items/s, about %s left", per_second,
                duration_text(left / per_second).c_str());
  return machines + (machines.empty() ? "  " : ", ") + text;
}

std::string ProgressView::bar(const pb::JobRow& row) const {
  const int64_t total = std::max<int64_t>(1, row.total_items());
  const int64_t settled = std::clamp<int64_t>(row.settled_items(), 0, total);
  const auto filled =
      static_cast<int64_t>(kBarWidth * static_cast<double>(settled) / static_cast<double>(total));
  return "[" + std::string(static_cast<size_t>(filled), '#') +
         std::string(static_cast<size_t>(kBarWidth - filled), '.') + "] " +
         std::to_string(row.settled_items()) + "/" + std::to_string(row.total_items()) + rate(row);
}

// Every new job has the cause kNoCoordinator until a coordinator first reports on it. It is true
// only if the job is still unassigned at the next update.
std::string ProgressView::reason_of(const pb::JobRow& row) {
  if (wire::waiting_cause(row) != Cause::kNoCoordinator) return waiting_words(row.reason());
  const bool is_unassigned = row.coordinator().empty();
  return std::exchange(was_unassigned_, is_unassigned) && is_unassigned ? row.reason() : "";
}

void ProgressView::show(const pb::JobRow& row, std::chrono::steady_clock::time_point now) {
  shown_at_ = now;
  const std::string& limit = row.activity().limit();
  if (!limit.empty() && shown_limits_.insert(limit).second) say(limit);
  // The rate is measured from the first answer, so that loading the model does not count.
  if (first_done_ < 0 && items_done(row) > 0) {
    first_done_ = items_done(row);
    first_at_ = now;
  }
  const std::string countdown = countdown_.text(row, now, terminal_ ? 1 : 10);
  const std::string reason = countdown.empty() ? reason_of(row) : countdown;
  const std::string behind = reason.empty() ? "" : "  ";
  const size_t columns = terminal_ ? terminal_columns() : 0;
  if (columns >= kLeastColumns) {
    const std::string line = countdown.empty() ? bar(row) + behind + reason : countdown;
    std::fprintf(stderr, "\r\033[K%s", fitting(prefix_ + line, columns).c_str());
    std::fflush(stderr);
    drawn_ = true;
    return;
  }
  const bool moved = items_done(row) != last_done_ || row.activity().open_tokens() != last_tokens_;
  const bool due = (moved && now - last_line_ > kLineEvery) || reason != last_reason_;
  const bool is_built = row.total_items() > 0;  // Before that there may be a reason to wait, too.
  if (!due || (!is_built && reason.empty())) return;
  const std::string items = prefix_ + std::to_string(row.settled_items()) + " of " +
                            std::to_string(row.total_items()) + " items settled" + rate(row) +
                            behind;
  std::fprintf(stderr, "%s%s\n", is_built ? items.c_str() : "", reason.c_str());
  last_done_ = items_done(row);
  last_tokens_ = row.activity().open_tokens();
  last_line_ = now;
  last_reason_ = reason;
}

void ProgressView::say(const std::string& text) {
  clear();
  std::fprintf(stderr, "%s\n", printable(text, kMostWords).c_str());
}

void ProgressView::clear() {
  if (drawn_) std::fprintf(stderr, "\r\033[K");
  drawn_ = false;
}

std::string summary_line(const pb::JobRow& row, const std::string& page) {
  const double seconds = static_cast<double>(row.ended_at_ms() - row.accepted_at_ms()) / 1000;
  const uint32_t machines = row.result().timeline().machines();
  return "finished in " + duration_text(std::max(seconds, 1.0)) +
         (machines == 0 ? "" : " on " + machines_text(machines)) +
         (page.empty() ? "" : ": " + page);
}

}  // namespace muster::cli
