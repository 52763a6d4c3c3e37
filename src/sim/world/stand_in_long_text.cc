#include "sim/world/stand_in_long_text.h"

#include <algorithm>
#include <utility>

#include "base/rng.h"
#include "sim/world/hash_keys.h"
#include "wire/pages/item_requests.h"
#include "wire/segments.h"

namespace muster::sim {
namespace {

using wire::TextCheck;

constexpr float kGuessedLogprob = -1.5;
constexpr int kMinGuessedTokens = 64;  // A guess at fewer can be right by chance.

enum class RunnerUp { kWrong, kNearTie, kFarTie, kLoose, kBeyond };
enum class DraftVerdict { kAccepted, kRepairable, kRefuted };

// The model within a segment. Token 0 ends the text, and every other one spells a letter.
class Cursor {
 public:
  Cursor(const Question& question, const Tokens& prefix)
      : hash_(Rng(mix(question.context)).next()), left_(question.generation.max_tokens) {
    for (const uint32_t token : prefix) advance(token);
    offset_ = std::exchange(count_, 0);
  }

  void advance(uint32_t token) {
    hash_ = Rng(hash_ + token).next();
    ++count_;
    left_ = token == 0 || left_ == 0 ? 0 : left_ - 1;
  }
  [[nodiscard]] uint32_t best() const {
    return hash_ % 9000 == 0 ? 0 : 1 + static_cast<uint32_t>((hash_ >> 8) % 50);
  }
  [[nodiscard]] uint32_t second() const { return best() + 51; }
  [[nodiscard]] RunnerUp runner_up() const {
    const uint64_t which = (hash_ >> 32) % 4000;
    if (which < 40) return which == 0 ? RunnerUp::kFarTie : RunnerUp::kNearTie;
    if (which < 1000) return which < 500 ? RunnerUp::kLoose : RunnerUp::kBeyond;
    return RunnerUp::kWrong;
  }
  [[nodiscard]] uint32_t choice(uint64_t rounding) const {
    const bool is_tie = runner_up() == RunnerUp::kNearTie || runner_up() == RunnerUp::kFarTie;
    return is_tie && rounding != 0 && Rng(hash_ ^ rounding).next() % 2 == 0 ? second() : best();
  }
  [[nodiscard]] double log_probability() const { return -static_cast<double>(hash_ % 3000) / 1000; }
  [[nodiscard]] bool has_ended() const { return left_ == 0; }
  [[nodiscard]] bool must_stop() const { return has_ended() || count_ == wire::kSegmentTokens; }
  [[nodiscard]] uint32_t offset() const { return offset_; }

