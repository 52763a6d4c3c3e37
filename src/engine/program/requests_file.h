#pragma once

#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "engine/program/command_line.h"
#include "engine/program/engine_model.h"
#include "engine/program/generation_config.h"
#include "engine/program/scheduler.h"

namespace muster::engine {

// These read a file of JSON lines, and return one item per request with its line number as the id.
// An error names the file and the line.
Result<std::vector<Item>> read_score_requests(const Path& path);
Result<std::vector<Item>> read_generate_requests(const Path& path, const GenerationConfig& config);

// Returns one JSON line per item, in the same order. Shows progress on stderr if that is a
// terminal.
Result<std::string> answer_requests(EngineModel& model, std::vector<Item> items,
                                    const CommandLine& command);

}  // namespace muster::engine
