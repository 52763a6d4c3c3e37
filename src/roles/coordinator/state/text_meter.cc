#include "roles/coordinator/state/text_meter.h"

namespace muster::roles::coordinator {
namespace {

constexpr double kDecayPerAnswer = 1 - 1.0 / 64;

}  // namespace

void TextMeter::add_text(uint32_t tokens, Duration time) {
  texts_ = texts_ * kDecayPerAnswer + 1;
  tokens_ = tokens_ * kDecayPerAnswer + tokens;
  seconds_ = seconds_ * kDecayPerAnswer + to_seconds(time);
}

void TextMeter::add_work(size_t cost, double batch, Duration time) {
  work_ = work_ * kDecayPerAnswer + static_cast<double>(cost) * batch;
  work_seconds_ = work_seconds_ * kDecayPerAnswer + to_seconds(time);
}

double TextMeter::seconds_per_token() const {
  constexpr double kMinTokens = 32;  // Fewer mostly measure the prompt and the network.
  return tokens_ >= kMinTokens ? seconds_ / tokens_ : 0;
}

}  // namespace muster::roles::coordinator
