// The fragments of one envelope, in any order and with any damage (host/fragments.h). Each pair of
// input bytes names a fragment and a change to it. What arrives has the fragments' sender and is
// within its bounds. Without damage, it arrives unchanged, once, and only when it is complete.
#include "host/fragments.h"

#include <google/protobuf/stubs/logging.h>

#include <set>

#include "base/check.h"
#include "target.h"
#include "wire/bounds.h"

namespace muster::fuzz::fragments_target {
namespace {

constexpr size_t kPieces = 3;

class NoNet final : public host::Net {
 public:
  void send(pb::Envelope) override {}
};

pb::Envelope sent_grant() {
  pb::Envelope envelope;
  envelope.mutable_from()->set_machine("forged");
  envelope.mutable_grant()->add_items()->add_requests()->set_context(
      std::string((kPieces - 1) * wire::kFragmentBytes, 'p'));
  return envelope;
}

void damage(uint8_t change, uint8_t value, pb::Fragment& fragment) {
  std::string& data = *fragment.mutable_data();
  if (change == 1) fragment.set_message(value);
  if (change == 2) fragment.set_size(fragment.size() + value - 128);
  if (change == 3) fragment.set_size(uint32_t{value} << (value % 25));
  if (change == 4) fragment.set_offset(uint32_t{value} << (value % 25));
  if (change == 5) data.resize(value);
  if (change > 5) data[(change - 6) % data.size()] = static_cast<char>(value);
}

}  // namespace

void run(std::string_view input) {
  const google::protobuf::LogSilencer quiet;
  static const pb::Envelope sent = sent_grant();
  static const std::string bytes = sent.SerializeAsString();
  NoNet net;
  host::Fragments receiver(&net);
  std::set<size_t> pieces;
  bool is_damaged = false;
  for (input = input.substr(0, 64); input.size() >= 2; input.remove_prefix(2)) {
    const auto value = static_cast<uint8_t>(input[0]), change = static_cast<uint8_t>(input[1]);
    pb::Envelope envelope;
    envelope.mutable_from()->set_role(pb::ROLE_COORDINATOR);
    envelope.mutable_from()->set_machine("sender");
    envelope.mutable_to()->set_role(pb::ROLE_WORKER);
    pb::Fragment& fragment = *envelope.mutable_fragment();
    fragment.set_message(100);
    fragment.set_size(bytes.size());
    fragment.set_offset(value % kPieces * wire::kFragmentBytes);
    fragment.set_data(bytes.substr(fragment.offset(), wire::kFragmentBytes));
    damage(change, value, fragment);
    is_damaged |= change != 0;
    const bool completes = pieces.insert(value % kPieces).second && pieces.size() == kPieces;
    const auto arrived = receiver.on_fragment(Instant(), envelope);
    MUSTER_CHECK(receiver.pending() <= 1 && (is_damaged || arrived.has_value() == completes));
    if (!arrived) continue;
    MUSTER_CHECK(arrived->from().machine() == "sender" && wire::check_bounds(*arrived));
    MUSTER_CHECK(is_damaged ||
                 arrived->grant().SerializeAsString() == sent.grant().SerializeAsString());
  }
}

std::vector<std::string> seeds() { return {{0, 0, 1, 0, 2, 0}, {2, 0, 0, 0, 2, 0, 1, 0, 1, 0}}; }

std::vector<std::string> words() { return {std::string(2, '\0')}; }

const Registration kRegistration("fragments", {run, seeds, words});

}  // namespace muster::fuzz::fragments_target
