#include "apps/commands/gguf_header_command.h"

#include <cmath>
#include <cstdio>
#include <limits>
#include <string>
#include <utility>

#include "base/guarded.h"
#include "base/json.h"
#include "eval/generation_settings.h"
#include "eval/gguf_name.h"
#include "host/model/model_directory.h"
#include "io/hub/hub.h"
#include "wire/pages/item_requests.h"

namespace muster::apps {
namespace {

Result<io::HubPinner::Found> find_gguf_header(const Json& request) {
  MUSTER_TRY(const std::string name, get_string(request, "name"));
  MUSTER_TRY(const std::string file, get_string(request, "gguf_file"));
  pb::ModelOptions options;
  options.set_subfolder(get_string(request, "subfolder").value_or(""));
  options.set_gguf_file(eval::gguf_parts(file).front());
  MUSTER_TRY(const host::FileChoice choice, host::file_choice(options));
  if (get_or_null(request, "is_directory") == true) {
    auto summary = host::open_directory(name, choice).and_then([](const host::ModelReader& reader) {
      return host::summarize_model(reader, host::ReadHeaders::kAlways);
    });
    if (!summary) return fail(summary.error().in(name));
    return io::HubPinner::Found{.summary = *std::move(summary)};
  }
  const std::string revision = get_string(request, "revision").value_or("");
  MUSTER_TRY(const auto asked,
             eval::parse_model_name(revision.empty() ? name : name + "@" + revision));
  MUSTER_TRY(const auto settings, io::HubSettings::from_environment());
  return io::Hub(settings).describe(asked, choice);
}

// The keys that a tokenizer is built from. Flags become 0 or 1.
Json gguf_tokenizer_values(const host::GgufHeader& header) {
  Json values = {{"tokenizer.ggml.tokens", header.tokens},
                 {"tokenizer.ggml.token_type", header.token_types}};
  if (!header.merges.empty()) values["tokenizer.ggml.merges"] = header.merges;
  for (const float score : header.token_scores) {
    values["tokenizer.ggml.scores"].push_back(
        std::isfinite(score) ? score : std::numeric_limits<float>::lowest());
  }
  for (const auto& [key, number] : header.numbers) {
    if (key.starts_with("tokenizer.")) values[key] = number;
  }
  for (const auto& [key, text] : header.texts) {
    if (key.starts_with("tokenizer.")) values[key] = text;
  }
  return values;
}

Result<Json> describe_gguf_header(std::string_view text) {
  MUSTER_TRY(const Json request, parse_json(text, text.size()));
  MUSTER_TRY(const io::HubPinner::Found found, find_gguf_header(request));
  const host::ModelSummary& summary = found.summary;
  if (!summary.gguf_header) {
    return fail(Code::kNotFound,
                "the GGUF file is not in the Hugging Face cache; unset HF_HUB_OFFLINE");
  }
  Json sampling = Json::object();
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings)
    setting.write(wire::from_message(summary.recommended_sampling), sampling);
  const pb::TokenizerTraits traits = summary.tokenizer_traits.value_or(pb::TokenizerTraits());
  return Json{
      {"commit", found.commit},
      {"tagged_file", found.tagged_file},
      {"context_length", summary.context_length},
      {"adds_bos", traits.adds_bos()},
      {"end_tokens", std::vector<uint32_t>(traits.end_tokens().begin(), traits.end_tokens().end())},
      {"recommended_sampling", std::move(sampling)},
      {"values", gguf_tokenizer_values(*summary.gguf_header)}};
}

}  // namespace

int print_gguf_header(std::string_view request) {
  const Result<Json> header = guarded([&] { return describe_gguf_header(request); });
  const Json reply = header ? *header
                            : Json{{"code", std::string(to_string(header.error().code))},
                                   {"message", header.error().message}};
  std::puts(reply.dump(-1, ' ', false, Json::error_handler_t::replace).c_str());
  return header ? 0 : exit_code(header.error().code);
}

}  // namespace muster::apps
