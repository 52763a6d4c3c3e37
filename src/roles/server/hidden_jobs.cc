#include "roles/server/hidden_jobs.h"

#include <algorithm>

#include "base/hex.h"
#include "wire/model/hidden_paths.h"

namespace muster::roles::server {
namespace {

bool is_hidden_job(const JobTable& jobs, const wire::JobViewer& viewer, const std::string& id) {
  const JobTable::Job* job = jobs.find(id);
  return job != nullptr && !wire::may_see(viewer, job->row);
}

// Machines write a part of these texts, and may name a job there.
std::string visible_text(const JobTable& jobs, const wire::JobViewer& viewer, std::string text) {
  constexpr size_t kShortIdDigits = 8;
  const auto is_hidden = [&](const std::string& id) { return is_hidden_job(jobs, viewer, id); };
  for (size_t at = 0; at + kShortIdDigits <= text.size(); ++at) {
    const std::string id = text.substr(at, kShortIdDigits);
    if (is_hex(id, kShortIdDigits) && std::ranges::any_of(jobs.named(id), is_hidden)) {
      text.replace(at, text.find_first_not_of("0123456789abcdef", at) - at, "(hidden)");
    }
  }
  return text;
}

template <typename List, typename Predicate>
void erase_messages(List& list, Predicate is_erased) {
  list.erase(std::remove_if(list.begin(), list.end(), is_erased), list.end());
}

}  // namespace

const JobTable::Job* find_visible(const JobTable& jobs, const std::string& id,
                                  const wire::JobViewer& viewer) {
  return is_hidden_job(jobs, viewer, id) ? nullptr : jobs.find(id);
}

void hide_jobs(const JobTable& jobs, const wire::JobViewer& viewer, pb::Machine& machine) {
  if (viewer.sees_all) return;
  if (is_hidden_job(jobs, viewer, machine.job())) machine.clear_job();
  machine.set_reason(visible_text(jobs, viewer, machine.reason()));
  erase_messages(*machine.mutable_charges(),
                 [](const pb::Charge& charge) { return wire::is_private(charge); });
}

void hide_jobs(const JobTable& jobs, const wire::JobViewer& viewer, pb::WhyReply& reply) {
  reply.set_now(visible_text(jobs, viewer, reply.now()));
  erase_messages(*reply.mutable_reasons(), [&](const pb::Reason& reason) {
    return is_hidden_job(jobs, viewer, reason.job());
  });
}

void hide_paths(const JobTable& jobs, const FoundJobs& found, const wire::JobViewer& viewer,
                pb::WhyReply& reply) {
  const auto hide = [&](const pb::JobRow& row) {
    if (wire::may_see_paths(viewer, row)) return;
    reply.set_now(wire::without_paths(reply.now(), row.model()));
    if (reply.what() == row.job()) reply.set_now(wire::public_message(reply.now(), row));
    for (pb::Reason& reason : *reply.mutable_reasons()) {
      if (reason.job() == row.job()) reason.set_text(wire::public_message(reason.text(), row));
    }
  };
  for (const std::string& id : jobs.live()) hide(jobs.at(id).row);
  std::ranges::for_each(found.rows, hide);
}

}  // namespace muster::roles::server
