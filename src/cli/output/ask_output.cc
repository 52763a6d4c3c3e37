#include "cli/output/ask_output.h"

#include <algorithm>
#include <cstdio>
#include <vector>

#include "eval/generation_settings.h"
#include "eval/tasks/evaluate.h"
#include "wire/model/model_label.h"
#include "wire/model/text_cuts.h"
#include "wire/pages/item_requests.h"
#include "wire/results/notes.h"

namespace muster::cli {
namespace {

// Null for an answer that was stored without an ending.
Json ending_json(pb::Ending ending) {
  if (ending == pb::ENDING_END_TOKEN) return "end_token";
  if (ending == pb::ENDING_STOP_STRING) return "stop_string";
  return ending == pb::ENDING_LIMIT ? Json("limit") : Json();
}

Json asked_response_json(eval::Kind kind, const pb::Response& response) {
  Json json = Json::object();
  if (kind == eval::Kind::kGenerate) {
    json["text"] = response.text();
    json["token_ids"] =
        std::vector<uint32_t>(response.token_ids().begin(), response.token_ids().end());
    json["ending"] = ending_json(response.ending());
    if (response.has_answer_offset()) json["answer_offset"] = response.answer_offset();
  }
  json["loglikelihood"] = response.loglikelihood();
  if (kind == eval::Kind::kLoglikelihood) json["is_greedy"] = response.is_greedy();
  json["tokens"] = response.tokens();
  if (response.cut_to() > 0 && !wire::is_cut_by_cache(response)) json["cut_to"] = response.cut_to();
  return json;
}

// `marker` applies if the request has none. As in lm-eval, it also trims a text without thinking.
std::string final_answer(eval::Request request, eval::Response response,
                         const std::string& marker) {
  eval::Generation& generation = request.generation;
  eval::prepare_to_split(request.context, marker, generation);
  if (!marker.empty() && eval::split_thinking(generation, response).thinking.empty()) {
    generation.think_end = marker;
    response.answer_offset = 0;
  }
  return eval::answer_text(generation, response);
}

int64_t agreeing_votes_of(const pb::ItemResult& result) {
  if (result.has_reused_from()) return result.reused_from().votes();
  if (result.segment_votes() > 0) return result.segment_votes();
  return std::count_if(result.votes().begin(), result.votes().end(),
                       [](const pb::ItemVote& vote) { return vote.agrees() && !vote.late(); });
}

Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

// `files` is the model or one of its parts. The pool does not know the commit of a Hub repository
// that --share_weights has sent.
template <typename Files>
Json pinned_files_json(const pb::ModelPin& model, const Files& files) {
  const std::string shared = wire::shared_hub_name(model, files.path());
  return {{"name", shared.empty() ? files.name() : shared},
          {"revision", text_or_null(files.revision())},
          {"commit", shared.empty() ? Json(files.commit()) : Json()},
          {"path", shared.empty() ? text_or_null(files.path()) : Json()}};
}

Json generation_defaults_json(const pb::Generation& message) {
  const eval::Generation defaults = wire::from_message(message);
  Json json{{"end_tokens", defaults.end_tokens}};
  if (defaults.do_sample) json["do_sample"] = *defaults.do_sample;
  if (defaults.max_tokens > 0) json["max_tokens"] = defaults.max_tokens;
  if (!defaults.suppressed_tokens.empty()) json["suppress_tokens"] = defaults.suppressed_tokens;
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings)
    setting.write(defaults, json);
  return json;
}

}  // namespace

Json pinned_model_json(const pb::ModelPin& model) {
  const pb::ModelOptions& options = model.options();
  Json json = pinned_files_json(model, model);
  json["dtype"] = model.dtype();
  json["has_chat_template"] = model.has_chat_template();
  json["tokenizer"] =
      options.has_tokenizer() ? pinned_files_json(model, options.tokenizer()) : Json();
  json["adapter"] = options.has_adapter() ? pinned_files_json(model, options.adapter()) : Json();
  json["subfolder"] = text_or_null(options.subfolder());
  json["gguf_file"] = text_or_null(options.gguf_file());
  json["max_length"] = options.max_length() > 0 ? Json(options.max_length()) : Json();
  json["add_bos_token"] = options.has_add_bos_token() ? Json(options.add_bos_token()) : Json();
  json["generation"] = generation_defaults_json(model.generation());
  return json;
}

void print_ask_event(const Json& event) {
  std::printf("%s\n", event.dump(-1, ' ', true, Json::error_handler_t::replace).c_str());
}

Json answer_event(size_t position, const std::string& task, const eval::Item& item,
                  const pb::ItemResult& result, const std::string& strip_thinking) {
  if (result.responses().empty()) {
    return {{"type", "missing"},
            {"index", position},
            {"task", task},
            {"doc_id", item.doc_id},
            {"cause", result.failure()}};
  }
  Json responses = Json::array();
  for (const pb::Response& response : result.responses()) {
    responses.push_back(asked_response_json(item.requests.front().kind, response));
  }
  if (const eval::Request& request = item.requests.front(); request.kind == eval::Kind::kGenerate) {
    responses.front()["answer"] =
        final_answer(request, wire::to_responses(result.responses()).front(), strip_thinking);
  }
  return Json{{"type", "answer"},
              {"index", position},
              {"task", task},
              {"doc_id", item.doc_id},
              {"responses", std::move(responses)},
              {"votes", agreeing_votes_of(result)},
              {"reused", result.has_reused_from()}};
}

Json done_event(const pb::JobRow& row) {
  Json tasks = Json::array();
  for (const pb::TaskResult& task : row.result().tasks()) {
    tasks.push_back({{"task", task.task()},
                     {"items", task.items()},
                     {"votes", task.least_votes()},
                     {"reused", task.reused()},
                     {"tolerance", task.tolerance()},
                     {"note", wire::join_notes(wire::notes_of(task))}});
  }
  const pb::ModelPin& model = row.model();
  return {{"type", "done"},
          {"state", "done"},
          {"job", row.job()},
          {"run", row.run()},
          {"model", {{"name", model.name()}, {"commit", model.commit()}, {"dtype", model.dtype()}}},
          {"has_chat_template", row.model().has_chat_template()},
          {"note", wire::whole_note(row.result())},
          {"tasks", std::move(tasks)}};
}

}  // namespace muster::cli
