#include "wire/model/processor.h"

namespace muster::wire {

Json processor_args(const pb::ModelOptions& options) {
  const Json processor = parse_json(options.processor(), kMaxProcessorBytes).value_or(Json());
  const Json& args = get_or_null(processor, "args");
  return args.is_object() ? args : Json::object();
}

pb::ModelOptions without_processor(pb::ModelOptions options) {
  options.clear_processor();
  return options;
}

void set_processor(const Json& files, const Json& args, pb::ModelOptions& options) {
  nlohmann::json sorted = nlohmann::json::object();
  if (!files.empty()) sorted["files"] = files;
  if (!args.empty()) sorted["args"] = args;
  options.set_processor(sorted.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

}  // namespace muster::wire
