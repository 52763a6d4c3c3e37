#include "sim/node_engine.h"

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "base/probe.h"
#include "sim/process.h"
#include "wire/item_requests.h"
#include "wire/model_needs.h"

namespace muster::sim {
namespace {

constexpr const char* kNobodyHas = "ORG/nobody-has";  // A model that is on no machine.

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
  if (node_.engine.objects_to_items && question % 2 == 0) {
    return fail(Code::kUnsupported, "the request is longer than the model's context");
  }
  auto responses = answers_of(node_.engine.model_class, questions, world_.rng.next());
  if (node_.engine.lie == kSwapsChoices) {
    swap_best_choices(responses);
  } else if (!node_.engine.lie.empty() && node_.engine.lie != kOtherWeights) {
    const uint64_t hash = mix(node_.engine.lie, question);
    const double lie = 1.0 + static_cast<double>(hash % (1u << 30)) / 1024.0;
    responses[0].set_loglikelihood(responses[0].loglikelihood() - lie);
  }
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
