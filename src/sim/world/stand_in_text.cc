#include "sim/world/stand_in_text.h"

#include <algorithm>

#include "base/rng.h"
#include "sim/world/hash_keys.h"

namespace muster::sim {
namespace {

constexpr uint32_t kEndToken = 0, kBestTokens = 1000;

// The model after the prompt and some tokens.
class Position {
 public:
  explicit Position(const Question& question) : hash_(Rng(mix(question.context)).next()) {}

  void advance(uint32_t token) { hash_ = Rng(hash_ + token).next(); }
  [[nodiscard]] uint32_t best() const {
    return hash_ % 5 == 0 ? kEndToken : 1 + static_cast<uint32_t>((hash_ >> 8) % (kBestTokens - 1));
  }
  [[nodiscard]] uint32_t runner_up() const { return best() + kBestTokens; }
  [[nodiscard]] bool is_tie() const { return (hash_ >> 32) % 8 == 0; }
  [[nodiscard]] bool is_edge() const { return (hash_ >> 32) % 8 == 1; }
  // Whether the rounding of an engine favours the runner-up here. 0 is an engine without rounding.
  [[nodiscard]] bool favours_runner_up(uint64_t rounding) const {
    return rounding != 0 && Rng(hash_ ^ rounding).next() % 2 == 0;
  }
  [[nodiscard]] uint32_t choice(uint64_t rounding) const {
    return is_tie() && favours_runner_up(rounding) ? runner_up() : best();
  }
  // Of the token that led here.
  [[nodiscard]] double log_probability() const { return -static_cast<double>(hash_ % 3000) / 1000; }

 private:
  uint64_t hash_;
};

bool has_ended(const Tokens& tokens, const Question& question) {
  return tokens.size() >= question.generation.max_tokens ||
         (!tokens.empty() && tokens.back() == kEndToken);
}

template <typename Choose>
Tokens decode(const Question& question, const Choose& choose) {
  Tokens tokens;
  for (Position at(question); !has_ended(tokens, question); at.advance(tokens.back())) {
    tokens.push_back(choose(at));
  }
  return tokens;
}

// An acceptable draft is what decoding gives when it follows the draft wherever it may.
template <typename AcceptsEdge>
bool is_acceptable(const Tokens& draft, const Question& question, const AcceptsEdge& accepts_edge) {
  size_t next = 0;
  return draft == decode(question, [&](const Position& at) {
           const bool is_runner_up = next < draft.size() && draft[next] == at.runner_up();
           ++next;
           const bool may = at.is_tie() || (at.is_edge() && accepts_edge(at));
           return is_runner_up && may ? at.runner_up() : at.best();
         });
}

std::string text_of(const Tokens& tokens) {
  std::string text;
  for (const uint32_t token : tokens) {
    if (token != kEndToken) text.append(" ").append(std::to_string(token));
  }
  return text;
}

}  // namespace

pb::Response generate(const ModelClass& model_class, const Question& question,
                      const std::vector<Tokens>& drafts, uint64_t draw) {
  const uint64_t rounding = rounding_of(model_class, draw);
  const Tokens own = decode(question, [&](const Position& at) { return at.choice(rounding); });
  const auto taken = std::find_if(drafts.begin(), drafts.end(), [&](const Tokens& draft) {
    return is_acceptable(draft, question,
                         [&](const Position& at) { return at.favours_runner_up(rounding); });
  });
  const Tokens& tokens = taken == drafts.end() ? own : *taken;
  pb::Response response = response_with(tokens, model_class, question, draw);
  response.set_is_greedy(tokens == own);
  return response;
}

pb::Response generate_at_the_edge(const ModelClass& model_class, const Question& question,
                                  uint64_t draw) {
  const Tokens tokens = decode(question, [](const Position& at) {
    return at.is_tie() || at.is_edge() ? at.runner_up() : at.best();
  });
  return response_with(tokens, model_class, question, draw);
}

pb::Response response_with(const Tokens& tokens, const ModelClass& model_class,
                           const Question& question, uint64_t draw) {
  pb::Response response;
  response.mutable_token_ids()->Add(tokens.begin(), tokens.end());
  response.set_tokens(static_cast<uint32_t>(tokens.size()));
  response.set_text(text_of(tokens));
  response.set_is_greedy(true);
  double sum = 0;
  Position at(question);
  for (const uint32_t token : tokens) {
    at.advance(token);
    sum += at.log_probability();
    response.add_logprobs(static_cast<float>(at.log_probability()));
  }
  const bool has_end_token = !tokens.empty() && tokens.back() == kEndToken;
  response.set_ending(has_end_token ? pb::ENDING_END_TOKEN : pb::ENDING_LIMIT);
  const uint64_t noise = mix(response.text(), rounding_of(model_class, draw));
  response.set_loglikelihood(sum + rounding_error(model_class, response.tokens(), noise));
  return response;
}

Tokens tokens_of(const pb::Response& response) {
  return {response.token_ids().begin(), response.token_ids().end()};
}

bool is_possible_text(const pb::Response& response, const Question& question) {
  const Tokens tokens = tokens_of(response);
  return response.text() == text_of(tokens) &&
         is_acceptable(tokens, question, [](const Position&) { return true; });
}

}  // namespace muster::sim
