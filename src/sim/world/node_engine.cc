#include "sim/world/node_engine.h"

#include <algorithm>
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

}  // namespace

void NodeEngine::load(pb::Role owner, const roles::LoadModel& load) {
  Result<std::string> outcome = node_.engine.model_class.name;
  if (node_.engine.missing_model) outcome = fail(Code::kNotFound, "model not here");
  if (node_.engine.objects_to_model) outcome = fail(Code::kUnsupported, "model_type is not known");
  if (load.model.name().starts_with(kNobodyHas)) outcome = fail(Code::kNotFound, "model not here");
  model_ = load.model;
  later(node_.engine.loading, owner, roles::ModelLoaded{wire::load_key(load.model), outcome});
}

void NodeEngine::score(pb::Role owner, const roles::ScoreItems& score) {
  owner_ = owner;
  waiting_.insert(waiting_.end(), score.items.begin(), score.items.end());
  score_next();
}

void NodeEngine::score_next() {
  if (scoring_ != 0 || waiting_.empty()) return;
  const roles::ScoreItem item = std::move(waiting_.front());
  waiting_.pop_front();
  scoring_ = item.id;
  Duration takes = node_.engine.per_item;
  if (takes == Duration()) return;
  takes += std::max(Duration(0), ready_at_ - world_.now());
  if (const auto jitter = static_cast<uint64_t>(node_.engine.jitter.count()); jitter > 0) {
    takes += Duration(static_cast<int64_t>(world_.rng.below(jitter)));
  }
  for (Duration passed = seconds(1); passed < takes; passed += seconds(1)) {
    while_scoring(passed, roles::Scoring{item.id});
  }
  for (const roles::ScoreItem& other : waiting_) {  // A real engine has these in its batch.
    const auto& requests = other.requests.requests();
    if (requests.empty() || requests[0].generation().max_tokens() != kLongTextTokens) continue;
    for (Duration passed{}; passed < takes; passed += seconds(1)) {
      while_scoring(passed, roles::Scoring{other.id});
    }
  }
  while_scoring(takes, roles::ItemScored{item.id, outcome(item)});
}

void NodeEngine::stop_scoring(const roles::StopScoring& stop) {
  for (const uint64_t id : stop.ids) {
    std::erase_if(waiting_, [&](const roles::ScoreItem& item) { return item.id == id; });
    if (scoring_ == id) scoring_ = 0;
  }
  score_next();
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
  const bool crashes =
      node_.engine.crashes_on_some && node_.engine.lie.empty() && question % 32 == 1;
  if (node_.engine.failing || crashes) {
    begin_child();
    return fail(Code::kFailed, "the engine crashed");
  }
  if ((node_.engine.objects_to_items && question % 2 == 0) ||
      (node_.engine.refuses_some && question % 16 == 3)) {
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

void NodeEngine::while_scoring(Duration delay, roles::Event event) {
  const auto deliver = [this, id = scoring_, event = std::move(event)](Process& process) {
    if (id != scoring_) return;
    // The worker sees the answer first, since it may withdraw what would come next.
    process.driver().deliver(node_.local(world_.now()), owner_, event);
    if (!std::holds_alternative<roles::ItemScored>(event) || id != scoring_) return;
    scoring_ = 0;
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
