#include "io/engine/engine_messages.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/printable.h"
#include "base/token_lists.h"
#include "eval/generation_settings.h"
#include "eval/text.h"
#include "wire/failure.h"
#include "wire/generation_limits.h"
#include "wire/model/option_values.h"
#include "wire/pages/item_requests.h"
#include "wire/segments.h"

namespace muster::io {
namespace {

// Of the contexts that the choices of one item repeat. With more, a lease might not fit a frame.
constexpr size_t kMaxRepeatedBytes = 128U << 10;

// 63 bits of the item's digest, so that every voter samples with the same noise.
uint64_t noise_seed_of(const pb::ItemRequests& item) {
  uint64_t seed = 0;
  for (const char byte : item.digest().substr(0, 8)) {
    seed = seed << 8 | static_cast<unsigned char>(byte);
  }
  return seed >> 1;
}

void add_drafts_to_check(const pb::ItemRequests& item, Json& message) {
  for (const pb::Draft& draft : item.drafts()) {
    const std::vector<uint32_t> ids(draft.token_ids().begin(), draft.token_ids().end());
    message["drafts"].push_back(ids);
    message["draft_classes"].push_back(draft.numeric_class());
  }
  message["check"] = {{"block", wire::TextCheck::kBlockTokens},
                      {"base", wire::TextCheck::kBaseSlack},
                      {"per_token", wire::TextCheck::kSlackPerToken},
                      {"refute", wire::TextCheck::kRefutingSlack}};
}

Json generate_message(const eval::Request& request, const pb::ItemRequests& item) {
  const eval::Generation& settings = request.generation;
  Json message{{"kind", "generate"},
               {"context", request.context},
               {"until", settings.until},
               {"max_gen_toks", settings.max_tokens},
               {"end_tokens", settings.end_tokens},
               {"noise_seed", noise_seed_of(item)},
               {"drafts", Json::array()}};
  for (const eval::Image& image : request.images) message["images"].push_back(image.digest.hex());
  if (!settings.suppressed_tokens.empty())
    message["suppressed_tokens"] = settings.suppressed_tokens;
  if (!settings.think_end.empty()) message["think_end"] = settings.think_end;
  if (settings.think_end_id) message["think_end_id"] = *settings.think_end_id;
  if (!settings.think_start.empty()) {
    message["think_start"] = settings.think_start;
    message["plain_tokens"] = settings.plain_tokens;
  }
  if (settings.do_sample) message["do_sample"] = *settings.do_sample;
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings)
    setting.write(settings, message);
  // Only the engine knows how many tokens the images take, so no client can leave room for the
  // text.
  if (!request.images.empty()) message["fit_context"] = true;
  if (settings.max_tokens > wire::kSegmentTokens) {
    message["fit_context"] = true;
    message["segment_tokens"] = wire::kSegmentTokens;
    message["prefix"] = std::vector<uint32_t>(item.prefix().begin(), item.prefix().end());
  }
  if (!item.drafts().empty()) add_drafts_to_check(item, message);
  return message;
}

bool is_token_count(const Json& value) {
  return value.is_number_unsigned() && value.get<uint64_t>() <= UINT32_MAX;
}

Result<pb::Response> read_score_row(const Json& row, bool has_lists) {
  const bool is_valid = row.is_array() && row.size() == (has_lists ? 5U : 4U) &&
                        row[0].is_number() && row[1].is_boolean() && is_token_count(row[2]) &&
                        row[3].is_number();
  if (!is_valid) return fail(Code::kFailed, "the engine returned malformed scores");
  pb::Response response;
  response.set_loglikelihood(row[0].get<double>());
  response.set_is_greedy(row[1].get<bool>());
  response.set_tokens(row[2].get<uint32_t>());
  response.set_margin(row[3].get<double>());
  if (!has_lists) return response;
  if (row[4].is_binary())
    response.mutable_token_lists()->assign(row[4].get_binary().begin(), row[4].get_binary().end());
  if (!are_valid_token_lists(response.token_lists(), response.tokens()))
    return fail(Code::kFailed, "the engine returned malformed token lists");
  return response;
}

// An unknown ending leaves the response invalid.
void read_ending(const Json& result, pb::Response& response) {
  const Json& ending = get_or_null(result, "ending");
  if (ending == "end_token") response.set_ending(pb::ENDING_END_TOKEN);
  if (ending == "stop_string") response.set_ending(pb::ENDING_STOP_STRING);
  response.set_filled_context(ending == "context" || ending == "room");
  if (ending == "limit" || response.filled_context()) response.set_ending(pb::ENDING_LIMIT);
  response.set_continues(ending == "segment");
  if (const Json& offset = get_or_null(result, "text_offset"); is_token_count(offset)) {
    response.set_text_offset(offset.get<uint32_t>());
  }
  if (const Json& offset = get_or_null(result, "answer_offset"); is_token_count(offset)) {
    response.set_answer_offset(offset.get<uint32_t>());
  }
}

Status read_voting_fields(const Json& result, const pb::ItemRequests& item,
                          pb::Response& response) {
  const Json& logprobs = get_or_null(result, "logprobs");
  const auto is_float = [](const Json& value) {
    return value.is_number() && std::fabs(value.get<double>()) <= std::numeric_limits<float>::max();
  };
  if (!logprobs.is_array() || logprobs.size() != response.tokens() ||
      !std::all_of(logprobs.begin(), logprobs.end(), is_float)) {
    return fail(Code::kFailed, "the engine returned no log-probability for a generated token");
  }
  for (const uint32_t position : wire::compared_positions(noise_seed_of(item), response.tokens())) {
    response.add_logprobs(logprobs[position].get<float>());
  }
  const Json& repairable = get_or_null(result, "repairable");
  for (uint32_t i = 0; i < static_cast<uint32_t>(item.drafts_size()); ++i) {
    if (std::count(repairable.begin(), repairable.end(), Json(i)) > 0) response.add_repairable(i);
  }
  return {};
}

Result<pb::Response> read_generated(const Json& result, const pb::ItemRequests& item,
                                    uint32_t max_tokens) {
  const Json &text = get_or_null(result, "text"), &ids = get_or_null(result, "token_ids");
  const Json& sum = get_or_null(result, "loglikelihood");
  const auto is_token = [](const Json& id) {
    return id.is_number_unsigned() && id.get<uint64_t>() < wire::kTokenIdLimit;
  };
  const bool is_valid = text.is_string() && sum.is_number() && ids.is_array() &&
                        std::all_of(ids.begin(), ids.end(), is_token);
  if (!is_valid) return fail(Code::kFailed, "the engine returned a malformed generation");
  pb::Response response;
  response.set_text(text.get<std::string>());
  response.set_loglikelihood(sum.get<double>());
  response.set_is_greedy(get_or_null(result, "is_greedy") != false);
  for (const Json& id : ids) response.add_token_ids(id.get<uint32_t>());
  response.set_tokens(static_cast<uint32_t>(ids.size()));
  read_ending(result, response);
  MUSTER_TRY_STATUS(read_voting_fields(result, item, response));
  if (!wire::is_valid_generation(response, max_tokens, static_cast<uint32_t>(item.prefix_size())) ||
      !is_utf8(response.text())) {
    return fail(Code::kFailed,
                "the engine returned a generation that is empty, too long or not ended");
  }
  return response;
}

}  // namespace

