#include "apps/doctor/engine_trial.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "base/rng.h"
#include "eval/item.h"
#include "roles/coordinator/voting/tolerance.h"
#include "wire/bounds.h"
#include "wire/pages/item_requests.h"

namespace muster::apps::doctor {
namespace {

using TrialClock = std::chrono::steady_clock;

// Random letters, so that no cache holds them.
std::string trial_text(uint64_t seed, size_t tokens) {
  Rng rng(seed);
  std::string text;
  while (text.size() < tokens) text += static_cast<char>('a' + rng.below(26));
  return text;
}

pb::ItemRequests trial_item(const eval::Request& request) {
  pb::ItemRequests item;
  const std::vector<eval::Request> requests = {request};
  wire::pack_requests(requests, *item.mutable_requests());
  item.set_digest(std::string(eval::request_digest(requests).view()));
  return item;
}

pb::ItemRequests scoring_item(uint64_t seed, size_t tokens) {
  return trial_item({"a", trial_text(seed, tokens)});
}

pb::ItemRequests sampling_item(uint64_t seed) {
  eval::Request request{trial_text(seed, 8), "", eval::Kind::kGenerate};
  request.generation.max_tokens = 48;
  request.generation.do_sample = true;
  request.generation.temperature = 0.7;
  request.generation.top_k = 20;
  request.generation.top_p = 0.95;
  return trial_item(request);
}

// Appends each copy's fault to `text`.
std::string trial_faults(const io::EngineGroup& group, std::string text = "") {
  for (const io::EngineGroup::Fault& fault : group.faults()) {
    text.append(text.empty() ? "" : "; ")
        .append(group.on_gpu() ? fault.error.in(fault.place()).message : fault.error.message);
  }
  return text;
}

}  // namespace

Result<std::vector<roles::Scores>> EngineTrial::ask(const Requests& items) {
  const uint64_t first_id = next_id_;
  for (size_t copy = 0; copy < group_.size(); ++copy) {
    roles::ScoreItems lease;
    for (const pb::ItemRequests& item : items) lease.items.push_back({next_id_++, item});
    group_.add(std::move(lease));
  }
  std::vector<roles::Scores> answers(next_id_ - first_id);
  const auto deadline = TrialClock::now() + std::chrono::minutes(5);
  for (size_t missing = answers.size(); missing > 0 || group_.has_loading_copy();) {
    if (is_stopped_()) return fail(Code::kInterrupted, "interrupted");
    if (TrialClock::now() > deadline) {
      const std::string late =
          group_.on_gpu() ? "GPU " + card_ids(group_.busy_cards()) : "the engine";
      return fail(Code::kFailed,
                  trial_faults(
                      group_, late + (missing > 0 ? " did not answer" : " did not load the model") +
                                  " within 5 minutes"));
    }
    for (roles::ItemScored& answer : group_.step(-1).answers) {
      if (answer.id < first_id) continue;  // Of an earlier call that failed.
      MUSTER_TRY(answers.at(answer.id - first_id), std::move(answer.scores));
      --missing;
    }
    // During the load, the other copies may have faults of their own.
    if (!group_.faults().empty() && !items.empty()) break;
  }
  if (!group_.faults().empty()) return fail(Code::kFailed, trial_faults(group_));
  return answers;
}

Status EngineTrial::load() {
  MUSTER_TRY_STATUS(ask({}));
  return {};
}

Result<EngineTrial::Agreement> EngineTrial::compare_with(EngineTrial& reference) {
  Requests items;
  for (const size_t tokens : {1U, 7U, 40U, 150U}) {
    items.push_back(scoring_item(next_seed_++, tokens));
    items.push_back(sampling_item(next_seed_++));
  }
  MUSTER_TRY(const auto answers, ask(items));
  Requests checks;
  for (const roles::Scores& answer : answers) {
    checks.push_back(items[checks.size() % items.size()]);
    const auto& tokens = answer.responses.front().token_ids();
    if (!tokens.empty()) *checks.back().add_drafts()->mutable_token_ids() = tokens;
  }
  MUSTER_TRY(const auto expected, reference.ask(checks));
  Agreement found{.tolerance =
                      std::max(roles::coordinator::kMinTolerance, expected.front().tolerance)};
  for (size_t i = 0; i < answers.size(); ++i) {
    found.has_same_digest &= answers[i].model_digest == expected[i].model_digest;
    const pb::Response &got = answers[i].responses.front(), &wanted = expected[i].responses.front();
    if (!got.token_ids().empty()) {
      ++found.texts;
      if (!std::equal(got.token_ids().begin(), got.token_ids().end(), wanted.token_ids().begin(),
                      wanted.token_ids().end()))
        continue;
      ++found.accepted_texts;
    }
    const double difference = std::abs(got.loglikelihood() - wanted.loglikelihood());
    found.difference = std::max(found.difference, difference / (1 + wanted.tokens()));
  }
  return found;
}

// The best round counts, because an engine may compile code for each new batch size.
Result<double> EngineTrial::measure(const std::function<Requests(size_t round)>& items_of) {
  constexpr size_t kMaxRounds = 8;
  const auto end = TrialClock::now() + std::chrono::seconds(2);
  double best = 0;
  for (size_t round = 0; round < 2 || (round < kMaxRounds && TrialClock::now() < end); ++round) {
    const Requests items = items_of(round);
    const auto start = TrialClock::now();
    MUSTER_TRY(const auto answers, ask(items));
    double tokens = 0;
    for (const roles::Scores& answer : answers) tokens += answer.responses.front().tokens();
    best =
        std::max(best, tokens / std::chrono::duration<double>(TrialClock::now() - start).count());
  }
  return best;
}

Result<double> EngineTrial::scoring_speed() {
  return measure([this](size_t round) {
    Requests items(std::min(size_t{1} << round, wire::kMostLeaseItems));
    for (pb::ItemRequests& item : items) item = scoring_item(next_seed_++, 256);
    return items;
  });
}

Result<double> EngineTrial::generation_speed(size_t texts) {
  return measure([&](size_t /*round*/) {
    Requests items(texts);
    for (pb::ItemRequests& item : items) item = sampling_item(next_seed_++);
    return items;
  });
}

}  // namespace muster::apps::doctor
