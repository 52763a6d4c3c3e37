#include "io/status/metrics.h"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <limits>
#include <vector>

#include "eval/tasks/task.h"
#include "wire/job_state.h"
#include "wire/results/job_phase.h"

namespace muster::io {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;
using roles::Count;
using Labels = std::vector<ClientMetric::Label>;

ClientMetric number(MetricType type, double value, Labels labels = {}) {
  ClientMetric metric;
  metric.label = std::move(labels);
  (type == MetricType::Counter ? metric.counter.value : metric.gauge.value) = value;
  return metric;
}

// The page, family by family.
class Page {
 public:
  explicit Page(const Reading& reading) : reading_(reading) {}

  void add(MetricType type, const char* name, const char* help, double value, Labels labels = {}) {
    families_.push_back({name, help, type, {number(type, value, std::move(labels))}});
  }
  // What has happened; by `label`, each value of which is one of `kinds`.
  void add_count(const char* name, const char* help, Count::What what) {
    add(MetricType::Counter, name, help, of(what, ""));
  }
  void add_counts(const char* name, const char* help, Count::What what, const char* label,
                  const std::vector<std::string>& kinds) {
    MetricFamily family{name, help, MetricType::Counter, {}};
    for (const std::string& kind : kinds) {
      family.metric.push_back(number(family.type, of(what, kind), {{label, kind}}));
    }
    families_.push_back(std::move(family));
  }
  void add_machines() {
    MetricFamily family{
        "muster_machines", "Machines connected to the server.", MetricType::Gauge, {}};
    const auto add = [&](const std::string& role, const std::string& state) {
      const auto found = reading_.roles.gauges.machines.find({role, state});
      const auto value = found == reading_.roles.gauges.machines.end() ? 0 : found->second;
      family.metric.push_back(
          number(family.type, static_cast<double>(value), {{"role", role}, {"state", state}}));
    };
    for (const char* role : {"auto", "compute", "storage"}) {
      for (const char* state : {"idle", "lent", "storage", "quarantined"}) add(role, state);
    }
    add("coordinator", "coordinator");
    families_.push_back(std::move(family));
  }
  void add_gauges(const char* name, const char* help, const std::map<std::string, uint64_t>& values,
                  const char* label, const std::vector<std::string>& kinds) {
    MetricFamily family{name, help, MetricType::Gauge, {}};
    for (const std::string& kind : kinds) {
      const auto found = values.find(kind);
      const auto value = found == values.end() ? 0 : found->second;
      family.metric.push_back(number(family.type, static_cast<double>(value), {{label, kind}}));
    }
    families_.push_back(std::move(family));
  }
  void add_durations(const char* name, const char* help, const host::Durations& durations) {
    ClientMetric metric;
    auto& histogram = metric.histogram;
    for (size_t i = 0; i < host::Durations::kBounds.size(); ++i) {
      histogram.sample_count += durations.count(i);
      histogram.bucket.push_back({histogram.sample_count, to_seconds(host::Durations::kBounds[i])});
    }
    histogram.sample_count += durations.count(host::Durations::kBounds.size());
    histogram.bucket.push_back({histogram.sample_count, std::numeric_limits<double>::infinity()});
    histogram.sample_sum = to_seconds(durations.sum());
    families_.push_back({name, help, MetricType::Histogram, {std::move(metric)}});
  }
  [[nodiscard]] std::string text() const {
    return prometheus::TextSerializer().Serialize(families_);
  }

 private:
  [[nodiscard]] double of(Count::What what, const std::string& kind) const {
    const auto found = reading_.roles.counts.find({what, kind});
    return found == reading_.roles.counts.end() ? 0 : static_cast<double>(found->second);
  }