Json load_message(const pb::ModelPin& pin, const ModelFolders& folders) {
  Json message{{"type", "load"},
               {"id", 0},
               {"model", folders.model.string()},
               {"dtype", pin.dtype().empty() ? "float32" : pin.dtype()}};
  if (!folders.tokenizer.empty()) message["tokenizer"] = folders.tokenizer.string();
  if (!folders.adapter.empty()) message["peft"] = folders.adapter.string();
  for (const wire::OptionValue& entry : wire::option_values(pin.options())) {
    if (entry.part == nullptr) message[entry.option->name] = entry.value;
  }
  return message;
}

Json item_message(const roles::ScoreItem& item) {
  Json requests = Json::array();
  const std::vector<eval::Request> unpacked = wire::unpack_requests(item.requests.requests());
  for (const std::string* previous = nullptr; const eval::Request& request : unpacked) {
    if (request.kind == eval::Kind::kGenerate) {
      requests.push_back(generate_message(request, item.requests));
    } else if (request.kind == eval::Kind::kRolling) {
      requests.push_back({{"kind", "rolling"}, {"text", request.continuation}});
    } else if (request.lists_tokens) {
      requests.push_back({{"kind", "loglikelihood"},
                          {"context", request.context},
                          {"continuation", request.continuation},
                          {"lists_tokens", true}});
    } else {
      const bool is_omitted = request.context.size() * unpacked.size() > kMaxRepeatedBytes &&
                              previous != nullptr && *previous == request.context;
      requests.push_back(
          Json::array({is_omitted ? Json() : Json(request.context), request.continuation}));
      previous = &request.context;
    }
  }
  return {{"id", item.id}, {"requests", std::move(requests)}};
}

void add_to_score_message(const roles::ScoreItem& item, Json& message) {
  message["type"] = "score";
  message["items"].push_back(item_message(item));
  if (item.images == nullptr) return;
  for (const pb::Request& request : item.requests.requests()) {
    for (const pb::ImageRef& ref : request.images()) {
      const auto file = item.images->find(ref.digest());
      const std::string key = to_hex(ref.digest());
      if (file == item.images->end() || get_or_null(message, "images").contains(key)) continue;
      message["images"][key] = Json::binary({file->second.begin(), file->second.end()});
    }
  }
}

Result<roles::Scores> read_scores(const Json& message, const pb::ItemRequests& item) {
  roles::Scores scores;
  auto digest = get_string(message, "model_digest");
  if (!digest) return fail(Code::kFailed, "the engine returned scores without a model digest");
  scores.model_digest = *std::move(digest);
  const Json& results = get_or_null(message, "results");
  if (!results.is_array() || results.size() != static_cast<size_t>(item.requests_size())) {
    return fail(Code::kFailed, "the engine returned the wrong number of scores");
  }
  for (const pb::Request& request : item.requests()) {
    const Json& result = results[scores.responses.size()];
    const bool generates = request.kind() == pb::REQUEST_KIND_GENERATE;
    auto response = generates ? read_generated(result, item, request.generation().max_tokens())
                              : read_score_row(result, request.lists_tokens());
    if (!response) return fail(response.error());
    if (!std::isfinite(response->loglikelihood()) || !std::isfinite(response->margin())) {
      return fail(Code::kFailed, "the engine returned a score that is not finite");
    }
    scores.responses.push_back(std::move(*response));
  }
  const Json& cut_to = get_or_null(message, "cut_to");
  if (is_token_count(cut_to) && !scores.responses.empty()) {
    scores.responses.front().set_cut_to(cut_to.get<uint32_t>());
  }
  const Json& input_hash = get_or_null(message, "input_hash");
  if (is_token_count(input_hash) && !scores.responses.empty())
    scores.responses.front().set_input_hash(input_hash.get<uint32_t>());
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
