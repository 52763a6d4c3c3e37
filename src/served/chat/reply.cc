#include "served/chat/reply.h"

#include <algorithm>
#include <utility>

#include "eval/text.h"
#include "eval/values/json_value.h"
#include "eval/values/tool_calls.h"
#include "served/chat/finish_reason.h"

namespace muster::served {
namespace {

constexpr std::string_view kReplyBlanks = " \t\r\n";
constexpr size_t kQuotedReplyBytes = 1000;
// Ollama breaks a stream off after 31 tokens that are equal apart from white space, and its newer
// versions after 100. Its parsers of thinking may hold some of them back.
constexpr size_t kMinRepeatedPieces = 24;

std::string_view text_in(const Json& object, std::string_view key) {
  const auto* text = get_or_null(object, key).get_ptr<const std::string*>();
  return text == nullptr ? std::string_view() : *text;
}

void read_token_count(const Json& object, const char* key, std::optional<int64_t>& count) {
  const Json& value = get_or_null(object, key);
  if (value.is_number_integer() && value >= 0 && value <= INT32_MAX) count = value.get<int64_t>();
}

}  // namespace

bool ReplyReader::add(std::string_view bytes) {
  if (error_) return false;
  first_bytes_.append(bytes.substr(0, kQuotedReplyBytes - first_bytes_.size()));
  if (const size_t first = bytes.find_first_not_of(kReplyBlanks);
      !is_one_object_ && first != std::string_view::npos)
    is_one_object_ = !is_ollama_ && (bytes[first] == '{' || bytes[first] == '[');
  while (!bytes.empty() && !error_) {
    const size_t end = is_one_object_.value_or(false) ? std::string_view::npos : bytes.find('\n');
    const std::string_view piece = bytes.substr(0, end == std::string_view::npos ? end : end + 1);
    bytes.remove_prefix(piece.size());
    bytes_without_text_ += piece.size();
    if (bytes_without_text_ > kMaxBytesWithoutText) {
      set_error("the reply has over 8 MiB without any text", ServerError::Place::kContent);
      break;
    }
    pending_.append(piece);
    if (end != std::string_view::npos) read_line(std::exchange(pending_, {}));
  }
  return !error_;
}

void ReplyReader::finish() {
  if (!error_) is_one_object_.value_or(false) ? read_event(pending_) : read_line(pending_);
  pending_.clear();
  if (!has_choice_) set_error("the reply is no chat completion: " + first_bytes_);
  if (reply_.reason.empty() && (has_end_marker_ || is_one_object_.value_or(false)))
    read_ending(kNoReason);
  break_off("the reply ended before it was complete");
}

// Only the token counts follow the reason, so a reply that has one is complete.
void ReplyReader::break_off(std::string why) {
  if (reply_.reason.empty()) set_error(std::move(why));
  conclude();
}

void ReplyReader::conclude() {
  append_calls();
  if (error_) {
    if (equal_pieces_ < kMinRepeatedPieces || remedy_for(*error_) != Remedy::kRetry) return;
    error_.reset();
    return read_ending(kRepetitionReason);
  }
  if (reply_.content.find_first_not_of(kReplyBlanks) != std::string::npos) return;
  if (finish_of(reply_.reason) == Finish::kUnknown)
    set_error("the reply is empty, and ended for an unknown reason (" + reply_.reason + ")");
  if (text_bytes() == 0 && reply_.prompt_tokens == 0)
    set_error("the reply is empty, and the server has read no prompt");
}

void ReplyReader::read_line(std::string_view line) {
  line = line.substr(0, line.find_last_not_of(kReplyBlanks) + 1);
  if (line.empty() || has_end_marker_) return;
  if (is_ollama_) return read_event(line);
  const size_t colon = line.find(':');
  if (colon == std::string_view::npos) return;
  const std::string_view field = line.substr(0, colon);
  std::string_view value = line.substr(colon + 1);
  value.remove_prefix(std::min(value.size(), value.find_first_not_of(' ')));
  if (field == "error") return set_error(std::string(value));
  if (field != "data" || value.empty()) return;
  has_end_marker_ = value == "[DONE]";
  if (!has_end_marker_) read_event(value);
}

void ReplyReader::read_event(std::string_view text) {
  const auto event = parse_json(text, text.size());
  if (!event)
    return set_error("the reply is not JSON: " + std::string(text.substr(0, kQuotedReplyBytes)));
  const Json& choices = get_or_null(*event, "choices");
  const Json& choice = choices.is_array() && !choices.empty() ? choices.front() : *event;
  for (const Json* part : {&*event, &choice}) {
    if (get_or_null(*part, "error").empty() && text_in(*part, "object") != "error") continue;
    error_ = read_server_error(0, *part);
    error_->place =
        text_bytes() == 0 ? ServerError::Place::kBeforeText : ServerError::Place::kAfterText;
    return;
  }
  if (const std::string_view model = text_in(*event, "model"); !model.empty()) reply_.model = model;
  if (const std::string_view name = text_in(*event, "provider"); !name.empty())
    reply_.provider = name;
  const size_t reasoning_before = reply_.reasoning.size(), content_before = reply_.content.size();
  const size_t calls_before = call_bytes_;
  const Json& delta = get_or_null(choice, "delta");
  const Json& message = delta.is_object() ? delta : get_or_null(choice, "message");
  const Json& plain = get_or_null(choice, is_ollama_ ? "response" : "text");
  read_message(message);
  if (message.is_null() && plain.is_string()) read_message(Json{{"content", plain}});
  if (call_bytes_ > calls_before) {
    bytes_without_text_ = equal_pieces_ = 0;
  } else if (text_bytes() > reasoning_before + content_before + calls_before) {
    bytes_without_text_ = 0;
    count_repeats(reasoning_before, content_before);
  }
  if (text_bytes() > kMaxReplyTextBytes)
    return set_error("the generated text exceeds 879 KiB", ServerError::Place::kContent);
  read_ending(text_in(choice, is_ollama_ ? "done_reason" : "finish_reason"));
  if (is_ollama_ && get_or_null(*event, "done") == true) has_end_marker_ = true;
  read_usage(*event);
}

void ReplyReader::read_message(const Json& message) {
  if (!message.is_object()) return;
  has_choice_ = true;
  // vLLM may send the same text under two names.
  for (const char* key : {"reasoning_content", "reasoning", "thinking"}) {
    const std::string_view text = text_in(message, key);
    reply_.reasoning.append(text);
    if (!text.empty()) break;
  }
  reply_.content.append(text_in(message, "content")).append(text_in(message, "refusal"));
  for (const Json& call : get_or_null(message, "tool_calls")) read_call(call);
  if (const Json& call = get_or_null(message, "function_call"); call.is_object()) read_call(call);
  const Json& parts = get_or_null(message, "content");
  if (!parts.is_array()) return;
  for (const Json& part : parts) {
    reply_.content.append(text_in(part, "text"));
    const Json& thoughts = get_or_null(part, "thinking");
    reply_.reasoning.append(text_in(part, "thinking"));
    if (!thoughts.is_array()) continue;
    for (const Json& thought : thoughts) reply_.reasoning.append(text_in(thought, "text"));
  }
}

// A stream has a call in pieces with the same index. Some servers give no index, or the same to
// all, so a further name or another id also begins a call.
void ReplyReader::read_call(const Json& call) {
  constexpr size_t kBytesPerCall = 1024;  // It bounds their number.
  const Json& function = get_or_null(call, "function").is_object() ? call["function"] : call;
  const Json &index = get_or_null(call, "index"), &given = get_or_null(function, "arguments");
  const std::string_view name = text_in(function, "name"), id = text_in(call, "id");
  const std::string arguments = given.is_structured() ? eval::values::written_value(given)
                                                      : std::string(text_in(function, "arguments"));
  const auto same = std::find_if(calls_.rbegin(), calls_.rend(),
                                 [&](const Call& one) { return one.index == index; });
  if (same == calls_.rend() && name.empty() && arguments.empty()) return;
  const bool is_new =
      same == calls_.rend() ||
      (!name.empty() && !same->name.empty() &&
       ((!id.empty() && same->id != id) ||
        (id.empty() && (index.is_null() || same->name != name)) ||
        (!arguments.empty() && !eval::values::read_in_order(same->arguments).is_null())));
  Call& own = is_new ? calls_.emplace_back(Call{index, id}) : *same;
  if (own.name.empty()) own.name = name;
  own.arguments += arguments;
  call_bytes_ += (is_new ? kBytesPerCall : 0) + name.size() + arguments.size();
}

void ReplyReader::append_calls() {
  Json calls;
  for (const Call& call : std::exchange(calls_, {})) {
    Json arguments = eval::values::read_in_order(eval::strip(call.arguments));
    if (arguments.is_null())
      arguments = call.arguments.empty() ? Json::object() : Json(call.arguments);
    calls.push_back({{"name", call.name}, {"arguments", std::move(arguments)}});
  }
  call_bytes_ = 0;
  if (calls.is_null()) return;
  reply_.content.append(reply_.content.empty() ? "" : "\n")
      .append(eval::values::written_calls(calls));
  if (text_bytes() > kMaxReplyTextBytes)
    set_error("the generated text exceeds 879 KiB", ServerError::Place::kContent);
}

void ReplyReader::count_repeats(size_t reasoning_before, size_t content_before) {
  std::string piece = eval::strip(reply_.reasoning.substr(reasoning_before) +
                                  reply_.content.substr(content_before));
  equal_pieces_ = piece == last_piece_ ? equal_pieces_ + 1 : 1;
  last_piece_ = std::move(piece);
}

void ReplyReader::read_ending(std::string_view reason) {
  constexpr std::string_view kQuotedNull = "null";  // Some servers send it with every piece.
  if (reason.empty() || reason == kQuotedNull) return;
  const Finish finish = finish_of(reason);
  reply_.reason = reason;
  if (finish == Finish::kBlocked) {
    return set_error("the server's content filter ended the reply (" + reply_.reason + ")",
                     ServerError::Place::kContent);
  }
  if (finish == Finish::kRetry)
    return set_error("the server ended the reply with the reason " + reply_.reason);
  const bool is_cut = finish != Finish::kAnswer && finish != Finish::kUnknown;
  reply_.ending = is_cut ? pb::ENDING_LIMIT : pb::ENDING_END_TOKEN;
}

void ReplyReader::read_usage(const Json& event) {
  const Json& usage = is_ollama_ ? event : get_or_null(event, "usage");
  read_token_count(usage, is_ollama_ ? "prompt_eval_count" : "prompt_tokens", reply_.prompt_tokens);
  read_token_count(usage, is_ollama_ ? "eval_count" : "completion_tokens", reply_.generated_tokens);
  std::optional<int64_t> hidden, total;
  read_token_count(get_or_null(usage, "completion_tokens_details"), "reasoning_tokens", hidden);
  if (hidden > 0) reply_.has_hidden_reasoning = true;
  // Gemini counts the thinking only in the total.
  read_token_count(usage, "total_tokens", total);
  const int64_t prompt = reply_.prompt_tokens.value_or(0);
  if (prompt == 0 || total.value_or(0) - prompt <= reply_.generated_tokens.value_or(0)) return;
  if (get_or_null(usage, "completion_tokens").is_number()) reply_.has_hidden_reasoning = true;
  reply_.generated_tokens = *total - prompt;
}

void ReplyReader::set_error(std::string text, ServerError::Place place) {
  if (!error_) error_ = ServerError{.text = std::move(text), .place = place};
}

}  // namespace muster::served
