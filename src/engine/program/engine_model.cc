#include "engine/program/engine_model.h"

#include <algorithm>
#include <vector>

namespace muster::engine {
namespace {

constexpr int64_t kMaxProbeTokens = 160;
// Prose, numbers and a multiple-choice question, as benchmarks have them.
constexpr char kToleranceProbe[] =
    "The following are questions (with answers) about everyday science.\n\n"
    "A kettle holds 1.5 litres of water at 20 degrees. Why does it take longer to boil when it is "
    "full?\nA. More water needs more energy\nB. The lid is heavier\nC. Steam cools the element\n"
    "D. It does not\nAnswer: A\n\n"
    "Which planet has the shortest year?\nA. Mars\nB. Venus\nC. Mercury\nD. Neptune\nAnswer: C\n\n"
    "Repairing a bicycle: A woman turns the bicycle upside down and removes the rear wheel. She "
    "pulls the tube out of the tyre, holds it under water and watches for bubbles. Then she";

}  // namespace

Result<double> model_tolerance(EngineModel& model, std::string_view dtype,
                               const Observer& observer) {
  const ModelLimits spec = model.predictor().limits();
  std::vector<TokenId> probe =
      model.codec().encode(kToleranceProbe, true).value_or(std::vector<TokenId>());
  std::erase_if(probe, [&](TokenId id) { return id >= spec.vocabulary; });
  const auto limit =
      static_cast<size_t>(std::min({spec.max_positions, spec.max_input, kMaxProbeTokens}));
  probe.resize(std::max<size_t>(2, std::min(probe.size(), limit)));
  return model.predictor().tolerance(probe, dtype, observer);
}

}  // namespace muster::engine
