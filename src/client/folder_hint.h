#pragma once

#include <string>

#include "base/result.h"
#include "wire/pb.h"

// Hints for a mistyped folder. "runs/step-300" is also a valid name on the Hub, so the error for it
// usually comes from there.
namespace muster::client {

// Such as "; runs has the folders step-30, step-200", the most similar first. Empty if the parent
// of `typed` is not named, is missing or has no folders.
std::string neighbour_folders_hint(const std::string& typed);

// Extends an error about the request's Hub model, tokenizer or adapter if the first part of that
// name is a folder here. The code and the cause stay. Calling it again adds nothing.
Error with_folder_hint(Error error, const pb::JobRequest& request);

}  // namespace muster::client
