#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "served/chat/server_error.h"
#include "wire/generation_limits.h"
#include "wire/pb.h"

namespace muster::served {

// What a server has generated. The texts are valid UTF-8.
struct Reply {
  std::string reasoning{};  // If the server has separated it from the content.
  std::string content{};    // Once the reply has ended, its tool calls follow as JSON.
  pb::Ending ending = pb::ENDING_UNSPECIFIED;
  bool has_hidden_reasoning = false;  // The server counts tokens of reasoning.
  std::optional<int64_t> prompt_tokens{}, generated_tokens{};
  std::string model{};     // What the reply calls it.
  std::string reason{};    // See finish_reason.h. Empty if muster has ended the reply.
  std::string provider{};  // To which a router has passed the request.
};

// Both texts together, which leaves room for the markers of thinking.
inline constexpr size_t kMaxReplyTextBytes = wire::kMaxWholeTextBytes - 1024;
// Of the body, between two pieces of text.
inline constexpr size_t kMaxBytesWithoutText = size_t{8} << 20;

// Reads the body of a reply with status 200, in pieces of any size. It accepts OpenAI's stream of
// events, a whole completion, and Ollama's JSON lines, each of a chat or of plain text. Its memory
// is bounded by the two limits above.
class ReplyReader {
 public:
  explicit ReplyReader(bool is_ollama) : is_ollama_(is_ollama) {}

  // False: the reply has failed, so the rest does not matter.
  bool add(std::string_view bytes);
  // Call it at the end of the body. Without an error, the reply then is an answer or a cut text,
  // and has an ending and a reason.
  void finish();
  // Takes the place of finish() if the connection has failed, for the reason `why`.
  void break_off(std::string why);

  [[nodiscard]] const Reply& reply() const { return reply_; }
  [[nodiscard]] size_t text_bytes() const {
    return reply_.reasoning.size() + reply_.content.size() + call_bytes_;
  }
  [[nodiscard]] const std::optional<ServerError>& error() const { return error_; }

 private:
  void read_line(std::string_view line);
  void read_event(std::string_view text);
  void read_message(const Json& message);
  void read_call(const Json& call);
  void append_calls();
  void count_repeats(size_t reasoning_before, size_t content_before);
  void read_ending(std::string_view reason);
  void read_usage(const Json& event);
  void conclude();
  void set_error(std::string text, ServerError::Place place = ServerError::Place::kTransfer);

  bool is_ollama_;
  std::optional<bool> is_one_object_;  // Known from the first byte that is no white space.
  bool has_choice_ = false, has_end_marker_ = false;
  std::string pending_, first_bytes_, last_piece_;
  size_t bytes_without_text_ = 0, equal_pieces_ = 0;
  struct Call {
    Json index, id;  // Either may be null.
    std::string name{}, arguments{};
  };
  std::vector<Call> calls_;
  size_t call_bytes_ = 0;
  Reply reply_;
  std::optional<ServerError> error_;
};

}  // namespace muster::served
