#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "eval/item.h"
#include "eval/item_list.h"

// Separates a model's thinking from its answer (docs/reference/chat.md#thinking). Scores and all
// views use this one rule. It reads only the request and the stored response, whose text omits
// special tokens, and takes time in proportion to their length.
namespace muster::eval {

// How a family of models marks its thinking.
struct ThinkingFormat {
  const char* opening;
  const char* end;  // The value for think_end_token.
  // What a stored text has of each marker, which may consist of special tokens. Empty: nothing.
  std::string_view opening_in_text, end_in_text;
};
std::span<const ThinkingFormat> thinking_formats();

// The id, if a job's think_end_token is one.
std::optional<uint32_t> think_end_id_of(std::string_view think_end_token);
// The token itself, or "</think>" in place of an id.
std::string think_end_text_of(std::string_view think_end_token);

// What begins the thinking that this marker ends. Empty if that is not known, as for an id.
std::string opening_for(std::string_view think_end_token);
// Closes any thinking that the prompt leaves to the model, so that an answer can follow directly.
std::string with_closed_thinking(std::string prompt);

// `marker` may be empty. It adds the format whose opening is the marker without its slash.
PromptThinking thinking_in_prompt(std::string_view prompt, std::string_view marker);
// The format in which a model would think, or would have to begin thinking, right after this
// prompt, so that no answer can follow it directly. Null for other prompts.
const ThinkingFormat* format_before_answer(std::string_view prompt);
// Null unless the text begins with the opening of a known format.
const ThinkingFormat* format_that_opens(std::string_view text);

// Whether split_thinking() looks for thinking in the answer to this request.
bool separates_thinking(const Generation& generation);
// Prepares a request that does not come from an ItemList. `marker` applies if the request has none
// of its own. It is text, and may be empty.
void prepare_to_split(std::string_view prompt, std::string_view marker, Generation& generation);
// Gives a job's think_end_token, if any, to the requests that do not await it. Pages do not store
// that, so call it on items that were read from them. No digest changes.
void apply_unawaited_think_end(std::string_view think_end_token, ItemList& items);

// A generated text in two parts. `thinking` includes its end marker, and is empty if none began.
// `answer` omits the white space after the marker, and includes any stop string.
struct ThinkingAndAnswer {
  std::string thinking, answer;
};
ThinkingAndAnswer split_thinking(const Generation& generation, const Response& response);
// For a response whose request is unknown. Only an end that the engine found counts.
ThinkingAndAnswer split_thinking(const Response& response);

// Whether the text has no answer because its thinking began and never ended.
bool has_unfinished_thinking(const Generation& generation, const Response& response);

// A sign that the request's marker does not end this model's thinking.
struct MarkerDoubt {
  const char* better_marker = nullptr;  // Null: there is no such sign.
  bool is_certain = false;              // Otherwise the model may just have omitted the marker.
};
MarkerDoubt doubt_about_marker(const Generation& generation, const Response& response);

}  // namespace muster::eval