 private:
  uint64_t hash_;
  uint32_t left_, count_ = 0, offset_ = 0;
};

// Also gives the number of tokens that a repair keeps.
std::pair<DraftVerdict, size_t> check_segment(Cursor at, const Tokens& draft, uint64_t rounding) {
  size_t kept = draft.size();
  double slack = 0;
  for (size_t i = 0; i < draft.size(); at.advance(draft[i++])) {
    if (i % TextCheck::kBlockTokens == 0) slack = 0;
    if (at.must_stop()) return {DraftVerdict::kRefuted, 0};
    if (draft[i] == at.best() || draft[i] == at.choice(rounding)) continue;
    const RunnerUp kind = draft[i] == at.second() ? at.runner_up() : RunnerUp::kWrong;
    if (kind == RunnerUp::kLoose) slack += 0.5;
    if (kind == RunnerUp::kFarTie || kind == RunnerUp::kBeyond) kept = std::min(kept, i);
    const double budget =
        TextCheck::kBaseSlack + TextCheck::kSlackPerToken * TextCheck::kBlockTokens;
    if (kind == RunnerUp::kWrong || slack > budget) return {DraftVerdict::kRefuted, 0};
  }
  if (!at.must_stop()) return {DraftVerdict::kRefuted, 0};
  return {kept == draft.size() ? DraftVerdict::kAccepted : DraftVerdict::kRepairable, kept};
}

Tokens complete_segment(Cursor at, Tokens tokens, uint64_t rounding, const std::string& lie) {
  for (const uint32_t token : tokens) at.advance(token);
  const bool swaps = lie == kSwapsTokens;
  bool wants_repair = lie == kRepairsFalsely;
  for (; !at.must_stop(); at.advance(tokens.back())) {
    const bool lies = (swaps && at.runner_up() == RunnerUp::kLoose) ||
                      (at.runner_up() == RunnerUp::kBeyond && std::exchange(wants_repair, false));
    tokens.push_back(lies ? at.second() : at.choice(rounding));
  }
  return tokens;
}

std::string letters_of(const Tokens& tokens) {
  std::string text;
  for (const uint32_t token : tokens) {
    if (token != 0) text += static_cast<char>('a' + token % 26);
  }
  return text;
}

void describe_segment(Cursor at, const Tokens& tokens, const ModelClass& model_class,
                      uint64_t rounding, pb::Response& out) {
  out.mutable_token_ids()->Add(tokens.begin(), tokens.end());
  out.set_tokens(static_cast<uint32_t>(tokens.size()));
  out.set_text(letters_of(tokens));
  out.set_text_offset(at.offset());
  out.set_is_greedy(true);
  std::vector<double> logprobs;
  Rng noise(rounding);
  for (const uint32_t token : tokens) {
    if (token != at.choice(rounding)) out.set_is_greedy(false);
    at.advance(token);
    logprobs.push_back(at.log_probability() + rounding_error(model_class, 0, noise.next()) / 5);
    out.set_loglikelihood(out.loglikelihood() + logprobs.back());
  }
  for (const uint32_t position : wire::compared_positions(at.offset(), out.tokens())) {
    out.add_logprobs(static_cast<float>(logprobs[position]));
  }
  out.set_continues(!at.has_ended());
  if (at.has_ended()) out.set_ending(tokens.back() == 0 ? pb::ENDING_END_TOKEN : pb::ENDING_LIMIT);
}

// The accepted draft, or else what a repair keeps. Marks the repairable drafts in `out`.
Tokens check_segments(const Cursor& start, const pb::ItemRequests& item, uint64_t rounding,
                      pb::Response& out) {
  Tokens repaired;
  for (int i = 0; i < item.drafts_size(); ++i) {
    Tokens draft(item.drafts(i).token_ids().begin(), item.drafts(i).token_ids().end());
    const auto [verdict, kept] = check_segment(start, draft, rounding);
    if (verdict == DraftVerdict::kAccepted) return draft;
    if (verdict == DraftVerdict::kRefuted) continue;
    draft.resize(kept);
    if (out.repairable().empty()) repaired = std::move(draft);
    out.add_repairable(static_cast<uint32_t>(i));
  }
  return repaired;
}

}  // namespace

bool is_long_text(const Question& question) {
  return question.generation.max_tokens == kLongTextTokens;
}

bool is_long_text_lie(const std::string& lie) {
  return lie == kSwapsTokens || lie == kGuessesLogprobs || lie == kOmitsLogprobs ||
         lie == kRepairsFalsely;
}

pb::Response generate_segment(const ModelClass& model_class, const std::string& lie,
                              const pb::ItemRequests& item, uint64_t draw) {
  const Cursor start(wire::unpack_requests(item.requests()).front(),
                     {item.prefix().begin(), item.prefix().end()});
  const uint64_t rounding = rounding_of(model_class, draw);
  pb::Response out;
  Tokens kept;
  if (lie == kRepairsFalsely) {
    for (int i = 0; i < item.drafts_size(); ++i) out.add_repairable(static_cast<uint32_t>(i));
  } else {
    kept = check_segments(start, item, rounding, out);
  }
  describe_segment(start, complete_segment(start, std::move(kept), rounding, lie), model_class,
                   rounding, out);
  if (item.drafts().empty() || out.logprobs_size() < kMinGuessedTokens) return out;
  if (lie == kGuessesLogprobs) {
    for (float& value : *out.mutable_logprobs()) value = kGuessedLogprob;
  }
  if (lie == kOmitsLogprobs) out.clear_logprobs();
  return out;
}

// It does not use the pool's thresholds, which it is meant to test.
bool is_possible_segment(const pb::Response& segment, const Question& question,
                         const Tokens& prefix) {
  constexpr int kMaxLooseTokens = 110;
  Cursor at(question, prefix);
  int loose = 0;
  for (const uint32_t token : segment.token_ids()) {
    const bool may_be_second =
        at.runner_up() != RunnerUp::kWrong && at.runner_up() != RunnerUp::kBeyond;
    if (at.must_stop() || (token != at.best() && !(token == at.second() && may_be_second)))
      return false;
    loose += token != at.best() && at.runner_up() == RunnerUp::kLoose ? 1 : 0;
    at.advance(token);
  }
  return at.must_stop() && segment.continues() != at.has_ended() && loose <= kMaxLooseTokens &&
         segment.text() == letters_of(tokens_of(segment));
}

bool is_unchecked(const pb::Response& segment) {
  const auto& values = segment.logprobs();
  return segment.token_ids_size() >= kMinGuessedTokens &&
         std::all_of(values.begin(), values.end(),
                     [](float value) { return value == kGuessedLogprob; });
}

}  // namespace muster::sim
