#include "io/engine_messages.h"

#include <cmath>

#include "eval/text.h"
#include "wire/failure.h"

namespace muster::io {

Json load_message(const pb::ModelPin& pin, const ModelFolders& folders) {
  Json message{{"type", "load"},
               {"id", 0},
               {"model", folders.model.string()},
               {"dtype", pin.dtype().empty() ? "float32" : pin.dtype()}};
  const pb::ModelOptions& options = pin.options();
  if (!folders.tokenizer.empty()) message["tokenizer"] = folders.tokenizer.string();
  if (!folders.adapter.empty()) message["peft"] = folders.adapter.string();
  if (!options.subfolder().empty()) message["subfolder"] = options.subfolder();
  if (!options.gguf_file().empty()) message["gguf_file"] = options.gguf_file();
  if (options.max_length() > 0) message["max_length"] = options.max_length();
  if (options.has_add_bos_token()) message["add_bos_token"] = options.add_bos_token();
  return message;
}

Json item_message(const roles::ScoreItem& item) {
  Json requests = Json::array();
  for (const auto& [context, continuation] : item.requests) {
    requests.push_back(Json::array({context, continuation}));
  }
  return {{"id", item.id}, {"requests", std::move(requests)}};
}

Result<roles::Scores> read_scores(const Json& message, size_t expected) {
  roles::Scores scores;
  MUSTER_TRY(scores.model_digest, get_string(message, "model_digest"));
  for (const Json& row : get_or_null(message, "results")) {
    const bool is_valid = row.is_array() && row.size() == 4 && row[0].is_number() &&
                          row[1].is_boolean() && row[2].is_number_unsigned() && row[3].is_number();
    if (!is_valid) return fail(Code::kFailed, "the engine returned malformed scores");
    pb::Response& response = scores.responses.emplace_back();
    response.set_loglikelihood(row[0].get<double>());
    response.set_is_greedy(row[1].get<bool>());
    response.set_tokens(row[2].get<uint32_t>());
    response.set_margin(row[3].get<double>());
    if (!std::isfinite(response.loglikelihood()) || !std::isfinite(response.margin())) {
      return fail(Code::kFailed, "the engine returned a score that is not finite");
    }
  }
  if (scores.responses.size() != expected) {
    return fail(Code::kFailed, "the engine returned the wrong number of scores");
  }
  return scores;
}

Error read_failure(const Json& message, const ModelFolders& folders) {
  Error error{wire::to_code(get_string(message, "code").value_or("")),
              get_string(message, "message").value_or("the engine failed")};
  for (const Path* folder : {&folders.model, &folders.tokenizer, &folders.adapter}) {
    if (folder->empty()) continue;
    error.message = eval::replace_all(error.message, folder->string(), folder->filename().string());
  }
  return error;
}

}  // namespace muster::io
