#include "wire/runs/waiting_words.h"

#include <algorithm>

#include "wire/short_id.h"

namespace muster::wire {

std::string time_span_text(int64_t span_ms) {
  constexpr int64_t kMinute = 60, kHour = 60 * kMinute, kDay = 24 * kHour;
  const int64_t span_s = (std::max<int64_t>(span_ms, 0) + 500) / 1000;
  const auto in_units = [&](int64_t unit_s, const char* unit) {
    return std::to_string((span_s + unit_s / 2) / unit_s) + unit;
  };
  if (span_s < 2 * kMinute) return in_units(1, " s");
  if (span_s < 2 * kHour) return in_units(kMinute, " min");
  return span_s < 2 * kDay ? in_units(kHour, " h") : in_units(kDay, " days");
}

void hide_jobs_ahead(const JobViewer& viewer, pb::JobRow& run) {
  if (!run.has_queue()) return;
  const auto is_hidden = [&](const pb::JobAhead& ahead) {
    pb::JobRow other;
    other.set_researcher(ahead.researcher());
    other.mutable_request()->set_is_private(ahead.is_private());
    return !may_see(viewer, other);
  };
  auto& ahead = *run.mutable_queue()->mutable_ahead();
  ahead.erase(std::remove_if(ahead.begin(), ahead.end(), is_hidden), ahead.end());
  for (pb::JobAhead& job : ahead) job.set_researcher(shown_user_name(viewer, job.researcher()));
}

std::string queue_words(const pb::JobRow& run) {
  const pb::QueuePlace& queue = run.queue();
  if (queue.place() == 0) return "";
  std::string words = queue.place() == 1 ? "next" : "number " + std::to_string(queue.place());
  words += " in the queue";
  if (queue.running() == 0) return words;
  const auto jobs = [](uint32_t count, const char* kind) {
    return std::to_string(count) + kind + (count == 1 ? " job" : " jobs");
  };
  if (queue.ahead().empty()) return words + ", behind " + jobs(queue.running(), " running");
  const pb::JobAhead& first = queue.ahead(0);
  words += ", behind job " + short_id(first.job()) + " of " +
           (first.researcher().empty() ? "an operator" : first.researcher()) + " (" +
           first.model() + ")";
  return queue.running() == 1 ? words : words + " and " + jobs(queue.running() - 1, " other");
}

std::string reason_with_queue(const pb::JobRow& run) {
  const std::string place = queue_words(run);
  return run.reason() + (place.empty() || run.reason().empty() ? "" : "; ") + place;
}

}  // namespace muster::wire
