#pragma once

#include <cstddef>
#include <string>

#include "base/json.h"
#include "base/result.h"
#include "eval/item.h"
#include "wire/pb.h"

// The events that `muster ask` prints (docs/reference/ask.md).
namespace muster::cli {

// `position` is the item's place in the input, and `strip_thinking` the value of that flag.
// `result` is as wire::ItemCursor gives it. Without responses, the event has the type "missing".
Json answer_event(size_t position, const std::string& task, const eval::Item& item,
                  const pb::ItemResult& result, const std::string& strip_thinking);

Json done_event(const pb::JobRow& row);

// The key `model` of the event "accepted" of --stream.
Json pinned_model_json(const pb::ModelPin& model);

// Prints one line in ASCII, without flushing it.
void print_ask_event(const Json& event);

}  // namespace muster::cli
