#pragma once

#include <cstddef>
#include <functional>

#include "engine/generation/request.h"

namespace muster::engine {

// The slack of a token that is not the best one, in tolerances, rounded up to a 64th, to
// limits.refute or to infinity. `allows` says whether so many tolerances allow the token.
double relative_slack(const std::function<bool(double)>& allows, const CheckLimits& limits);

// Judges another machine's tokens by their slack (docs/internals/engine-protocol.md#drafts).
class DraftCheck {
 public:
  DraftCheck() = default;
  // `is_exact`: the draft is of this engine's exact numeric class, so no slack is accepted.
  DraftCheck(const CheckLimits& limits, size_t length, bool is_exact)
      : limits_(limits), max_slack_(is_exact ? 0 : 1), length_(length), kept_(length) {}

  // Takes the relative slack of the next token. That of the best token is 0.
  void add(double slack);

  [[nodiscard]] bool is_decided() const { return is_refuted_ || count_ == length_; }
  [[nodiscard]] bool is_refuted() const { return is_refuted_; }
  [[nodiscard]] bool needs_repair() const { return needs_repair_; }
  // How many tokens a repair keeps.
  [[nodiscard]] size_t kept() const { return kept_; }

 private:
  [[nodiscard]] double budget(size_t tokens) const;

  CheckLimits limits_;
  double max_slack_ = 1;
  size_t length_ = 0, kept_ = 0, count_ = 0;
  double spent_ = 0;  // In the current block.
  bool is_refuted_ = false, needs_repair_ = false;
};

}  // namespace muster::engine
