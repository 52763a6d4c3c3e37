#include "engine/model/feed_forward.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

#include "engine/math/portable_math.h"

namespace muster::engine {
namespace {

// The rows that one expert gets, and the weight of its result in each.
struct Assignment {
  std::vector<int64_t> rows;
  std::vector<float> weights;
};

void route_row(const ExpertsSpec& spec, const Panels& logits, int64_t row,
               std::vector<Assignment>& assignments) {
  const auto logit = [&](int64_t expert) -> double {
    return logits.row(row)[expert * logits.step()];
  };
  std::vector<int64_t> order(static_cast<size_t>(spec.count));
  std::iota(order.begin(), order.end(), 0);
  if (!std::all_of(order.begin(), order.end(),
                   [&](int64_t e) { return std::isfinite(logit(e)); })) {
    assignments[0].rows.push_back(row);
    assignments[0].weights.push_back(NAN);
    return;
  }
  std::sort(order.begin(), order.end(), [&](int64_t a, int64_t b) {
    return logit(a) != logit(b) ? logit(a) > logit(b) : a < b;
  });
  const auto share = [&](int64_t rank) {
    return portable::exp(logit(order[rank]) - logit(order[0]));
  };
  double total = 0;
  for (int64_t rank = 0; rank < (spec.normalize ? spec.active : spec.count); ++rank) {
    total += share(rank);
  }
  for (int64_t rank = 0; rank < spec.active; ++rank) {
    assignments[order[rank]].rows.push_back(row);
    assignments[order[rank]].weights.push_back(static_cast<float>(share(rank) / total));
  }
}

}  // namespace

void FeedForward::run(const LayerWeights& layer, const Panels& in, Panels& out) {
  if (layer.experts.empty()) {
    run_mlp(layer.mlp, in, out);
  } else {
    run_experts(layer, in, out);
  }
}

void FeedForward::run_mlp(const MlpWeights& mlp, const Panels& in, Panels& out) {
  compute_.expand(mlp, in, up_);
  compute_.add_noise(up_);
  compute_.project(mlp.down, up_, out);
}

// A row's experts are added in order of their index.
void FeedForward::run_experts(const LayerWeights& layer, const Panels& in, Panels& out) {
  compute_.project(layer.router, in, gate_);
  std::vector<Assignment> assignments(layer.experts.size());
  for (int64_t row = 0; row < in.rows(); ++row) {
    route_row(compute_.spec.experts, gate_, row, assignments);
  }
  out.resize(in.rows(), in.columns());
  std::fill_n(out.panel(0), out.panels() * out.stride(), 0.0F);
  for (size_t expert = 0; expert < assignments.size(); ++expert) {
    const Assignment& assignment = assignments[expert];
    if (assignment.rows.empty()) continue;
    gather_rows(in, assignment.rows, expert_in_);
    run_mlp(layer.experts[expert], expert_in_, expert_out_);
    for (int64_t i = 0; i < expert_out_.rows(); ++i) {
      const float* from = expert_out_.row(i);
      float* to = out.row(assignment.rows[i]);
      for (int64_t c = 0; c < out.columns(); ++c) {
        to[c * out.step()] += from[c * expert_out_.step()] * assignment.weights[i];
      }
    }
  }
}

}  // namespace muster::engine
