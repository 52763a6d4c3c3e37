#include "wire/visibility.h"

#include <cstddef>
#include <string_view>

#include "base/hex.h"
#include "base/name_key.h"

namespace muster::wire {
namespace {

constexpr size_t kShortIdDigits = 8;

// The position of the first `lead` that the id of a hidden job follows, or npos.
size_t find_hidden_job(const std::string& text, std::string_view lead,
                       const IsJobVisible& is_visible) {
  for (size_t at = text.find(lead); at != std::string::npos; at = text.find(lead, at + 1)) {
    const std::string id = text.substr(at + lead.size(), kShortIdDigits);
    if (is_hex(id, kShortIdDigits) && !is_visible(id)) return at;
  }
  return std::string::npos;
}

}  // namespace

JobViewer job_viewer_of(const pb::Holder& holder) {
  const pb::PoolRole role = holder.role();
  return {.sees_all = role == pb::POOL_ROLE_OPERATOR || role == pb::POOL_ROLE_COORDINATOR,
          .name = role == pb::POOL_ROLE_RESEARCHER ? holder.owner() : ""};
}

bool may_see(const JobViewer& viewer, const pb::JobRow& job) {
  if (!job.request().is_private() || viewer.sees_all) return true;
  const std::string key = muster::key_of(viewer.name);
  return !key.empty() && key == muster::key_of(job.researcher());
}

std::string without_hidden_jobs(std::string text, const IsJobVisible& is_visible) {
  constexpr std::string_view kLent = "lent to ", kSeparator = "; ";
  if (const size_t at = find_hidden_job(text, kLent, is_visible); at != std::string::npos) {
    text.replace(at, kLent.size() + kShortIdDigits, "busy");
  }
  const size_t at = find_hidden_job(text, "job ", is_visible);
  if (at == std::string::npos) return text;
  // The reason for being idle may have several clauses. Only the refusals follow it.
  const size_t separator = text.rfind(kSeparator, at), end = text.find("; refused: ", at);
  const size_t begin = separator == std::string::npos ? 0 : separator + kSeparator.size();
  return text.substr(0, begin) + "no job needs it" +
         (end == std::string::npos ? "" : text.substr(end));
}

}  // namespace muster::wire
