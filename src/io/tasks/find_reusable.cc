#include "io/tasks/find_reusable.h"

#include <algorithm>

#include "base/disk/spool.h"
#include "roles/stored_answers.h"

namespace muster::io {
namespace {

constexpr size_t kDigestsPerFind = 2048;

Error postponed_lookup(const Error& error) {
  return {Code::kTryLater, "cannot look up the answers of earlier jobs: " + error.message};
}

}  // namespace

Result<roles::ReusableAnswers> find_reusable(const pb::JobRow& row, size_t items,
                                             const std::function<Digest(size_t)>& digest_of,
                                             PageServer& server, size_t from) {
  // Only a takeover finds answers of the run itself. Later, an open job would find those to earlier
  // equal requests.
  const bool takes_own = from == 0, takes_others = !row.request().force();
  if (!takes_others && (!takes_own || row.assignments_size() <= 1)) return roles::ReusableAnswers();
  pb::FindAnswers asked;
  asked.set_job(row.job());
  asked.set_run(row.run());
  auto& digests = *asked.mutable_request_digests();
  Spool spool;
  for (size_t first = from; first < items;) {
    for (size_t i = first + digests.size(); i < std::min(items, first + kDigestsPerFind); ++i) {
      digests.Add(std::string(digest_of(i).view()));
    }
    const auto reply = server.find(asked);
    if (!reply) {
      const Code code = reply.error().code;
      if (code == Code::kUnavailable || code == Code::kTryLater)
        return fail(postponed_lookup(reply.error()));
      break;  // Waiting would not help, and the job can compute what it does not find.
    }
    const auto looked_up = static_cast<int>(std::min<size_t>(reply->looked_up(), digests.size()));
    if (looked_up == 0) break;
    auto found = reply->found().begin();
    for (int i = 0; i < looked_up && found != reply->found().end(); ++i) {
      if (found->request_digest() != digests[i]) continue;
      const pb::ItemResult& answer = *found++;
      if (roles::is_own_answer(answer) && !takes_own) continue;
      const auto item = static_cast<uint32_t>(first + i);
      MUSTER_TRY_STATUS(
          spool.append(roles::ReusableAnswers::encode(item, answer)).map_error(postponed_lookup));
    }
    digests.DeleteSubrange(0, looked_up);
    first += looked_up;
  }
  MUSTER_TRY(SharedBytes encoded, spool.finish().map_error(postponed_lookup));
  return roles::ReusableAnswers(std::move(encoded));
}

}  // namespace muster::io
