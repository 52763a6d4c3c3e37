#include "engine/program/scheduler.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "engine/cores/progress_ticker.h"
#include "engine/generation/stop_rule.h"
#include "engine/scoring/scorer.h"

namespace muster::engine {
namespace {

// A batch grows to this many efficient batches to keep windows with common outputs together.
constexpr size_t kMaxBatchFactor = 8;
// Bounds the time between two answers if few of the tokens are new.
constexpr size_t kMaxBatchWindows = 4096;

using SortKey = std::pair<std::string_view, std::string_view>;

SortKey texts_of(const Request& request) {
  if (const auto* pair = std::get_if<LoglikelihoodRequest>(&request)) {
    return {pair->context, pair->continuation};
  }
  if (const auto* rolling = std::get_if<RollingRequest>(&request)) return {"", rolling->text};
  return {std::get<GenerateRequest>(request).context, ""};
}

SortKey sort_key(const Item& item) {
  const bool keeps_order =
      item.requests.empty() || std::holds_alternative<GenerateRequest>(item.requests.front());
  return keeps_order ? SortKey() : texts_of(item.requests.front());
}

// Tokenizing megabytes as one word takes longer than a lease may be silent.
Status encode_with_progress(const Request& request, const std::function<Status()>& encode,
                            const std::function<void()>& report) {
  constexpr size_t kMaxQuickBytes = 256U << 10;
  report();
  const auto [context, text] = texts_of(request);
  if (context.size() + text.size() <= kMaxQuickBytes) return encode();
  const ProgressTicker ticker(report);
  return encode();
}

Status check_input_length(int64_t tokens, const ModelLimits& limits) {
  if (tokens <= limits.max_input) return {};
  return fail(Code::kUnsupported, "the input has " + std::to_string(tokens) +
                                      " tokens, the model has " + std::to_string(limits.max_input) +
                                      " positions; lower max_length");
}

}  // namespace

Scheduler::Scheduler(EngineModel& model, Precision precision, int64_t max_texts)
    : model_(&model),
      precision_(std::move(precision)),
      encoder_(model.codec(), model.predictor().limits().max_positions,
               model.predictor().limits().vocabulary),
      generator_(model.predictor(), max_texts) {}

void Scheduler::add(std::vector<Item> items) {
  std::stable_sort(items.begin(), items.end(),
                   [](const Item& a, const Item& b) { return sort_key(a) < sort_key(b); });
  std::move(items.begin(), items.end(), std::back_inserter(waiting_));
}

void Scheduler::withdraw(int64_t item) {
  std::erase_if(waiting_, [&](const Item& one) { return one.id == item; });
  drop_work(item);
}

std::vector<Answer> Scheduler::step(const Progress& progress) {
  score_batch(progress);
  if (generator_.has_work()) {
    for (Generator::Finished& one : generator_.step(progress)) {
      record(one.id, std::move(one.outcome));
    }
  }
  return std::exchange(answers_, {});
}

void Scheduler::open(const Item& item, const Progress& progress) {
  OpenItem opened{.responses = std::vector<Response>(item.requests.size())};
  for (size_t index = 0; index < item.requests.size(); ++index) {
    const auto enqueue_one = [&](const auto& one) {
      return enqueue({item.id, index}, one, opened);
    };
    const Request& request = item.requests[index];
    const Status queued = encode_with_progress(
        request, [&] { return std::visit(enqueue_one, request); }, [&] { progress(item.id); });
    if (!queued) return close({item.id, fail(queued.error()), index});
  }
  if (opened.missing == 0) return close({item.id, std::move(opened.responses)});
  open_.emplace(item.id, std::move(opened));
}

Status Scheduler::enqueue(RequestId id, const LoglikelihoodRequest& request, OpenItem& item) {
  MUSTER_TRY(Window window, encoder_.loglikelihood(request.context, request.continuation));
  MUSTER_TRY_STATUS(check_input_length(std::ssize(window.tokens), model_->predictor().limits()));
  item.is_cut |= window.is_cut;
  if (id.request == 0) item.input_hash = window.hash();
  window.lists_tokens = request.lists_tokens;
  tasks_.push_back({id, std::move(window)});
  ++item.missing;
  return {};
}

Status Scheduler::enqueue(RequestId id, const RollingRequest& request, OpenItem& item) {
  MUSTER_TRY(std::vector<Window> windows, encoder_.rolling(request.text));
  for (const Window& window : windows)
    MUSTER_TRY_STATUS(check_input_length(std::ssize(window.tokens), model_->predictor().limits()));
  if (id.request == 0 && !windows.empty()) item.input_hash = windows.front().hash();
  for (Window& window : windows) tasks_.push_back({id, std::move(window)});
  item.missing += windows.size();
  return {};
}

Status Scheduler::enqueue(RequestId id, const GenerateRequest& request, OpenItem& item) {
  const ModelLimits spec = model_->predictor().limits();
  const auto is_known = [&](TokenId token) { return token >= 0 && token < spec.vocabulary; };
  if (!std::all_of(request.prefix.begin(), request.prefix.end(), is_known)) {
    return fail(Code::kDataLoss, "'prefix' must have only tokens of the model's vocabulary");
  }
  MUSTER_TRY(auto prompt, request.fits_context
                              ? encoder_.whole_prompt(request.context)
                              : encoder_.prompt(request.context, request.max_new_tokens));
  if (id.request == 0) item.input_hash = prompt.hash();
  const int64_t room = spec.max_positions - std::ssize(prompt.tokens);
  MUSTER_TRY_STATUS(check_input_length(
      std::ssize(prompt.tokens) + std::min<int64_t>(room, request.max_new_tokens) - 1, spec));
  MUSTER_TRY(auto stop_rule, StopRule::create(model_->codec(), request, room));
  generator_.add(
      id, Continuation(request, std::move(prompt.tokens), std::move(stop_rule), spec, precision_));
  item.is_cut |= prompt.is_cut;
  ++item.missing;
  return {};
}

// The decoder computes a cached token again if it is an output, so windows that share an output,
// such as the choices of one question, stay in one batch.
std::vector<Scheduler::Task> Scheduler::next_batch(const Progress& progress) {
  const auto efficient = static_cast<size_t>(model_->predictor().efficient_batch_tokens());
  std::vector<Task> batch;
  size_t new_tokens = 0;
  while (new_tokens < kMaxBatchFactor * efficient && batch.size() < kMaxBatchWindows) {
    for (; tasks_.empty() && !waiting_.empty(); waiting_.pop_front()) {
      open(waiting_.front(), progress);
    }
    if (tasks_.empty()) break;
    const Window& next = tasks_.front().window;
    const size_t shared =
        common_prefix(batch.empty() ? last_scored_ : batch.back().window.tokens, next.tokens);
    if (new_tokens >= efficient && shared <= next.first_output()) break;
    new_tokens += next.tokens.size() - shared;
    batch.push_back(std::move(tasks_.front()));
    tasks_.pop_front();
  }
  return batch;
}

void Scheduler::score_batch(const Progress& progress) {
  std::vector<Task> batch = next_batch(progress);
  if (batch.empty()) return;
  std::vector<Window> windows;
  windows.reserve(batch.size());
  for (Task& task : batch) windows.push_back(std::move(task.window));
  auto scores =
      score_windows(model_->predictor(), windows, [&] { progress(batch.front().id.item); });
  for (size_t i = 0; i < batch.size(); ++i) record(batch[i].id, std::move(scores[i]));
  last_scored_ = std::move(windows.back().tokens);
}

// The windows of a request arrive in order, so their sum does not depend on the batches.
void Scheduler::record(RequestId id, Result<Response> part) {
  const auto found = open_.find(id.item);
  if (found == open_.end()) return;  // Another of its requests has failed.
  if (!part) return close({id.item, fail(part.error()), id.request});
  OpenItem& item = found->second;
  Response& response = item.responses[id.request];
  if (const auto* score = std::get_if<Score>(&*part)) {
    response = combine(std::get<Score>(response), *score);
  } else {
    response = *std::move(part);
  }
  if (--item.missing == 0)
    close({id.item, std::move(item.responses), 0, item.is_cut, item.input_hash});
}

void Scheduler::close(Answer answer) {
  if (!answer.responses) drop_work(answer.item);
  open_.erase(answer.item);
  answers_.push_back(std::move(answer));
}

void Scheduler::drop_work(int64_t item) {
  open_.erase(item);
  std::erase_if(tasks_, [&](const Task& task) { return task.id.item == item; });
  generator_.withdraw(item);
}

}  // namespace muster::engine
