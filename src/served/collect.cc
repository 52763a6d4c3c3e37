#include "served/collect.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "base/cause.h"
#include "base/lower_case.h"
#include "eval/files/column_use.h"
#include "eval/thinking.h"
#include "io/unix_time.h"
#include "served/chat/chat_images.h"
#include "served/chat/reply_text.h"
#include "served/chat/token_limit.h"
#include "served/exchange.h"
#include "wire/model/text_cuts.h"

namespace muster::served {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kReportInterval{100}, kFirstBackoff{250}, kLongestBackoff{30'000};
// After so many, a trivial request shows whether the fault is the items' or the server's.
constexpr size_t kMaxFailuresInARow = 8;
constexpr int kConfirmingRounds = 3;

milliseconds backoff_after(uint32_t attempts) {
  return std::min(kLongestBackoff, kFirstBackoff * (1 << std::min(attempts, 10U)));
}

std::string with_status(const ServerError& error) {
  return error.status == 0 ? error.text : error.text + " (" + std::to_string(error.status) + ")";
}

bool is_refusal(const ServerError& error) {
  return error.place != ServerError::Place::kContent &&
         (remedy_for(error) == Remedy::kRefuse || may_be_invalid_request(error));
}

// Some servers report an invalid request as an internal error, which is otherwise an accident.
bool may_refuse_limit(const ServerError& error) {
  return is_refusal(error) ||
         (error.status == 500 && error.place == ServerError::Place::kTransfer &&
          lower(error.text).find("token") != std::string::npos);
}

std::string advice_on_key(const Endpoint& endpoint) {
  std::string variables = endpoint.key.empty() ? "" : endpoint.key_variable;
  for (const SecretHeader& header : endpoint.headers)
    variables.append(variables.empty() ? "" : " and ").append(header.variable);
  if (!variables.empty()) return "check the key in " + variables;
  return endpoint.key_variable.empty() ? "name the variable that has its key with api_key_env="
                                       : "put the server's key into " + endpoint.key_variable;
}

Error error_with_advice(const Endpoint& endpoint, const ServerError& error) {
  const std::string what = endpoint.url.authority() + ": " + with_status(error);
  if (error.is_from_proxy && error.status == 403) return {Code::kPermission, error.text};
  const Remedy remedy = error.status == 403 ? Remedy::kFixKey : remedy_for(error);
  if (remedy == Remedy::kFixKey) return {Code::kPermission, what + "; " + advice_on_key(endpoint)};
  if (error.status == 407)
    return {Code::kUnsupported,
            what + "; a proxy wants a password, so check --proxy or http_proxy"};
  if (remedy == Remedy::kFixAddress)
    return {Code::kNotFound, what + "; check base_url and the model's name"};
  if (remedy == Remedy::kAddCredit) return {Code::kTryLater, what + "; the credit is exhausted"};
  if (remedy == Remedy::kRefuse || may_be_invalid_request(error)) return {Code::kUnsupported, what};
  return {remedy == Remedy::kWait ? Code::kTryLater : Code::kUnavailable, what};
}

// For an error that no other request would escape. One that a reply reports before any text, and
// without a status, has exited with 78 in every release, whatever its kind.
Error stop_error(const Endpoint& endpoint, const ServerError& error) {
  Error stopped = error_with_advice(endpoint, error);
  if (error.place == ServerError::Place::kBeforeText && error.status == 0 &&
      remedy_for(error) != Remedy::kAddCredit)
    stopped.code = Code::kUnsupported;
  return stopped;
}

// Each thread asks one request at a time, and holds one of `window_` slots while it does. A request
// that the server has told to wait keeps its slot, so a long wait pauses them all.
class Collector {
 public:
  Collector(const Endpoint& endpoint, Dialect dialect, const ChatList& chats,
            const std::string& think_end_token, Journal& journal)
      : endpoint_(endpoint),
        chats_(chats),
        journal_(journal),
        context_{.endpoint = endpoint,
                 .dialect = dialect,
                 .marker = thinking_marker(think_end_token),
                 .session = session_,
                 .is_cancelled = [this] { return is_cancelled_.load(); },
                 .on_text = [this] { on_text(); },
                 .last_text_at = [this] { return last_text_at_.load(); },
                 .answers_at_once = [this] { return answers_at_once_.load(); }},
        may_open_thinking_(!think_end_token.empty()),
        window_(endpoint.concurrency) {
    // No template opens the thinking of a plain prompt, and a base model may never end its text.
    answers_at_once_ = !endpoint.is_chat() && !may_open_thinking_;
    for (size_t i = 0; i < chats.digests.size(); ++i) {
      if (journal.replies().contains(chats.digests[i])) {
        ++progress_.answered;
      } else if (uses_[chats.digests[i]]++ == 0) {
        pending_.push_back(i);
      }
    }
    for (const auto& [request, recorded] : journal.replies()) learn_from(recorded.reply);
  }