  const Reading& reading_;
  std::vector<MetricFamily> families_;
};

std::vector<std::string> task_names() {
  std::vector<std::string> names{Count::kUploadedTask};
  for (const eval::Task& task : eval::tasks()) names.push_back(task.name);
  return names;
}

void add_server(Page& page, const Reading& reading) {
  const Reading::Refused refused = reading.refused.value_or(Reading::Refused());
  page.add_machines();
  const roles::Gauges& gauges = reading.roles.gauges;
  page.add_gauges("muster_jobs", "Jobs that have not ended.", gauges.jobs, "state",
                  {"assigned", "waiting"});
  page.add_gauges("muster_job_phases", "Assigned jobs, by what they are doing.", gauges.job_phases,
                  "phase", {wire::kPhaseNames.begin() + 1, wire::kPhaseNames.end()});
  page.add_gauges("muster_pool_items", "Items of the jobs that have not ended.", gauges.pool_items,
                  "count", {"total", "answered", "settled"});
  page.add(MetricType::Gauge, "muster_pool_items_per_second",
           "Items that all jobs finish per second; one of two votes counts as half.",
           gauges.pool_items_per_second);
  page.add(MetricType::Gauge, "muster_pool_time_left_seconds",
           "The longest estimated time left of a running job; 0 if none is known.",
           gauges.pool_seconds_left);
  page.add(MetricType::Gauge, "muster_pool_tokens_per_second",
           "Tokens that all jobs generate per second.", gauges.pool_tokens_per_second);
  page.add(MetricType::Gauge, "muster_pool_running_texts",
           "Texts in the batches of all engines that generate.",
           static_cast<double>(gauges.pool_running_texts));
  page.add(MetricType::Gauge, "muster_pool_max_texts", "Texts that those batches can hold.",
           static_cast<double>(gauges.pool_max_texts));
  page.add(MetricType::Gauge, "muster_wanted_workers",
           "Workers that the running jobs could keep busy.",
           static_cast<double>(reading.roles.gauges.wanted_workers));
  page.add_counts("muster_jobs_ended_total", "Jobs that have ended since this process started.",
                  Count::What::kJobEnded, "state", wire::words_of_what_is_over());
  page.add_counts("muster_database_commits_total", "Database commits, by outcome.",
                  Count::What::kCommitOutcome, "outcome", {"done", "failed", "unknown"});
  page.add(MetricType::Counter, "muster_connections_refused_total",
           "Connections closed immediately because of the connection limit.",
           static_cast<double>(refused.connections));
  page.add(MetricType::Counter, "muster_messages_refused_total",
           "Messages refused as unauthorized or too long.", static_cast<double>(refused.messages));
}

void add_coordinator(Page& page) {
  page.add_count("muster_leases_granted_total", "Leases granted to machines.",
                 Count::What::kLeaseGranted);
  page.add_counts("muster_lease_expired_total", "Leases that expired before completion, by reason.",
                  Count::What::kLeaseExpired, "reason",
                  {"no_progress", "too_slow", "machine_gone"});
  page.add_counts("muster_items_settled_total", "Items settled, by task.",
                  Count::What::kItemSettled, "task", task_names());
  page.add_count("muster_votes_disagreeing_total", "Votes that disagreed with the settled value.",
                 Count::What::kVoteDisagreed);
}

void add_worker(Page& page, const Reading& reading) {
  const roles::Gauges& gauges = reading.roles.gauges;
  page.add(MetricType::Counter, "muster_computed_tokens_total",
           "Tokens that the native engine computed instead of finding them in its KV cache.",
           static_cast<double>(reading.computed_tokens));
  page.add(MetricType::Counter, "muster_generated_tokens_total",
           "Tokens that this worker's engines generated.",
           static_cast<double>(gauges.generated_tokens));
  page.add(MetricType::Gauge, "muster_running_texts",
           "Texts in the batches of this worker's engines.",
           static_cast<double>(gauges.running_texts));
  page.add(MetricType::Gauge, "muster_max_texts", "Texts that those batches can hold.",
           static_cast<double>(gauges.max_texts));
}

void add_mailer(Page& page) {
  page.add_counts("muster_mails_total", "Email delivery attempts, by outcome.",
                  Count::What::kMailSent, "outcome", {"accepted", "refused", "not_now", "away"});
}

}  // namespace

std::string metrics_text(const Reading& reading, int64_t started_unix_s) {
  Page page(reading);
  page.add(MetricType::Gauge, "muster_build_info",
           "The muster version, as a label. The value is always 1.", 1,
           {{"version", MUSTER_VERSION}});
  page.add(MetricType::Gauge, "process_start_time_seconds",
           "Start time of the process, in seconds since the Unix epoch.",
           static_cast<double>(started_unix_s));
  const auto has = [&](pb::Role role) { return reading.roles.roles.contains(role); };
  if (has(pb::ROLE_SERVER)) add_server(page, reading);
  if (has(pb::ROLE_COORDINATOR)) add_coordinator(page);
  if (has(pb::ROLE_MAILER)) add_mailer(page);
  if (has(pb::ROLE_WORKER)) add_worker(page, reading);
  if (has(pb::ROLE_COORDINATOR) || has(pb::ROLE_WORKER)) {
    page.add_durations(
        "muster_ack_duration_seconds",
        "Time from first sending a record until every storage node has written it to disk.",
        reading.roles.acknowledged);
  }
  return page.text();
}

StatusPort::Pages metrics_pages(Readings& readings, int64_t started_unix_s) {
  return {{"/metrics", [&readings, started_unix_s] {
             return StatusPort::Reply{200, "text/plain; version=0.0.4; charset=utf-8",
                                      metrics_text(readings.read(), started_unix_s)};
           }}};
}

}  // namespace muster::io
