#include "roles/coordinator/state/text_meter.h"

namespace muster::roles::coordinator {
namespace {

constexpr double kDecayPerAnswer = 1 - 1.0 / 64;

}  // namespace

void TextMeter::add_text(uint32_t tokens, Duration time) {
  all_.add(tokens, time);
  finished_.add(tokens, time);
}

void TextMeter::add_overtaken(uint32_t tokens, Duration time) {
  if (to_seconds(time) > seconds_per_token() * tokens) all_.add(tokens, time);
}

void TextMeter::add_work(size_t cost, double batch, Duration time) {
  work_ = work_ * kDecayPerAnswer + static_cast<double>(cost) * batch;
  work_seconds_ = work_seconds_ * kDecayPerAnswer + to_seconds(time);
}

void TextMeter::Sums::add(uint32_t more_tokens, Duration time) {
  texts = texts * kDecayPerAnswer + 1;
  tokens = tokens * kDecayPerAnswer + more_tokens;
  seconds = seconds * kDecayPerAnswer + to_seconds(time);
}

double TextMeter::Sums::seconds_per_token() const {
  constexpr double kMinTokens = 32;  // Fewer mostly measure the prompt and the network.
  return tokens >= kMinTokens ? seconds / tokens : 0;
}

}  // namespace muster::roles::coordinator
