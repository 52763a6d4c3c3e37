#include "sim/world/stand_in_model.h"

#include <algorithm>
#include <cmath>

#include "base/rng.h"
#include "roles/coordinator/voting/votes.h"
#include "sim/world/hash_keys.h"
#include "sim/world/stand_in_text.h"

namespace muster::sim {
namespace {

using roles::coordinator::is_approximate;

double tolerance(uint32_t tokens, double noise) { return std::max(1e-4, noise) * (1.0 + tokens); }

struct Truth {
  double loglikelihood;
  uint32_t tokens;
  bool is_greedy, is_tie;
};

Truth truth_of(const Question& question) {
  const uint64_t hash = mix(question.continuation, mix(question.context));
  const uint32_t windows = question.kind == eval::Kind::kRolling ? 4 : 1;
  return {.loglikelihood = -static_cast<double>(hash % 60'000) / 1000.0,
          .tokens = windows * (1 + static_cast<uint32_t>((hash >> 20) % 5)),
          .is_greedy = ((hash >> 32) & 3) == 0,
          .is_tie = ((hash >> 40) & 7) == 0};
}

// In (-0.49, 0.49): two answers never differ by more than the tolerance.
double fraction(uint64_t hash) { return static_cast<double>(hash % 9801) / 10'000.0 - 0.49; }

bool is_allowed_generation(const std::string& numeric_class, const pb::Response& response,
                           const Question& question, double noise) {
  if (!is_possible_text(response, question)) return false;
  const bool is_near_enough = is_approximate(numeric_class);
  const ModelClass reference{.name = numeric_class, .exact = is_near_enough};
  const double sum = response_with(tokens_of(response), reference, question, 0).loglikelihood();
  const double allowed = is_near_enough ? 0.5 * tolerance(response.tokens(), noise) : 0;
  return std::fabs(response.loglikelihood() - sum) <= allowed;
}

}  // namespace

uint64_t rounding_of(const ModelClass& model_class, uint64_t draw) {
  return model_class.exact ? 0 : mix(model_class.name, is_approximate(model_class.name) ? draw : 0);
}

double rounding_error(const ModelClass& model_class, uint32_t tokens, uint64_t noise) {
  return model_class.exact ? 0 : fraction(noise) * tolerance(tokens, model_class.noise);
}

std::vector<pb::Response> answers_of(const ModelClass& model_class,
                                     const std::vector<Question>& questions, uint64_t draw) {
  std::vector<pb::Response> responses;
  const uint64_t own = rounding_of(model_class, draw);
  for (const Question& question : questions) {
    if (question.kind == eval::Kind::kGenerate) {
      responses.push_back(generate(model_class, question, {}, draw));
      continue;
    }
    const Truth truth = truth_of(question);
    const uint64_t noise = mix(question.continuation, own ^ mix(question.context));
    pb::Response& response = responses.emplace_back();
    response.set_tokens(truth.tokens);
    response.set_loglikelihood(truth.loglikelihood +
                               rounding_error(model_class, truth.tokens, noise));
    const bool flips = truth.is_tie && !model_class.exact && ((noise >> 33) & 1) != 0;
    response.set_is_greedy(truth.is_greedy != flips);
    response.set_margin(truth.is_tie ? 1e-5 : 1.0);
  }
  return responses;
}

bool is_allowed(const std::string& numeric_class, const std::vector<pb::Response>& responses,
                const std::vector<Question>& questions, double noise) {
  if (responses.size() != questions.size()) return false;
  if (questions.size() == 1 && questions[0].kind == eval::Kind::kGenerate) {
    return is_allowed_generation(numeric_class, responses[0], questions[0], noise);
  }
  if (!is_approximate(numeric_class)) {
    const auto only = answers_of({.name = numeric_class}, questions, 0);
    return std::equal(only.begin(), only.end(), responses.begin(),
                      [](const pb::Response& a, const pb::Response& b) {
                        return a.SerializeAsString() == b.SerializeAsString();
                      });
  }
  for (size_t i = 0; i < questions.size(); ++i) {
    const Truth truth = truth_of(questions[i]);
    const bool near = std::fabs(responses[i].loglikelihood() - truth.loglikelihood) <=
                      0.5 * tolerance(truth.tokens, noise);
    const bool flag = truth.is_tie || responses[i].is_greedy() == truth.is_greedy;
    if (!near || !flag || responses[i].tokens() != truth.tokens) return false;
  }
  return true;
}

void swap_best_choices(std::vector<pb::Response>& responses) {
  if (responses.size() < 2) return;
  std::vector<pb::Response*> order;
  for (pb::Response& response : responses) order.push_back(&response);
  std::stable_sort(order.begin(), order.end(), [](const pb::Response* a, const pb::Response* b) {
    return a->loglikelihood() > b->loglikelihood();
  });
  const double best = order[0]->loglikelihood();
  order[0]->set_loglikelihood(order[1]->loglikelihood());
  order[1]->set_loglikelihood(best);
}

}  // namespace muster::sim
