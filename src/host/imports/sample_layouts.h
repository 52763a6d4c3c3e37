#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"

// What releases and back ends of lm-eval write differently into a samples file. Both readers of
// such files ask here.
namespace muster::host {

// The number of responses that lm-eval asked for per document. `counts` has the number that each
// document has, in the order of their doc_id; none is 0. Nothing if they differ for another reason.
//
// With several processes, lm-eval repeats the last request of each shorter share, and logs those
// responses too. The first process has the longest share, so the first document has no extra ones.
std::optional<size_t> unpadded_responses(std::span<const size_t> counts);

// Empty if `padded_documents` is 0.
std::string note_on_padding(size_t padded_documents);

// The list of {role, content} that a chat API was sent, or null if `prompt` is no such list.
// `prompt` is a request's first argument, where lm-eval has the list as a JSON text.
Json messages_in_prompt(const Json& prompt);

// A line that tells prompts with different images or sounds apart. `media` is a request's third
// argument, where lm-eval has their hashes. Empty if there are none.
std::string media_line(const Json& media);

// The limit in a request's second argument, or else lm-eval's default.
uint32_t logged_token_limit(const Json& settings);

// The filters of a task, in the order in which lm-eval logs them. Before 0.4.7, a line does not
// name its own. Without a results file, only those of a built-in task are known.
std::vector<std::string> logged_filters(const std::string& task, const Json& results);

// Whether a word of the name is that of a usual accuracy or similarity, as in "exact_match".
bool is_name_of_merit(const std::string& name);

}  // namespace muster::host
