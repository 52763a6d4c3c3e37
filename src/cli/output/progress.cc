#include "cli/output/progress.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <string_view>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/printable.h"
#include "cli/output/invocation.h"
#include "cli/output/local_wait.h"
#include "cli/output/table.h"
#include "cli/output/terminal.h"
#include "wire/failure.h"
#include "wire/results/job_progress.h"
#include "wire/runs/waiting_words.h"

namespace muster::cli {
namespace {

constexpr size_t kMostWords = 1000;  // Bytes of a line.
constexpr int64_t kBarWidth = 16;
constexpr size_t kLeastColumns = 20;  // To draw in.
constexpr auto kLineEvery = std::chrono::seconds(5);
// A local run explains only a longer wait.
constexpr auto kRoutineWait = std::chrono::seconds(10);

std::string duration_text(double seconds) {
  const auto whole = static_cast<long>(std::ceil(seconds));
  if (whole < 90) return std::to_string(whole) + " s";
  return std::to_string((whole + 30) / 60) + " min";
}

std::string machines_text(uint32_t count) {
  return std::to_string(count) + (count == 1 ? " machine" : " machines");
}

// Whether the answers that await a second vote are counted separately.
bool shows_answered(const wire::Progress& progress) {
  return progress.answered > progress.settled && !invocation().hides_pool();
}

// "waiting: machine 8ca2d714: it is asked again later"; empty: nobody waits.
std::string waiting_words(const std::string& reason) {
  const std::string words = printable(reason, kMostWords);
  return words.empty() || words.starts_with("waiting") ? words : "waiting: " + words;
}

// What the job is doing if no machine computes for that reason; otherwise empty.
std::string phase_words(const pb::JobRow& row) {
  if (row.activity().phase() == pb::Activity::SCORING) return "computing the scores";
  return row.activity().phase() == pb::Activity::BUILDING ? "building the requests" : "";
}

// "1250 tokens/s, batches 98% full", or as much of that as is known.
std::vector<std::string> generation_words(const pb::Activity& activity) {
  std::vector<std::string> words;
  if (const double rate = activity.tokens_per_second(); rate > 0) {
    std::array<char, 48> text{};
    std::snprintf(text.data(), text.size(), "%.*f tokens/s", rate < 10 ? 1 : 0, rate);
    words.emplace_back(text.data());
  } else if (activity.open_tokens() > 0) {
    words.push_back(std::to_string(activity.open_tokens()) + " tokens in open texts");
  }
  if (activity.running_texts() > 0 && activity.max_texts() > 0) {
    const double part = std::min(1.0, 1.0 * activity.running_texts() / activity.max_texts());
    words.push_back("batches " + std::to_string(std::lround(100 * part)) + "% full");
  }
  return words;
}

std::string rate(const pb::JobRow& row) {
  const pb::Activity& activity = row.activity();
  // A waiting job has no rate.
  if (activity.machines() == 0 && !(row.reason().empty() && phase_words(row).empty())) return "";
  std::vector<std::string> words = generation_words(activity);
  if (activity.machines() > 0 && !invocation().hides_pool())
    words.insert(words.begin(), machines_text(activity.machines()));
  const wire::Progress progress = wire::progress_of(row);
  if (progress.items_per_second > 0 && activity.tokens_per_second() <= 0) {
    std::array<char, 48> text{};
    std::snprintf(text.data(), text.size(), "%.2f items/s", progress.items_per_second);
    words.emplace_back(text.data());
  }
  if (progress.seconds_to_first_score)
    words.push_back("first score in about " + duration_text(*progress.seconds_to_first_score));
  if (progress.seconds_left)
    words.push_back("about " + duration_text(*progress.seconds_left) + " left");
  std::string line;
  for (const std::string& word : words) line.append(line.empty() ? "  " : ", ").append(word);
  return line;
}

// "[####............] 120.0 MB of 540.0 MB  sending the weights to gpu1"
std::string transfer_bar(const Transfer& transfer) {
  const auto width = static_cast<uint64_t>(kBarWidth);
  std::string drawn(width * transfer.done_bytes / std::max<uint64_t>(1, transfer.total_bytes), '#');
  drawn.resize(width, '.');
  return "[" + drawn + "] " + format_bytes(transfer.done_bytes) + " of " +
         format_bytes(transfer.total_bytes) + "  " + transfer.purpose;
}

// A line that wraps could not be drawn over.
std::string fitting(const std::string& text, size_t columns) {
  return cut_to_columns(printable(text, kMostWords), columns - 1);
}

}  // namespace

ProgressView::ProgressView() : terminal_(can_draw_progress()) {}

// "[####++++....] 85/200 checked, 140 answered". The bar shrinks to leave room for the figures.
std::string ProgressView::bar(const pb::JobRow& row, size_t columns) const {
  constexpr int64_t kMinBarWidth = 4, kFrameWidth = 4;
  const wire::Progress progress = wire::progress_of(row);
  const std::string figures =
      std::to_string(progress.settled) + "/" + std::to_string(progress.total) +
      (shows_answered(progress) ? " checked, " + std::to_string(progress.answered) + " answered"
                                : "") +
      rate(row);
  const int64_t room = static_cast<int64_t>(columns) - std::ssize(prefix_ + figures) - kFrameWidth;
  const int64_t width = std::clamp(room, kMinBarWidth, kBarWidth);
  const int64_t total = std::max<int64_t>(1, progress.total);
  const auto cells = [&](int64_t items) {
    return static_cast<size_t>(width * std::clamp<int64_t>(items, 0, total) / total);
  };
  std::string drawn(cells(progress.settled), '#');
  if (shows_answered(progress)) drawn.resize(cells(progress.answered), '+');
  drawn.resize(static_cast<size_t>(width), '.');
  return "[" + drawn + "] " + figures;
}

// Every new job has the cause kNoCoordinator until a coordinator first reports on it. It is true
// only if the job is still unassigned at the next update.
std::string ProgressView::reason_of(const pb::JobRow& row) {
  const int phase = row.reason().empty() ? -1 : static_cast<int>(row.activity().phase());
  if (std::exchange(waiting_phase_, phase) != phase) waits_since_ = shown_at_;
  if (row.reason().empty()) return phase_words(row);
  if (invocation().hides_pool() && shown_at_ - waits_since_ < kRoutineWait)
    return phase == pb::Activity::LOADING ? "loading the model" : phase_words(row);
  if (invocation().hides_pool()) return waiting_words(local_wait_words(row));
  if (row.has_queue()) {  // Only this reason may say more than the place: how long it will take.
    const bool lacks_machine = wire::waiting_cause(row) == Cause::kNoFreeMachine;
    return waiting_words(lacks_machine ? wire::reason_with_queue(row) : wire::queue_words(row));
  }
  if (wire::waiting_cause(row) != Cause::kNoCoordinator) return waiting_words(row.reason());
  const bool is_unassigned = row.coordinator().empty();
  return std::exchange(was_unassigned_, is_unassigned) && is_unassigned ? row.reason() : "";
}

void ProgressView::show(const pb::JobRow& row, std::chrono::steady_clock::time_point now) {
  shown_at_ = now;
  // Beside the bar, the remedy for a dispute would be cut off.
  const bool is_disputed = terminal_ && wire::waiting_cause(row) == Cause::kVotesDiffer;
  const std::string& limit = is_disputed ? row.reason() : row.activity().limit();
  const bool is_wanted =
      !invocation().hides_pool() || to_cause(row.activity().limit_cause()) == Cause::kTokenLimit;
  if (!limit.empty() && is_wanted && shown_limits_.insert(limit).second) mention(limit);
  const std::string countdown = countdown_.text(row, now, terminal_ ? 1 : 10);
  const std::string reason = countdown.empty() ? reason_of(row) : countdown;
  const std::string behind = reason.empty() ? "" : "  ";
  const size_t columns = terminal_ ? terminal_columns() : 0;
  const bool is_built = row.total_items() > 0;  // Before that there may be a reason to wait, too.
  if (columns >= kLeastColumns) {
    const bool shows_transfer = transfer_ && row.activity().machines() == 0;
    const std::string line = !countdown.empty() ? countdown
                             : shows_transfer   ? transfer_bar(*transfer_)
                             : is_built         ? bar(row, columns) + behind + reason
                             : reason.empty()   ? "starting the job"
                                                : reason;
    // The cursor returns to the bar, so that erasing never reaches a line that must stay.
    std::string below;
    for (const std::string& mention : mentions_) below += "\n\r\033[K" + fitting(mention, columns);
    if (!below.empty()) below += "\033[" + std::to_string(mentions_.size()) + "A";
    std::fprintf(stderr, "%s\r\033[K%s", below.c_str(), fitting(prefix_ + line, columns).c_str());
    std::fflush(stderr);
    drawn_ = true;
    return;
  }
  const wire::Progress progress = wire::progress_of(row);
  const int64_t done = progress.answered + progress.settled;
  const bool moved = done != last_done_ || row.activity().open_tokens() != last_tokens_ ||
                     row.activity().tokens_per_second() != last_token_rate_;
  const bool due = (moved && now - last_line_ > kLineEvery) || reason != last_reason_;
  if (!due || (!is_built && reason.empty())) return;
  const std::string items =
      prefix_ + std::to_string(row.settled_items()) + " of " + std::to_string(row.total_items()) +
      (invocation().hides_pool() ? " items done" : " items settled") +
      (shows_answered(progress) ? ", " + std::to_string(progress.answered) + " answered" : "") +
      rate(row) + behind;
  std::fprintf(stderr, "%s%s\n", is_built ? items.c_str() : "", reason.c_str());
  last_done_ = done;
  last_tokens_ = row.activity().open_tokens();
  last_token_rate_ = row.activity().tokens_per_second();
  last_line_ = now;
  last_reason_ = reason;
}

void ProgressView::say(const std::string& text) {
  clear();
  print_message(printable(text, kMostWords));
}

void ProgressView::mention(const std::string& text) {
  constexpr size_t kMaxMentions = 8;
  if (!terminal_ || !shows_summary() || terminal_columns() < kLeastColumns) return say(text);
  for (std::string& line : wrapped(printable(text, kMostWords), terminal_columns() - 1))
    mentions_.push_back(std::move(line));
  while (mentions_.size() > kMaxMentions) mentions_.erase(mentions_.begin());
}

void ProgressView::clear() {
  if (std::exchange(drawn_, false) || shows_summary()) std::fputs(erase_progress(), stderr);
}

void show_step(const std::string& step) {
  if (can_draw_progress())
    std::fprintf(stderr, "%s%s%s", erase_progress(), step.c_str(), shows_summary() ? " " : "\n");
}

std::string summary_line(const pb::JobRow& row, const std::string& page) {
  const double seconds = static_cast<double>(row.ended_at_ms() - row.accepted_at_ms()) / 1000;
  const uint32_t machines = row.result().timeline().machines();
  return "finished in " + duration_text(std::max(seconds, 1.0)) +
         (machines == 0 ? "" : " on " + machines_text(machines)) +
         (page.empty() ? "" : ": " + page);
}

}  // namespace muster::cli
