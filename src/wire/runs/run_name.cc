#include "wire/runs/run_name.h"

#include "base/hex.h"
#include "base/printable.h"
#include "wire/job_limits.h"

namespace muster::wire {

Status check_run_name(std::string_view name) {
  const auto refuse = [&](const std::string& why) {
    return fail(Code::kInvalidArgument,
                "'" + printable(name, kMaxRunNameBytes) + "' cannot name a run: " + why);
  };
  if (name.empty()) return refuse("it is empty");
  if (name.size() > kMaxRunNameBytes) {
    return refuse("it has " + std::to_string(name.size()) + " bytes, and the limit is " +
                  std::to_string(kMaxRunNameBytes));
  }
  if (printable(name, kMaxRunNameBytes) != name) return refuse("use one line of printable text");
  if (looks_like_job_id(name)) return refuse("it looks like a job id; add a letter from g to z");
  if (std::string_view("-./~ ").find(name.front()) != std::string_view::npos)
    return refuse("it must not begin with a space or one of - . / ~");
  if (name.ends_with(' ') || name.ends_with('/'))
    return refuse("it must not end with a space or a slash");
  return {};
}

bool looks_like_job_id(std::string_view text) {
  constexpr size_t kMinIdDigits = 6;  // Shorter texts, such as 7b and 1000, are common names.
  const std::string_view job = text.substr(0, text.find('.'));
  return job.size() >= kMinIdDigits && is_hex(job, job.size()) &&
         text.find_first_not_of("0123456789", job.size() + 1) == std::string_view::npos;
}

bool is_selected_by(std::string_view name, std::string_view asked) {
  return !asked.empty() && name.starts_with(asked) &&
         (name.size() == asked.size() || name[asked.size()] == '/');
}

}  // namespace muster::wire
