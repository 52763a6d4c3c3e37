#include "served/exchange.h"

#include <algorithm>
#include <utility>

#include "io/unix_time.h"
#include "served/chat/reply_notes.h"
#include "served/chat/reply_text.h"
#include "served/server_info.h"

namespace muster::served {
namespace {

constexpr size_t kMaxErrorBodyBytes = size_t{64} << 10, kMaxErrorTextBytes = 300;
constexpr size_t kMaxReportedNameBytes = 200, kMaxReasonBytes = 60;
constexpr uint32_t kTokensPerTimeout = 100;

class Transfer {
 public:
  Transfer(const ExchangeContext& context, const eval::Generation& generation)
      : context_(context), generation_(generation), reader_(context.dialect == Dialect::kOllama) {}

  Exchange run(const Json& body) {
    const Endpoint& endpoint = context_.endpoint;
    const bool is_chat = endpoint.is_chat();
    io::HttpRequest request =
        request_to(endpoint, context_.dialect == Dialect::kOllama
                                 ? ollama_url(endpoint, is_chat ? "chat" : "generate")
                                 : endpoint.url.of(is_chat ? "/chat/completions" : "/completions"));
    request.body = body.dump(-1, ' ', false, Json::error_handler_t::replace);
    request.head = &head_;
    request.sink = [this](std::string_view bytes) { return take(bytes); };
    request.stopped = [this] {
      if (context_.is_cancelled()) return true;
      is_late_ = is_late();
      return is_late_;
    };
    const Result<int> status = context_.session.send(request);
    Exchange done{.error = error_after(status),
                  .requested_wait = requested_wait(head_.value("retry-after-ms"),
                                                   head_.value("retry-after"), io::unix_ms_now())};
    if (done.error) {
      done.error->text = endpoint.shown(done.error->text, kMaxErrorTextBytes);
      done.error->has_retry_after = done.requested_wait.has_value();
      return done;
    }
    done.reply = reader_.reply();
    if (has_stop_) done.reply.ending = pb::ENDING_STOP_STRING;
    for (std::string* text : {&done.reply.reasoning, &done.reply.content})
      *text = endpoint.without_secrets(std::move(*text));
    done.reply.model = endpoint.shown(done.reply.model, kMaxReportedNameBytes);
    done.reply.reason = endpoint.shown(done.reply.reason, kMaxReasonBytes);
    done.reply.provider = endpoint.shown(done.reply.provider, kMaxProviderBytes);
    return done;
  }

 private:
  bool take(std::string_view bytes) {
    if (head_.status != 200) return error_body_.append(bytes).size() < kMaxErrorBodyBytes;
    const size_t before = reader_.text_bytes();
    if (!reader_.add(bytes)) return false;
    if (reader_.text_bytes() == before) return true;
    text_at_ = Clock::now();
    if (before == 0) first_text_at_ = text_at_;
    context_.on_text();
    has_stop_ = context_.ends_at_first_text || reaches_stop();
    return !has_stop_;
  }

  // The rest of a reply that has ended costs nothing, and has its token counts.
  bool reaches_stop() {
    const Reply& reply = reader_.reply();
    const size_t searched = std::exchange(searched_bytes_, reply.content.size());
    const auto has_arrived = [&](const std::string& stop) {
      const size_t from = searched - std::min(searched, stop.size());
      return reply.content.find(stop, from) != std::string::npos;
    };
    if (reply.ending != pb::ENDING_UNSPECIFIED ||
        std::ranges::none_of(generation_.until, has_arrived))
      return false;
    const AnswerPlace place = find_answer(reply, context_.marker);
    return (place.form != ThinkingForm::kUnknown || context_.answers_at_once()) &&
           find_stop(reply, place, generation_.until);
  }

  [[nodiscard]] std::chrono::seconds current_timeout() const {
    const bool may_think_silently =
        reader_.text_bytes() == 0 && context_.dialect == Dialect::kOpenAi;
    return may_think_silently ? context_.endpoint.thinking_timeout(generation_.max_tokens)
                              : context_.endpoint.timeout();
  }

  [[nodiscard]] bool is_late() const {
    const auto now = Clock::now();
    const auto timeout = current_timeout();
    if (reader_.text_bytes() == 0)
      return now > std::max(text_at_, context_.last_text_at()) + timeout;
    return now > text_at_ + timeout ||
           now > first_text_at_ + timeout * (1 + generation_.max_tokens / kTokensPerTimeout);
  }

  std::optional<ServerError> error_after(const Result<int>& status) {
    if (has_stop_) return std::nullopt;
    if (!status && head_.proxy_status != 0) {
      return ServerError{
          .status = head_.proxy_status, .text = status.error().message, .is_from_proxy = true};
    }
    if (head_.status / 100 == 3) {
      const std::string target = head_.value("location");
      return ServerError{head_.status, "it redirects to " + target.substr(0, target.find('?')) +
                                           ", and muster follows no redirect"};
    }
    if (head_.status >= 400) {
      const auto json = parse_json(error_body_, error_body_.size());
      return json ? read_server_error(head_.status, *json) : ServerError{head_.status, error_body_};
    }
    // muster has ended this reply, so it is no cut text even if it repeats itself.
    if (!status && status.error().code == Code::kInterrupted && reader_.reply().reason.empty()) {
      if (!is_late_) return ServerError{0, status.error().message};
      return ServerError{0, "the reply stalled or was too slow for timeout=" +
                                std::to_string(current_timeout().count())};
    }
    status ? reader_.finish() : reader_.break_off(status.error().message);
    return reader_.error();
  }

  const ExchangeContext& context_;
  const eval::Generation& generation_;
  ReplyReader reader_;
  io::HttpHead head_;
  std::string error_body_;
  Clock::time_point text_at_ = Clock::now(), first_text_at_;
  size_t searched_bytes_ = 0;
  bool has_stop_ = false, is_late_ = false;
};

}  // namespace

Exchange send_chat(const ExchangeContext& context, const Json& body,
                   const eval::Generation& generation) {
  return Transfer(context, generation).run(body);
}

}  // namespace muster::served
