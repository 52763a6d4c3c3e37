#include "roles/server/mail_facts.h"

#include <algorithm>

#include "base/digest.h"
#include "base/json.h"
#include "roles/server/state/standings.h"
#include "wire/job_state.h"
#include "wire/model/model_label.h"
#include "wire/pool_role.h"
#include "wire/results/document_count.h"
#include "wire/results/group_scores.h"
#include "wire/results/leading_metric.h"
#include "wire/results/metric_traits.h"
#include "wire/results/result_table.h"
#include "wire/route.h"
#include "wire/runs/submitters.h"
#include "wire/runs/waiting_words.h"
#include "wire/short_id.h"
#include "wire/task_selection.h"
#include "wire/visibility.h"

namespace muster::roles::server {
namespace {

constexpr int64_t kHourMs = 3'600'000, kDayMs = 24 * kHourMs;

PostMail post(const std::string& kind, const std::string& what, const std::string& audience,
              const Json& data, int64_t now_ms) {
  return {.id = kind + "." + what,
          .kind = kind,
          .audience = audience,
          .data = data.dump(-1, ' ', false, Json::error_handler_t::replace),
          .together = "",
          .created_ms = now_ms,
          .due_ms = now_ms};
}

std::string person(const std::string& name) { return "person:" + name; }

Json data_of(const pb::JobRow& row) {
  Json data{{"job", row.job()},
            {"run", row.run()},
            {"model", wire::public_model_name(row.model())},
            {"tasks", wire::selection_of(row.request())}};
  if (wire::route_of(row).is_upload()) data["uploaded"] = true;
  if (const std::string name = wire::run_name({.name = row.researcher()}, row); !name.empty())
    data["run_name"] = name;
  return data;
}
std::string run_id(const pb::JobRow& row) { return row.job() + "." + std::to_string(row.run()); }

// The leading score of each task or group, in the unit of the terminal's summary.
Json results_of(const pb::JobResult& result) {
  Json scores = Json::array(),
       table = Json::array({Json::array({"Task", "Score", "Metric", "Items"})});
  for (const pb::TaskResult& task : wire::outermost_scores(result)) {
    const pb::Metric* metric = wire::leading_metric(task);
    if (metric == nullptr) continue;
    const std::string score =
        wire::score_text(metric->value(), wire::is_share_score(task, *metric));
    scores.push_back(wire::metric_words(*metric) + " " + score);
    table.push_back({task.task(), score, wire::metric_words(*metric),
                     std::to_string(wire::document_count(task))});
  }
  return {{"table", std::move(table)},
          {"classes", wire::result_table(result).legend},
          {"scores", std::move(scores)}};
}

std::string why_quarantined(const pb::MachineRow& row, bool is_outvoted) {
  if (row.misbehaved()) return "it sent unauthorized messages, most recently: " + row.refusal();
  const pb::Charge* last = last_charge(row);
  if (!is_outvoted || last == nullptr) return kAskedFor;
  return "it was outvoted, most recently on " + last->difference();
}

// Which quarantine it is. Not by the hour: a machine that was pardoned may be outvoted again in it.
std::string quarantine_id(const pb::MachineRow& row, int64_t tried_ms) {
  const pb::Charge* last = last_charge(row);
  if (last == nullptr) return std::to_string(tried_ms);
  const std::string id =
      last->job() + "." + std::to_string(last->run()) + "." + std::to_string(last->item());
  // The id becomes the email's Message-ID, which the machine's owner reads.
  return wire::is_private(*last) ? sha256(id).hex().substr(0, 16) : id;
}

}  // namespace

std::optional<PostMail> mail_of_end(const pb::JobRow& row) {
  if (row.researcher().empty()) return std::nullopt;
  Json data = data_of(row);
  if (row.state() == pb::JOB_STATE_DONE) {
    data.update(results_of(row.result()));
    return post("job_done", run_id(row), person(row.researcher()), data, row.ended_at_ms());
  }
  if (row.state() != pb::JOB_STATE_FAILED) return std::nullopt;
  data["reason"] = row.reason();
  return post("job_failed", run_id(row), person(row.researcher()), data, row.ended_at_ms());
}

PostMail mail_of_waiting(const pb::JobRow& row, int64_t since_ms, int64_t now_ms) {
  Json data = data_of(row);
  data["reason"] = row.reason();
  data["since_ms"] = since_ms;
  return post("job_waiting", run_id(row) + "." + std::to_string(since_ms), person(row.researcher()),
              data, now_ms);
}

std::optional<PostMail> mail_of_change(const pb::MachineRow& row, const pb::MachineRow* before,
                                       const std::string& owner, int64_t tried_ms, int64_t now_ms) {
  const bool was_quarantined = before != nullptr && before->quarantined(),
             was_drained = before != nullptr && before->drained_at_ms() != 0;
  const bool is_news = row.quarantined() && !was_quarantined;
  const bool was_removed = before != nullptr && before->removed_at_ms() != 0;
  if (row.removed_at_ms() != 0 && !was_removed && !was_drained && !row.removed_by_owner() &&
      !owner.empty()) {
    return post("machine_quarantined", row.machine() + "." + std::to_string(tried_ms) + ".removed",
                person(owner),
                {{"machine", row.machine()},
                 {"what", "removed"},
                 {"reason", "an operator removed it from the pool"}},
                now_ms);
  }
  if (!is_news && (row.drained_at_ms() == 0 || was_drained)) return std::nullopt;
  // Else it is for no answer, though it may have been outvoted before.
  const bool is_outvoted =
      is_news && !row.misbehaved() && row.strikes() > (before == nullptr ? 0 : before->strikes());
  const Json data{{"machine", row.machine()},
                  {"what", is_news ? "quarantined" : "drained"},
                  {"reason", is_news ? why_quarantined(row, is_outvoted) : "it was asked to leave"},
                  {"outvoted", is_outvoted ? row.strikes() : 0}};
  const std::string what =
      row.machine() + "." +
      (is_news ? quarantine_id(row, tried_ms) : std::to_string(tried_ms) + ".drained");
  return post("machine_quarantined", what, owner.empty() ? "operators" : "operators+" + owner, data,
              now_ms);
}

PostMail mail_of_machine(Presence presence, const std::string& machine, const std::string& owner,
                         int64_t since_ms, int64_t now_ms) {
  return post(presence == Presence::kSilent ? "machine_silent" : "machine_back",
              machine + "." + std::to_string(since_ms), person(owner),
              {{"machine", machine}, {"since_ms", since_ms}}, now_ms);
}

PostMail mail_of_coordinator(const std::string& machine, int64_t now_ms) {
  return post("coordinator_connected", machine + "." + std::to_string(now_ms / kHourMs),
              "operators", {{"machine", machine}, {"at_ms", now_ms}}, now_ms);
}

PostMail mail_of_copies(size_t copies, size_t wanted, int64_t now_ms) {
  const std::string needs =
      "storage has " + std::to_string(copies) + " of " + std::to_string(wanted) + " copies";
  return post("operator_attention", "copies." + std::to_string(now_ms / kDayMs), "operators",
              {{"needs", needs},
               {"text", needs + " of the answers of running jobs. This has lasted for 10 minutes. "
                                "Add another machine that can be a storage node."},
               {"link", "/operator/health"}},
              now_ms);
}

PostMail mail_of_disk(uint32_t percent, int64_t now_ms) {
  const std::string needs = "disk usage is " + std::to_string(percent) + " %";
  return post("operator_attention", "disk." + std::to_string(now_ms / kDayMs), "operators",
              {{"needs", needs},
               {"text", needs + ". This disk holds the server's state. When it is full, no job "
                                "can be accepted or finished."},
               {"link", "/operator/health"}},
              now_ms);
}

std::string expiry_warning(const pb::TokenRow& token, int64_t now_ms) {
  return "the " + std::string(wire::to_word(token.role())) + " token " +
         wire::short_id(token.id()) + " expires in " +
         wire::time_span_text(token.expires_at_ms() - now_ms) +
         ". Those who have joined keep their access. Where new pods or machines still use it, "
         "replace it with one from 'muster token create'.";
}

PostMail mail_of_expiry(const pb::TokenRow& token, int64_t now_ms) {
  return post("operator_attention", "token." + token.id(), "operators",
              {{"needs", "token " + wire::short_id(token.id()) + " expires soon"},
               {"text", expiry_warning(token, now_ms)},
               {"link", "/operator/tokens"}},
              now_ms);
}

}  // namespace muster::roles::server
