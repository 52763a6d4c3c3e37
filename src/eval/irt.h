#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace muster::eval {

constexpr size_t kIrtAnchors = 100;  // The items of a tiny data set.

// tinyBenchmarks' item response model of one benchmark, which it calls a scenario. The anchors are
// the items of the tiny data set, in its order.
//
// Source: F. Maia Polo et al., "tinyBenchmarks: evaluating LLMs with fewer examples", ICML 2024.
struct IrtParameters {
  // One item of the full benchmark.
  struct Curve {
    std::vector<double> discrimination, difficulty;  // [dimensions] each.
    double balance = 1;  // Its weight when every sub-scenario counts equally.
  };
  struct Anchor {
    size_t curve = 0;  // Index into `curves`. Two anchors may be the same item.
    double weight = 0;
  };

  size_t dimensions = 0;
  std::vector<Curve> curves;
  std::vector<Anchor> anchors;
  double anchor_share = 0;  // The weight of the anchors' weighted mean in the estimate.
};

// Reads one scenario ("mmlu", "arc", "gsm8k", "hellaswag", "truthfulqa", "winogrande") from the
// bytes of tinyBenchmarks.pkl. Nothing in the file is executed. kDataLoss if it is malformed or
// lacks the scenario.
Result<std::shared_ptr<const IrtParameters>> read_irt_parameters(std::string_view pickle,
                                                                 const std::string& scenario);

// The gp-IRT estimate of the score on the full benchmark. `values` has one value in [0, 1] per
// anchor (checked).
double gp_irt(const IrtParameters& parameters, const std::vector<double>& values);

}  // namespace muster::eval