  Collected run(const CollectObserver& observer) {
    std::unique_lock lock(mutex_);
    std::vector<std::thread> threads;
    for (; threads_ < std::min<size_t>(endpoint_.concurrency, pending_.size()); ++threads_)
      threads.emplace_back([this] { work(); });
    for (bool is_done = false; !is_done;) {
      is_done = ended_.wait_for(lock, kReportInterval, [this] { return threads_ == 0; });
      if (!is_done && observer.is_interrupted()) {
        is_cancelled_ = true;
        stop({Code::kInterrupted, "interrupted"});
      }
      const std::vector<std::string> notes = std::exchange(notes_, {});
      const CollectProgress progress = progress_;
      lock.unlock();
      std::ranges::for_each(notes, observer.on_note);
      observer.on_progress(progress);
      lock.lock();
    }
    lock.unlock();
    for (std::thread& thread : threads) thread.join();
    collected_.slots = endpoint_.concurrency;
    return std::move(collected_);
  }

 private:
  using Lock = std::unique_lock<std::mutex>;
  enum class Purpose : uint8_t { kAnswer, kServerCheck, kLimitCheck, kLimitSearch };

  void work() {
    Lock lock(mutex_);
    while (take_slot(lock) && next_ < pending_.size()) {
      answer(pending_[next_++], lock);
      --active_;
      changed_.notify_one();
    }
    --active_;
    --threads_;
    changed_.notify_all();
    ended_.notify_all();
  }

  // False: the collection has stopped. The caller has the slot in either case.
  bool take_slot(Lock& lock) {
    changed_.wait(lock, [this] {
      return collected_.stop ||
             active_ <
                 (has_text_ && checks_ == 0 && !is_deciding() ? static_cast<size_t>(window_) : 1);
    });
    ++active_;
    return !collected_.stop;
  }

  void answer(size_t index, Lock& lock) {
    lock.unlock();
    const eval::Request request = chats_.read(index);
    lock.lock();
    DroppedSettings dropped;
    Exchange done = ask(request, dropped, lock);
    if (done.error && !collected_.stop &&
        (!has_text_ || ++failures_in_a_row_ >= kMaxFailuresInARow ||
         (is_mostly_failing() && collected_.failures.size() == kMaxFailuresInARow))) {
      const size_t known = dropped_.size();
      ++checks_;
      check_server(request, lock);
      if (!collected_.stop && dropped_.size() > known) done = ask(request, dropped, lock);
      if (!collected_.stop && done.error && !request.images.empty()) check_images(request, lock);
      if (!collected_.stop && done.error && may_refuse_limit(*done.error))
        check_token_limit(request, *done.error, lock);
      --checks_;
      changed_.notify_all();
    }
    if (!done.error && is_deciding() &&
        find_answer(done.reply, context_.marker).form == ThinkingForm::kUnknown)
      look_for_open_thinking(request, lock);
    if (!done.error) watch_cuts(done.reply, request.generation);
    if (!done.error) return record(chats_.digests[index], std::move(done.reply), dropped);
    if (!collected_.stop) collected_.failures[chats_.digests[index]] = with_status(*done.error);
  }

  [[nodiscard]] bool is_deciding() const {
    return chats_.thinking_limit && journal_.replies().empty();
  }

  // If the template opens the thinking, a reply that was cut has no marker at all. Only a longer
  // one shows it. A server may refuse the highest limit.
  void look_for_open_thinking(eval::Request request, Lock& lock) {
    const uint32_t own = request.generation.max_tokens;
    notes_.push_back("the first reply reached the token limit, so it is asked again with up to " +
                     std::to_string(*chats_.thinking_limit) +
                     " tokens to see whether the model thinks");
    for (uint32_t limit = *chats_.thinking_limit; limit > own && !collected_.stop; limit /= 2) {
      request.generation.max_tokens = limit;
      DroppedSettings dropped;
      Exchange done = ask(request, dropped, lock, Purpose::kServerCheck);
      if (!done.error)
        return record(eval::request_digest({request}), std::move(done.reply), dropped);
      if (!may_refuse_limit(*done.error)) return;
    }
  }

