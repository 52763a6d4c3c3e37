#pragma once

#include <string>

#include "base/result.h"
#include "host/model/model_layout.h"
#include "wire/pb.h"

// Pins the directories that a researcher names. Each function takes the path as it was typed, and
// refuses at once what cannot work on any machine: kNotFound or kUnsupported for missing files,
// kDataLoss for damaged ones, kDisk for unreadable ones. None needs the transformers engine.
namespace muster::client {

// Whether the text names a directory rather than a repository of the Hub.
bool looks_like_path(const std::string& typed);

// Fills everything but the pin's options. `options` are the requested ones.
Result<pb::ModelPin> pin_model_directory(const std::string& typed, const pb::ModelOptions& options);

// Updates the pin of a GGUF file after the requested dtype has changed. It reads only the headers.
Status update_gguf_pin(const pb::ModelOptions& options, pb::ModelPin& pin);

struct PinnedPart {
  pb::ModelPart part;
  bool has_pickle = false;
};
Result<PinnedPart> pin_part_directory(const std::string& typed, const pb::ModelOptions& options,
                                      host::FileSet set);

}  // namespace muster::client
