#include "eval/item.h"

#include <algorithm>
#include <bit>
#include <string_view>

#include "eval/generation_settings.h"

namespace muster::eval {
namespace {

// It is not UTF-8, so no context of a plain log-likelihood item can equal it.
constexpr std::string_view kKindsTag = "\xff request kinds 1";
constexpr std::string_view kTokenListsTag = "\xff token lists 1";

std::string setting_text(double value) { return std::to_string(std::bit_cast<uint64_t>(value)); }
std::string setting_text(uint32_t value) { return std::to_string(value); }
std::string setting_text(bool value) { return value ? "true" : "false"; }

template <typename T>
void add_setting(const std::optional<T>& setting, Hasher& hasher) {
  hasher.add_field(setting ? setting_text(*setting) : "");
}

void add_generation(const Generation& generation, Hasher& hasher) {
  hasher.add_field(std::to_string(generation.until.size()));
  for (const std::string& stop : generation.until) hasher.add_field(stop);
  hasher.add_field(std::to_string(generation.max_tokens));
  add_setting(generation.do_sample, hasher);
  for (const GenerationSetting& setting : kGenerationSettings) {
    if (setting.is_extension && !setting.has_effect(generation)) continue;
    if (setting.is_extension) hasher.add_field(setting.name);
    std::visit([&](auto field) { add_setting(generation.*field, hasher); }, setting.member);
  }
  hasher.add_field(std::to_string(generation.end_tokens.size()));
  for (const uint32_t token : generation.end_tokens) hasher.add_field(std::to_string(token));
  hasher.add_field(std::to_string(generation.seed));
  hasher.add_field(std::to_string(generation.repeat));
  for (const uint32_t token : generation.suppressed_tokens) {
    hasher.add_field("suppress " + std::to_string(token));
  }
  if (!generation.think_end.empty()) hasher.add_field("think_end " + generation.think_end);
  if (generation.think_end_id) {
    hasher.add_field("think_end_id " + std::to_string(*generation.think_end_id));
  }
  if (!generation.think_start.empty() || generation.plain_tokens > 0) {
    hasher.add_field("think_start " + generation.think_start);
    hasher.add_field(std::to_string(generation.plain_tokens));
  }
}

void add_request_text(const Request& request, bool is_plain, Hasher& hasher) {
  if (!is_plain) hasher.add_field(std::to_string(static_cast<int>(request.kind)));
  hasher.add_field(request.context);
  hasher.add_field(request.continuation);
  if (request.lists_tokens) hasher.add_field(kTokenListsTag);
  for (const Image& image : request.images) hasher.add_field("image " + image.digest.hex());
}

}  // namespace

Digest request_digest(const std::vector<Request>& requests) {
  const bool is_plain = std::all_of(requests.begin(), requests.end(), [](const Request& request) {
    return request.kind == Kind::kLoglikelihood;
  });
  Hasher hasher;
  if (!is_plain) hasher.add_field(kKindsTag);
  for (const Request& request : requests) {
    add_request_text(request, is_plain, hasher);
    if (request.kind == Kind::kGenerate) add_generation(request.generation, hasher);
  }
  return hasher.finish_sha256();
}

std::vector<Digest> sample_digests(const std::vector<Request>& requests, uint32_t samples) {
  if (samples == 1) return {request_digest(requests)};
  Hasher prompt;
  prompt.add_field(kKindsTag);
  add_request_text(requests.front(), /*is_plain=*/false, prompt);
  Generation generation = requests.front().generation;
  std::vector<Digest> digests;
  for (uint32_t sample = 0; sample < samples; ++sample) {
    generation.repeat = sample_number(requests.front().generation.repeat, sample);
    Hasher hasher;
    hasher.continue_from(prompt);
    add_generation(generation, hasher);
    digests.push_back(hasher.finish_sha256());
  }
  return digests;
}

Digest frozen_digest(const std::vector<Digest>& request_digests) {
  Hasher hasher;
  for (const Digest& digest : request_digests) hasher.add_field(digest.view());
  return hasher.finish_sha256();
}

}  // namespace muster::eval