  [[nodiscard]] bool is_mostly_failing() const {
    return collected_.failures.size() >= std::max(kMaxFailuresInARow, progress_.answered);
  }

  [[nodiscard]] eval::Request trivial_request(eval::Request request, uint32_t max_tokens) const {
    request.context = endpoint_.is_chat() ? R"([{"role":"user","content":"Hi"}])" : "Hi";
    request.generation.max_tokens = max_tokens;
    request.images.clear();
    return request;
  }

  // Stops the collection if the token limit is why `failed` got `error`, from a server that has
  // just answered a trivial request. Either the server refuses the limit even for a trivial prompt,
  // or it takes this prompt with a lower limit and has answered no items, or fewer than have
  // failed.
  void check_token_limit(const eval::Request& failed, const ServerError& error, Lock& lock) {
    const uint32_t limit = failed.generation.max_tokens;
    eval::Request probe = trivial_request(failed, limit);
    const auto ask_with = [&](uint32_t max_tokens, Purpose purpose) {
      probe.generation.max_tokens = max_tokens;
      DroppedSettings dropped;
      return collected_.stop ? Exchange{.error = error} : ask(probe, dropped, lock, purpose);
    };
    std::optional<ServerError> refusal;
    if (limit > highest_taken_limit_) refusal = ask_with(limit, Purpose::kLimitCheck).error;
    const bool is_for_any_prompt = refusal.has_value();
    if (!refusal) {
      if ((progress_.answered > 0 && !is_mostly_failing()) || limit <= kProbeTokens ||
          !is_refusal(error))
        return;
      probe = failed;
      if (ask_with(kProbeTokens, Purpose::kLimitSearch).error) return;
      refusal = error;
    }
    if (!may_refuse_limit(*refusal)) return;
    const auto stated = find_stated_limit(
        refusal->text, limit, !is_for_any_prompt,
        [&](uint32_t max_tokens) { return !ask_with(max_tokens, Purpose::kLimitSearch).error; });
    // One long prompt may fail alone.
    const bool is_common = is_for_any_prompt || is_mostly_failing();
    if (!stated && !is_common) return;
    // A 500 must recur for the limit, and not for a lower one, before it counts as a refusal.
    for (int round = 0; !is_refusal(*refusal) && round < kConfirmingRounds; ++round) {
      if (ask_with(stated.value_or(kProbeTokens), Purpose::kLimitSearch).error ||
          !ask_with(limit, Purpose::kLimitSearch).error)
        return;
    }
    if (collected_.stop) return;
    collected_.stated_limit = stated;
    stop({Code::kUnsupported,
          endpoint_.url.authority() + " refuses a limit of " + std::to_string(limit) +
              " tokens: " + with_status(*refusal),
          Cause::kTokenLimit});
  }

  // Stops the collection if a server that has just answered a trivial request refuses any image.
  // llama-server reports that as an internal error.
  void check_images(const eval::Request& failed, Lock& lock) {
    eval::Request request = trivial_request(failed, kProbeTokens);
    set_trivial_image_chat(request);
    DroppedSettings dropped;
    const Exchange done = ask(request, dropped, lock, Purpose::kServerCheck);
    if (!done.error ||
        (!is_refusal(*done.error) && lower(done.error->text).find("image") == std::string::npos))
      return;
    stop({Code::kUnsupported, endpoint_.model + " cannot read images: " + with_status(*done.error) +
                                  "; name another model" + eval::files::kWithoutImages});
  }

  // Stops the collection if a trivial request fails too. It may find further refused settings.
  void check_server(const eval::Request& failed, Lock& lock) {
    failures_in_a_row_ = 0;
    const eval::Request request = trivial_request(failed, kProbeTokens);
    DroppedSettings dropped;
    Exchange done = ask(request, dropped, lock, Purpose::kServerCheck);
    // Ordinary values show whether the server refuses a setting, or only the user's value of it.
    eval::Request ordinary = request;
    ordinary.generation = with_ordinary_values(request.generation);
    if (done.error && !collected_.stop && may_be_invalid_request(*done.error) &&
        chat_body(endpoint_, context_.dialect, ordinary, {}) !=
            chat_body(endpoint_, context_.dialect, request, {})) {
      const size_t known = dropped_.size();
      ask(ordinary, dropped, lock, Purpose::kServerCheck);
      if (dropped_.size() > known) done = ask(request, dropped, lock, Purpose::kServerCheck);
    }
    if (done.error) stop(stop_error(endpoint_, *done.error));
  }

