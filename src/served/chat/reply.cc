#include "served/chat/reply.h"

#include <algorithm>
#include <utility>

namespace muster::served {
namespace {

constexpr std::string_view kReplyBlanks = " \t\r\n";
constexpr size_t kQuotedReplyBytes = 1000;
// Asking again would give the same result.
constexpr int kRefusedStatus = 400;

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
      set_error(kRefusedStatus, "the reply has over 8 MiB without any text");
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
  if (!has_choice_) set_error(0, "the reply is no chat completion: " + first_bytes_);
  if (reply_.ending != pb::ENDING_UNSPECIFIED) return;
  if (!has_end_marker_ && !is_one_object_.value_or(false))
    set_error(0, "the reply ended before it was complete");
  reply_.ending = pb::ENDING_END_TOKEN;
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
  if (field == "error") return set_error(0, std::string(value));
  if (field != "data" || value.empty()) return;
  has_end_marker_ = value == "[DONE]";
  if (!has_end_marker_) read_event(value);
}

void ReplyReader::read_event(std::string_view text) {
  const auto event = parse_json(text, text.size());
  if (!event)
    return set_error(0, "the reply is not JSON: " + std::string(text.substr(0, kQuotedReplyBytes)));
  const Json& choices = get_or_null(*event, "choices");
  const Json& choice = choices.is_array() && !choices.empty() ? choices.front() : *event;
  for (const Json* part : {&*event, &choice}) {
    if (get_or_null(*part, "error").empty() && text_in(*part, "object") != "error") continue;
    error_ = read_server_error(0, *part);
    if (error_->status == 0 && text_bytes() == 0) error_->status = kRefusedStatus;
    return;
  }
  if (const std::string_view model = text_in(*event, "model"); !model.empty()) reply_.model = model;
  const size_t before = text_bytes();
  const Json& delta = get_or_null(choice, "delta");
  read_message(delta.is_object() ? delta : get_or_null(choice, "message"));
  if (text_bytes() > before) bytes_without_text_ = 0;
  if (text_bytes() > kMaxReplyTextBytes)
    return set_error(kRefusedStatus, "the generated text exceeds 879 KiB");
  read_ending(get_or_null(choice, is_ollama_ ? "done_reason" : "finish_reason"));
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

void ReplyReader::read_ending(const Json& code) {
  if (!code.is_string() || code == "") return;
  if (code == "content_filter")
    return set_error(kRefusedStatus, "the server's content filter ended the reply");
  if (code == "error" || code == "abort" || code == "insufficient_system_resource")
    return set_error(0, "the server ended the reply with the reason " + code.dump());
  const bool is_cut = code == "length" || code == "model_length" || code == "max_tokens";
  reply_.ending = is_cut ? pb::ENDING_LIMIT : pb::ENDING_END_TOKEN;
}

void ReplyReader::read_usage(const Json& event) {
  const Json& usage = is_ollama_ ? event : get_or_null(event, "usage");
  read_token_count(usage, is_ollama_ ? "prompt_eval_count" : "prompt_tokens", reply_.prompt_tokens);
  read_token_count(usage, is_ollama_ ? "eval_count" : "completion_tokens", reply_.generated_tokens);
  std::optional<int64_t> hidden;
  read_token_count(get_or_null(usage, "completion_tokens_details"), "reasoning_tokens", hidden);
  if (hidden > 0) reply_.has_hidden_reasoning = true;
}

void ReplyReader::set_error(int status, std::string text) {
  if (!error_) error_ = ServerError{.status = status, .text = std::move(text)};
}

}  // namespace muster::served
