#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "client/job_request.h"
#include "eval/gguf_name.h"

namespace muster::client {

// Whether the text names an existing file that begins like a GGUF file or ends in ".gguf".
bool is_gguf_file(const std::string& typed);

// What such a file is, if its header or its name shows that it only accompanies a model. Otherwise
// empty, also for a damaged file.
std::string gguf_companion_kind(const std::string& typed);

// Splits a Hub name or URL from its GGUF tag or file. Any other text is returned whole, as the
// model.
eval::TaggedModel split_hub_tag(const std::string& typed);

// Rewrites a model that is a GGUF file, a folder with only one, or a repository with a tag, as its
// directory or repository with gguf_file=. Any part of a split file stands for the first. Rewrites
// the directory of an adapter as its base model with peft=, and a URL as without_hub_url() does.
// Other models stay as they are. kInvalidArgument: the options contradict it. kNotFound: the file
// or the adapter's base model is missing. kUnsupported: it is a name of Ollama, or the adapter is a
// GGUF file.
Result<RunOptions> expand_model_shorthand(RunOptions run);

// "ORG/NAME[@REVISION]" for the address of a model's page on the Hub. Empty for any other text.
std::string model_in_hub_url(std::string_view url);

// The same if the address is that of the whole repository or of a revision. Any other text is
// unchanged, because a folder or a file in a repository may be another model.
std::string without_hub_url(const std::string& typed);

}  // namespace muster::client