  // It waits, retries and drops unsupported settings. `dropped` is that of the last attempt. If the
  // request fails even so, the settings that it has dropped were not at fault, and return.
  Exchange ask(const eval::Request& request, DroppedSettings& dropped, Lock& lock,
               Purpose purpose = Purpose::kAnswer) {
    DroppedSettings blamed;
    Exchange done = ask_until_final(request, dropped, blamed, lock, purpose);
    for (const std::string& field : blamed) {
      if (done.error) dropped_.erase(field);
    }
    return done;
  }

  Exchange ask_until_final(const eval::Request& request, DroppedSettings& dropped,
                           DroppedSettings& blamed, Lock& lock, Purpose purpose) {
    ExchangeContext context = context_;
    context.ends_at_first_text =
        purpose == Purpose::kLimitCheck || purpose == Purpose::kLimitSearch;
    const bool may_retry = purpose == Purpose::kAnswer || purpose == Purpose::kLimitCheck;
    uint32_t retries = 0, waits = 0;
    while (true) {
      dropped_.insert(blamed.begin(), blamed.end());
      dropped = dropped_;
      lock.unlock();
      Json body = chat_body(endpoint_, context_.dialect, request, dropped);
      if (const Status added = add_images(request, context_.dialect, body); !added) {
        lock.lock();
        // kDataLoss would discard the replies so far, and those are sound.
        stop({Code::kUnsupported, added.error().message});
        return {.error = ServerError{.text = added.error().message}};
      }
      Exchange done = send_chat(context, body, request.generation);
      lock.lock();
      if (!done.error) accept(body, request.generation);
      if (!done.error || collected_.stop) return done;
      const std::string field = unsupported_field(*done.error, body, request.generation);
      if (!field.empty() && !accepted_.contains(field)) {
        blamed.insert(field);
        continue;
      }
      const Remedy remedy = remedy_for(*done.error);
      if (remedy == Remedy::kWait) {
        if (!slow_down(done, backoff_after(waits++), lock)) return done;
      } else if (remedy == Remedy::kRetry && may_retry && retries < endpoint_.retries) {
        if (!pause(std::min(kLongestBackoff, done.requested_wait.value_or(backoff_after(retries))),
                   lock))
          return done;
        ++retries;
      } else {
        if (remedy != Remedy::kRetry && remedy != Remedy::kRefuse)
          stop(stop_error(endpoint_, *done.error));
        return done;
      }
    }
  }

  // The window shrinks by one for each refusal, and so in proportion to the excess. It grows by one
  // for each window of replies.
  bool slow_down(const Exchange& done, milliseconds backoff, Lock& lock) {
    const milliseconds wait = std::max(done.requested_wait.value_or(backoff), milliseconds(10));
    if (Clock::now() + wait > last_text_at_.load() + endpoint_.timeout()) {
      stop(stop_error(endpoint_, *done.error));
      return false;
    }
    if (!std::exchange(has_slowed_down_, true))
      notes_.push_back("slowing down, because " + endpoint_.url.authority() +
                       " reports: " + with_status(*done.error));
    window_ = std::max(1.0, window_ - 1);
    if (!pause(wait, lock)) return false;
    --active_;
    return take_slot(lock);
  }

  bool pause(milliseconds time, Lock& lock) {
    return !stopped_.wait_for(lock, time, [this] { return collected_.stop.has_value(); });
  }

  void accept(const Json& body, const eval::Generation& generation) {
    highest_taken_limit_ = std::max(highest_taken_limit_, generation.max_tokens);
    for (const auto& entry : body.items()) accepted_.insert(entry.key());
    failures_in_a_row_ = 0;
    last_text_at_ = Clock::now();
    window_ = std::min<double>(endpoint_.concurrency, window_ + 1 / window_);
    if (!has_text_.exchange(true)) on_first_text();
    changed_.notify_one();
  }

  void on_first_text() {
    collected_.setup_seconds = lap_seconds();
    changed_.notify_all();
  }

  double lap_seconds() {
    const Clock::time_point before = std::exchange(lap_began_, Clock::now());
    return std::chrono::duration<double>(lap_began_ - before).count();
  }

  void on_text() {
    last_text_at_ = Clock::now();
    if (has_text_.exchange(true)) return;
    const std::scoped_lock lock(mutex_);
    on_first_text();
  }

