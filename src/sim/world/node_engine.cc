#include "sim/world/node_engine.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/digest.h"
#include "base/probe.h"
#include "sim/world/process.h"
#include "sim/world/stand_in_long_text.h"
#include "sim/world/stand_in_text.h"
#include "wire/model/model_needs.h"
#include "wire/pages/item_requests.h"

namespace muster::sim {
namespace {

constexpr const char* kNobodyHas = "ORG/nobody-has";  // A model that is on no machine.

// Whether the lie is to give a wrong answer to every item.
bool is_plain_lie(const std::string& lie) {
  return !lie.empty() && lie != kOtherWeights && lie != kSwapsChoices && lie != kEchoesDrafts &&
         lie != kWritesAtTheEdge && !is_long_text_lie(lie);
}

void lower_loglikelihood(uint64_t hash, pb::Response& response) {
  const double lie = 1.0 + static_cast<double>(hash % (1u << 30)) / 1024.0;
  response.set_loglikelihood(response.loglikelihood() - lie);
}

// A generation can be wrong in its tokens, in its text alone, or in its log-likelihood.
void falsify(uint64_t hash, pb::Response& response) {
  const uint64_t way = response.token_ids().empty() ? 0 : (hash >> 32) % 3;
  if (way == 0) return lower_loglikelihood(hash, response);
  const auto wrong = static_cast<uint32_t>(10'000 + hash % 1'000'000);
  response.set_text(" " + std::to_string(wrong));
  if (way == 1) response.set_token_ids(0, wrong);
}

bool asks_for_text(const roles::ScoreItem& item) {
  const auto& requests = item.requests.requests();
  return !requests.empty() && requests[0].kind() == pb::REQUEST_KIND_GENERATE;
}

}  // namespace

void NodeEngine::load(pb::Role owner, const roles::LoadModel& load) {
  Result<std::string> outcome = node_.engine.model_class.name;
  if (node_.engine.missing_model) outcome = fail(Code::kNotFound, "model not here");
  if (node_.engine.objects_to_model) outcome = fail(Code::kUnsupported, "model_type is not known");
  if (load.model.name().starts_with(kNobodyHas)) outcome = fail(Code::kNotFound, "model not here");
  model_ = load.model;
  roles::ModelLoaded loaded{wire::load_key(load.model), outcome};
  loaded.capacity.set_texts(node_.engine.max_texts);
  later(node_.engine.loading, owner, std::move(loaded));
}

void NodeEngine::score(pb::Role owner, const roles::ScoreItems& score) {
  owner_ = owner;
  ++next_lease_;
  for (const roles::ScoreItem& item : score.items) waiting_.push_back({item, next_lease_});
  if (std::ranges::any_of(score.items, asks_for_text)) keep_reporting();
  score_next();
}

void NodeEngine::score_next() {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const Running running{.lease = next->lease,
                          .generates = asks_for_text(next->item),
                          .is_check = !next->item.requests.drafts().empty()};
    if (has_room_for(running)) {
      start(next->item, running);
      next = waiting_.erase(next);
    } else if (running.generates) {
      ++next;
    } else {
      return;
    }
  }
}

bool NodeEngine::has_room_for(const Running& next) const {
  if (running_.empty()) return true;
  if (!next.generates || !running_.begin()->second.generates) return false;
  return next.is_check || running_texts() < node_.engine.max_texts;
}

void NodeEngine::start(const roles::ScoreItem& item, Running running) {
  running.is_stuck = node_.engine.per_item == Duration();
  running_.emplace(item.id, running);
  running_checks_ += running.is_check ? 1 : 0;
  if (running.is_stuck) return;
  const uint32_t memory = node_.engine.memory_texts;
  if (running.generates && memory > 0 && running_.size() > memory) {
    MUSTER_PROBE("an engine runs out of memory");
    begin_child();
    return while_scoring(item.id, {},
                         roles::ItemScored{item.id, fail(Code::kFailed, "out of memory")});
  }
  const Duration reloading = std::max(Duration(0), ready_at_ - world_.now());
  Result<roles::Scores> scores = outcome(item);
  const Duration takes = reloading + time_for(running, scores);
  for (Duration passed = seconds(1); passed < takes && !running.generates; passed += seconds(1)) {
    while_scoring(item.id, passed, roles::Scoring{item.id});
  }
  if (scores && running.generates && !running.is_check)
    generated_tokens_ += scores->responses.front().tokens();
  while_scoring(item.id, takes, roles::ItemScored{item.id, std::move(scores)});
}

Duration NodeEngine::time_for(const Running& running, const Result<roles::Scores>& scores) {
  Duration takes = node_.engine.per_item;
  if (running.generates && scores && node_.engine.per_token > Duration())
    takes = node_.engine.per_token * (running.is_check ? 1 : scores->responses.front().tokens());
  if (const auto jitter = static_cast<uint64_t>(node_.engine.jitter.count()); jitter > 0) {
    takes += Duration(static_cast<int64_t>(world_.rng.below(jitter)));
  }
  return takes;
}

void NodeEngine::stop(uint64_t id) {
  const auto stopped = running_.extract(id);
  if (!stopped.empty() && stopped.mapped().is_check) --running_checks_;
}

void NodeEngine::stop_scoring(const roles::StopScoring& stopped) {
  const std::set<uint64_t> ids(stopped.ids.begin(), stopped.ids.end());
  std::erase_if(waiting_, [&](const Waiting& one) { return ids.contains(one.item.id); });
  for (const uint64_t id : ids) stop(id);
  score_next();
}

void NodeEngine::keep_reporting() {
  if (std::exchange(is_reporting_, true)) return;
  world_.in_process_after(node_, seconds(1), [this](Process& process) { report_batch(process); });
}

// While it has texts, an engine that works renews all its leases.
void NodeEngine::report_batch(Process& process) {
  is_reporting_ = false;
  std::map<uint64_t, uint64_t> item_of_lease;
  bool has_texts = false, is_stuck = false;
  for (const auto& [id, running] : running_) {
    item_of_lease.emplace(running.lease, id);
    has_texts |= running.generates;
    is_stuck |= running.is_stuck;
  }
  for (const Waiting& waiting : waiting_) {
    item_of_lease.emplace(waiting.lease, waiting.item.id);
    has_texts |= asks_for_text(waiting.item);
  }
  if (!has_texts) return;
  keep_reporting();
  if (is_stuck) return;
  pb::EngineLoad load;
  load.set_running_texts(static_cast<uint32_t>(running_.size()));
  load.set_generated_tokens(generated_tokens_);
  for (const auto& [lease, id] : item_of_lease)
    process.driver().deliver(node_.local(world_.now()), owner_, roles::Scoring{id, load});
}

// The child has ended; another one begins to load at once.
void NodeEngine::begin_child() {
  if (!node_.engine.reloads) return;
  MUSTER_PROBE("an engine loads again");
  ready_at_ = world_.now() + node_.engine.loading;
}

// Questions of the simulator's jobs begin with the model's name: another model says something
// else.
bool NodeEngine::is_another_model(const std::string& context) const {
  return context.starts_with("ORG/") && !context.starts_with(model_.name());
}

// In hex, as an engine says it: of the model that it was told to load, and of its own copy of it.
std::string NodeEngine::model_digest() const {
  const bool has_others = node_.engine.lie == kOtherWeights;
  return sha256(model_.name() + model_.commit() + (has_others ? node_.name : "")).hex();
}

pb::Response NodeEngine::generated(const Question& question, const pb::ItemRequests& item,
                                   uint64_t draw) const {
  const ModelClass& its_class = node_.engine.model_class;
  if (is_long_text(question)) return generate_segment(its_class, node_.engine.lie, item, draw);
  if (node_.engine.lie == kWritesAtTheEdge) return generate_at_the_edge(its_class, question, draw);
  std::vector<Tokens> drafts;
  for (const pb::Draft& draft : item.drafts()) {
    drafts.emplace_back(draft.token_ids().begin(), draft.token_ids().end());
  }
  if (node_.engine.lie != kEchoesDrafts || drafts.empty()) {
    return generate(its_class, question, drafts, draw);
  }
  MUSTER_PROBE("a lazy checker echoes a draft");
  pb::Response echo = response_with(drafts.front(), its_class, question, draw);
  lower_loglikelihood(mix(node_.name, draw), echo);
  return echo;
}

Result<roles::Scores> NodeEngine::outcome(const roles::ScoreItem& item) {
  const std::vector<Question> questions = wire::unpack_requests(item.requests.requests());
  if (questions.empty()) return roles::Scores{{}, model_digest()};
  const std::string& first_context = questions.front().context;
  const uint64_t question = mix(questions.front().continuation, mix(first_context));
  const bool crashes = node_.engine.crashes_on_some && node_.engine.lie.empty() &&
                       question % kCrashingItemEvery == 1;
  if (node_.engine.failing || crashes) {
    begin_child();
    return fail(Code::kFailed, "the engine crashed");
  }
  if ((node_.engine.objects_to_items && question % 2 == 0) ||
      (node_.engine.refuses_some && question % 16 == 3) || first_context == kImpossiblePrompt) {
    return fail(Code::kUnsupported, "the request is longer than the model's context");
  }
  const uint64_t draw = world_.rng.next();
  auto responses = questions.front().kind == eval::Kind::kGenerate
                       ? std::vector{generated(questions.front(), item.requests, draw)}
                       : answers_of(node_.engine.model_class, questions, draw);
  if (node_.engine.lie == kSwapsChoices) swap_best_choices(responses);
  if (is_plain_lie(node_.engine.lie)) falsify(mix(node_.engine.lie, question), responses[0]);
  if (is_another_model(first_context)) {
    MUSTER_PROBE("a machine answers with another model");
    responses[0].set_loglikelihood(responses[0].loglikelihood() - 3);
  }
  return roles::Scores{std::move(responses), model_digest(), node_.engine.model_class.claimed};
}

void NodeEngine::while_scoring(uint64_t id, Duration delay, roles::Event event) {
  const auto deliver = [this, id, event = std::move(event)](Process& process) {
    if (!running_.contains(id)) return;
    // The worker sees the answer first, since it may withdraw what would come next.
    process.driver().deliver(node_.local(world_.now()), owner_, event);
    if (!std::holds_alternative<roles::ItemScored>(event)) return;
    stop(id);
    score_next();
  };
  world_.in_process_after(node_, delay, deliver);
}

void NodeEngine::later(Duration delay, pb::Role owner, roles::Event event) {
  world_.in_process_after(node_, delay, [this, owner, event = std::move(event)](Process& process) {
    process.driver().deliver(node_.local(world_.now()), owner, event);
  });
}

}  // namespace muster::sim
