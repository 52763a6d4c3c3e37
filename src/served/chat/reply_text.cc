#include "served/chat/reply_text.h"

#include <algorithm>

#include "eval/thinking.h"
#include "served/chat/finish_reason.h"

namespace muster::served {
namespace {

constexpr const char* kAnswerBlanks = " \t\r\n";
constexpr std::string_view kThinkOpening = "<think>";

// Readers of a text without an answer_offset would take any end marker for the end.
std::string without_end_markers(std::string text, std::string_view marker) {
  for (const std::string_view end : {marker, std::string_view(kDefaultThinkEnd)}) {
    for (size_t at = text.find(end); at != std::string::npos; at = text.find(end, at))
      text.erase(at, end.size());
  }
  return text;
}

// Whether a cut text has ended at a limit of the server's own.
bool ends_before_limit(const Reply& reply, uint32_t max_tokens) {
  constexpr int64_t kHiddenMarkerTokens = 16;  // A count need not include them.
  const Finish finish = finish_of(reply.reason);
  const int64_t tokens = reply.generated_tokens.value_or(0);
  if (finish == Finish::kRepetition) return false;
  if (tokens == 0) return finish == Finish::kFullContext;
  return tokens + (reply.has_hidden_reasoning ? kHiddenMarkerTokens : 0) < max_tokens;
}

}  // namespace

AnswerPlace find_answer(const Reply& reply, std::string_view marker) {
  const std::string& content = reply.content;
  const bool is_blank = content.find_first_not_of(kAnswerBlanks) == std::string::npos;
  const bool has_reasoning = reply.reasoning.find_first_not_of(kAnswerBlanks) != std::string::npos;
  const AnswerPlace separated{ThinkingForm::kVisible,
                              is_blank ? std::nullopt : std::optional<size_t>(0)};
  if (has_reasoning) return separated;
  eval::Generation generation;
  eval::prepare_to_split("", marker, generation);
  eval::Response response;
  response.text = content;
  if (eval::has_unfinished_thinking(generation, response)) return {ThinkingForm::kVisible};
  const size_t begin = eval::split_thinking(generation, response).thinking.size();
  if (begin > 0) {
    const bool has_opening = eval::format_that_opens(content) != nullptr;
    return {has_opening ? ThinkingForm::kVisible : ThinkingForm::kOpenedByTemplate, begin};
  }
  if (reply.has_hidden_reasoning) return separated;
  // A service that hides the reasoning returns nothing if the limit ends it.
  if (reply.ending == pb::ENDING_LIMIT && content.empty()) return {ThinkingForm::kVisible};
  // A model that was told not to think writes an empty block, and white space after it.
  if (!reply.reasoning.empty())
    return {ThinkingForm::kNone,
            is_blank ? content.size() : content.find_first_not_of(kAnswerBlanks)};
  const bool is_whole = reply.ending != pb::ENDING_LIMIT && reply.ending != pb::ENDING_UNSPECIFIED;
  return {is_whole ? ThinkingForm::kNone : ThinkingForm::kUnknown, 0};
}

bool shows_thinking(const Reply& reply, std::string_view marker) {
  constexpr size_t kMaxEmptyMarkerBytes = 20;
  const AnswerPlace place = find_answer(reply, marker);
  if (place.form == ThinkingForm::kNone || place.form == ThinkingForm::kUnknown) return false;
  return !place.begin || *place.begin == 0 || *place.begin > kMaxEmptyMarkerBytes;
}

std::optional<size_t> find_stop(const Reply& reply, const AnswerPlace& place,
                                const std::vector<std::string>& stops) {
  if (!place.begin) return std::nullopt;
  const bool has_thought =
      place.form == ThinkingForm::kVisible || place.form == ThinkingForm::kOpenedByTemplate;
  const size_t begin =
      has_thought ? reply.content.find_first_not_of(kAnswerBlanks, *place.begin) : *place.begin;
  size_t first = std::string::npos;
  std::optional<size_t> end;
  for (const std::string& stop : stops) {
    const size_t at = stop.empty() ? std::string::npos : reply.content.find(stop, begin);
    if (at >= first) continue;
    first = at;
    end = at + stop.size();
  }
  return end;
}

pb::Response to_response(const Reply& reply, const eval::Generation& generation,
                         std::string_view marker, bool template_thinks) {
  AnswerPlace place = find_answer(reply, marker);
  if (place.form == ThinkingForm::kUnknown && template_thinks) place.begin.reset();
  const std::optional<size_t> stop = find_stop(reply, place, generation.until);
  const std::string content = reply.content.substr(0, stop.value_or(std::string::npos));
  const bool is_separated =
      place.form == ThinkingForm::kVisible && (!reply.reasoning.empty() || place.begin == 0);
  pb::Response response;
  response.set_ending(stop ? pb::ENDING_STOP_STRING : reply.ending);
  response.set_tokens(static_cast<uint32_t>(reply.generated_tokens.value_or(0)));
  response.set_filled_context(response.ending() == pb::ENDING_LIMIT &&
                              ends_before_limit(reply, generation.max_tokens));
  if (place.form == ThinkingForm::kNone) {
    response.set_text(content.substr(*place.begin));
    response.set_answer_offset(0);
  } else if (place.begin) {
    const std::string thinking =
        is_separated ? std::string(kThinkOpening) + reply.reasoning + kDefaultThinkEnd : "";
    response.set_text(thinking + content);
    response.set_answer_offset(static_cast<uint32_t>(thinking.size() + *place.begin));
  } else if (reply.reasoning.empty() && eval::format_that_opens(content) != nullptr) {
    response.set_text(content);
  } else {
    response.set_text(std::string(kThinkOpening) +
                      without_end_markers(reply.reasoning + content, marker));
  }
  return response;
}

}  // namespace muster::served
