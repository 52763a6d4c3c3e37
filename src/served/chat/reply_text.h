#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "eval/item.h"
#include "served/chat/reply.h"
#include "wire/pb.h"

// Finds the answer in a reply. Reasoning has one of three forms: a field of its own, markers within
// the content, or only an end marker, because the chat template has opened the thinking.
namespace muster::served {

inline constexpr char kDefaultThinkEnd[] = "</think>";

enum class ThinkingForm : uint8_t {
  kUnknown,  // The text was cut before any marker, and its template may have opened the thinking.
  kNone,
  kVisible,  // Separated by the server, or opened by the model.
  kOpenedByTemplate,
};

// Where the answer begins in the content. `marker` ends the thinking, like those of
// eval/thinking.h.
struct AnswerPlace {
  ThinkingForm form = ThinkingForm::kUnknown;
  std::optional<size_t> begin{};  // Absent: the thinking has not ended.
};
AnswerPlace find_answer(const Reply& reply, std::string_view marker);

// Whether the model has thought in this reply. One that is told not to may write empty markers.
bool shows_thinking(const Reply& reply, std::string_view marker);

// The length of the content up to the end of the answer's first stop string, if it has one. White
// space after the thinking is not part of the answer.
std::optional<size_t> find_stop(const Reply& reply, const AnswerPlace& place,
                                const std::vector<std::string>& stops);

// The reply as a run stores it: the thinking between markers, and then the answer up to its stop
// string. It has an answer_offset unless the thinking never ended. `template_thinks` says how to
// read a reply whose form is unknown.
pb::Response to_response(const Reply& reply, const eval::Generation& generation,
                         std::string_view marker, bool template_thinks);

}  // namespace muster::served
