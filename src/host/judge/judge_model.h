#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/images/image.h"

// What judging needs of a model, wherever it runs.
namespace muster::host {

// The default token limits of a reply, and of one that begins with thinking.
inline constexpr uint32_t kJudgeReplyTokens = 48, kJudgeThinkingTokens = 2048;

// Values of JudgeReply::failure that every kind of model can have.
inline constexpr char kBeyondJudgesContext[] = "the text exceeds the judge's context";
inline constexpr char kJudgeStillThinking[] =
    "the judge's thinking never ended; raise its limit with --judge_args max_gen_toks=N";

struct JudgeReply {
  std::string text{};     // Without the thinking.
  std::string failure{};  // If it is set, there is no reply. It becomes the grade's reason.
};

struct JudgeReplies {
  std::string name{}, commit{};  // As in pb::GradingInfo. The commit may be empty.
  std::string label{};           // Names the model in the scorer's name, such as "Qwen3-8B".
  // Everything but the chats that can change a reply: weights or address, template and settings.
  // It is only hashed, and gradings with different hashes are never compared.
  std::string identity{};
  std::vector<JudgeReply> replies{};  // One per chat.
};

struct JudgeChat {
  Json messages;  // A list of {role, content} that ends with the user's message.
  std::vector<eval::Image> images{};  // Prepared, and one for each marker in that message.
};

inline bool has_images(const std::vector<JudgeChat>& chats) {
  return std::ranges::any_of(chats, [](const JudgeChat& chat) { return !chat.images.empty(); });
}

// There is at least one chat. The contents are as they were written, so apply escape_chat_tokens()
// (judge_prompt.h) unless the model does so itself. A chat that is too long must fail, and must not
// be cut. kUnsupported: a chat has images, and the model reads none.
using AskJudge = std::function<Result<JudgeReplies>(std::vector<JudgeChat> chats)>;

// Ends each refusal of a judge's images.
inline constexpr char kJudgeWithoutImages[] = ", or pass --image_column '' to judge without images";

}  // namespace muster::host