  void record(const Digest& request, Reply reply, const DroppedSettings& dropped) {
    if (!reply.model.empty() && !model_.empty() && reply.model != model_) {
      return stop({Code::kFailed, "the model behind " + endpoint_.url.authority() +
                                      " has changed from '" + model_ + "' to '" + reply.model +
                                      "'; to start again, give it a new revision=NAME"});
    }
    learn_from(reply);
    const Status kept = journal_.add(request, {std::move(reply), dropped, io::unix_ms_now()});
    if (!kept) stop(kept.error());
    if (journal_.replies().size() == 1) changed_.notify_all();  // See is_deciding().
    collected_.seconds[request] = lap_seconds();
    progress_.answered += uses_[request];
    received_ += uses_[request];
    progress_.answers_per_second = static_cast<double>(received_) /
                                   std::chrono::duration<double>(Clock::now() - began_).count();
  }

  // Generating short texts again costs little.
  void watch_cuts(const Reply& reply, const eval::Generation& asked) {
    if (asked.max_tokens > wire::kSegmentTokens &&
        cuts_.see(to_response(reply, asked, context_.marker, /*template_thinks=*/false)))
      notes_.push_back(cuts_.notice());
  }

  void learn_from(const Reply& reply) {
    if (!reply.model.empty()) model_ = reply.model;
    const ThinkingForm form = find_answer(reply, context_.marker).form;
    may_open_thinking_ |= form == ThinkingForm::kOpenedByTemplate;
    answers_at_once_ = !may_open_thinking_ && (answers_at_once_ || form == ThinkingForm::kNone);
    if (!chats_.thinking_limit || collected_.stop || !shows_thinking(reply, context_.marker))
      return;
    collected_.needs_thinking_limit = true;
    stop({Code::kUnsupported, "the model thinks"});
  }

  // Requests in flight are paid for, so they finish unless they are cancelled.
  void stop(Error error) {
    if (!collected_.stop || error.code == Code::kInterrupted) collected_.stop = std::move(error);
    changed_.notify_all();
    stopped_.notify_all();
  }

  const Endpoint& endpoint_;
  const ChatList& chats_;
  Journal& journal_;
  io::HttpSession session_;
  const ExchangeContext context_;
  std::atomic<bool> is_cancelled_ = false, has_text_ = false, answers_at_once_ = false;
  std::atomic<Clock::time_point> last_text_at_ = Clock::now();

  std::mutex mutex_;  // It guards the journal and the members below.
  std::condition_variable changed_, stopped_, ended_;
  bool may_open_thinking_;
  double window_;
  std::vector<size_t> pending_;
  std::map<Digest, size_t> uses_;
  const Clock::time_point began_ = Clock::now();
  Clock::time_point lap_began_ = began_;
  size_t received_ = 0, next_ = 0, active_ = 0, threads_ = 0, failures_in_a_row_ = 0;
  size_t checks_ = 0;  // While the server is being checked, no further request begins.
  uint32_t highest_taken_limit_ = kProbeTokens;
  bool has_slowed_down_ = false;
  DroppedSettings dropped_, accepted_;
  std::string model_;
  std::vector<std::string> notes_;
  CollectProgress progress_;
  wire::CutWatch cuts_;
  Collected collected_;
};

}  // namespace

Collected collect_replies(const Endpoint& endpoint, Dialect dialect, const ChatList& chats,
                          const std::string& think_end_token, Journal& journal,
                          const CollectObserver& observer) {
  return Collector(endpoint, dialect, chats, think_end_token, journal).run(observer);
}

void show_progress(const CollectProgress& progress, size_t reused, pb::JobRow& row) {
  const auto answered = static_cast<int64_t>(progress.answered + reused);
  row.set_settled_items(answered);
  pb::Activity& activity = *row.mutable_activity();
  activity.set_phase(pb::Activity::COMPUTING);
  activity.set_answered(answered);
  activity.set_items_done(static_cast<double>(answered));
  activity.set_items_per_second(progress.answers_per_second);
  if (progress.answers_per_second > 0) {
    activity.set_seconds_left(static_cast<double>(row.total_items() - answered) /
                              progress.answers_per_second);
  }
}

std::string thinking_marker(const std::string& think_end_token) {
  return think_end_token.empty() ? kDefaultThinkEnd : eval::think_end_text_of(think_end_token);
}

bool template_thinks(const Journal& journal, const std::string& think_end_token) {
  std::set<ThinkingForm> forms;
  for (const auto& [request, recorded] : journal.replies())
    forms.insert(find_answer(recorded.reply, thinking_marker(think_end_token)).form);
  forms.erase(ThinkingForm::kUnknown);
  return forms.contains(ThinkingForm::kOpenedByTemplate) ||
         (forms.empty() && !think_end_token.empty());
}

}  // namespace muster::served
