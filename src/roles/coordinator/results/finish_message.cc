#include "roles/coordinator/results/finish_message.h"

#include <string>
#include <utility>

#include "wire/bounds.h"
#include "wire/envelope.h"
#include "wire/failure.h"

namespace muster::roles::coordinator {

pb::Envelope finish_message(Instant now, const pb::JobKey& key, pb::Finish finish, Report& report) {
  pb::JobProgress last;
  report.add_events(now, last);
  *finish.mutable_key() = key;
  *finish.mutable_events() = last.events();
  // Otherwise it would be dropped and repeated for ever.
  constexpr size_t kAddressBytes = 256;
  if (finish.ByteSizeLong() + kAddressBytes > kMaxMessageBytes) {
    finish.clear_result();
    *finish.mutable_failure() = to_failure(
        {Code::kUnsupported, "the result exceeds the " + std::to_string(kMaxMessageBytes >> 20) +
                                 " MiB that the server takes; run fewer tasks at once"});
  }
  pb::Envelope envelope = envelope_to_server();
  *envelope.mutable_finish() = std::move(finish);
  return envelope;
}

}  // namespace muster::roles::coordinator
