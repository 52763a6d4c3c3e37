#include "results/comparison/setup_differences.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <set>
#include <tuple>
#include <vector>

#include "results/run_settings.h"

namespace muster::results {
namespace {

// Empty if it is not known.
std::string added_bos_text(const pb::ModelPin& model) {
  const pb::TokenizerTraits& traits = model.tokenizer_traits();
  const bool is_forced = model.options().has_add_bos_token();
  if (!is_forced && !traits.has_adds_bos()) return "";
  return (is_forced ? model.options().add_bos_token() : traits.adds_bos()) ? "added" : "not added";
}

std::string bos_id_text(const pb::ModelPin& model) {
  const pb::TokenizerTraits& traits = model.tokenizer_traits();
  return traits.has_bos_token() ? std::to_string(traits.bos_token()) : "";
}

std::string added_eos_text(const pb::ModelPin& model) {
  const pb::TokenizerTraits& traits = model.tokenizer_traits();
  if (!traits.has_adds_eos()) return "";
  // add_bos_token=False turns off all special tokens.
  const bool is_off = model.options().has_add_bos_token() && !model.options().add_bos_token();
  return traits.adds_eos() && !is_off ? "added" : "not added";
}

// With the digits that float32 keeps.
std::string rope_number_text(bool is_known, double value) {
  std::array<char, 32> text{};
  if (is_known)
    std::snprintf(text.data(), text.size(), "%.7g",
                  double{static_cast<float>(std::clamp(value, -1e30, 1e30))});
  return text.data();
}

std::string rope_base_text(const pb::ModelPin& model) {
  return rope_number_text(model.tokenizer_traits().has_rope_base(),
                          model.tokenizer_traits().rope_base());
}

std::string rope_factor_text(const pb::ModelPin& model) {
  return rope_number_text(model.tokenizer_traits().has_rope_factor(),
                          model.tokenizer_traits().rope_factor());
}

std::string end_tokens_text(const pb::ModelPin& model) {
  const auto& tokens = model.tokenizer_traits().end_tokens();
  std::string text;
  for (const uint32_t token : std::set<uint32_t>(tokens.begin(), tokens.end()))
    text.append(text.empty() ? "" : ", ").append(std::to_string(token));
  return text;
}

// Most GGUF files have more end tokens than their original, which changes only generated texts.
bool end_tokens_matter(const pb::JobRow& baseline, const pb::JobRow& run) {
  const auto& expected = baseline.model().tokenizer_traits().end_tokens();
  const auto& actual = run.model().tokenizer_traits().end_tokens();
  return std::ranges::any_of(run.result().tasks(), &pb::TaskResult::has_generation) ||
         !std::includes(actual.begin(), actual.end(), expected.begin(), expected.end());
}

bool has_other_template(const pb::ModelPin& a, const pb::ModelPin& b) {
  const std::string &of_a = a.tokenizer_traits().template_digest(),
                    &of_b = b.tokenizer_traits().template_digest();
  return a.has_chat_template() != b.has_chat_template() ||
         (!of_a.empty() && !of_b.empty() && of_a != of_b);
}

std::set<std::string> task_setup_differences(const pb::JobRow& baseline, const pb::JobRow& run) {
  std::set<std::string> found;
  for (const pb::TaskResult& a : baseline.result().tasks()) {
    const auto b = std::ranges::find(run.result().tasks(), a.task(), &pb::TaskResult::task);
    if (b == run.result().tasks().end()) continue;
    Json of_a = score_settings(baseline, a), of_b = score_settings(run, *b);
    // A run that an older release has stored lacks its prompt template.
    if (a.documents_digest() == b->documents_digest()) {
      of_a.erase(kPromptSetting);
      of_b.erase(kPromptSetting);
    }
    if (a.num_fewshot() != b->num_fewshot() || !describe_difference(of_a, of_b).empty())
      found.insert("the settings of the run");
    // The defaults of generation_config.json apply to the original, but a GGUF file lacks that
    // file.
    if (a.has_generation() && b->has_generation() &&
        !generates_alike(a.generation(), b->generation()))
      found.insert("the generation settings (set them with --gen_kwargs)");
    if (a.cut_to() != b->cut_to()) found.insert("the context length (set it with max_length=)");
  }
  return found;
}

}  // namespace

bool generates_alike(const pb::Generation& a, const pb::Generation& b) {
  const auto always = [](const pb::Generation& one) {
    return std::tuple(one.do_sample(), one.max_tokens(),
                      one.has_repetition_penalty() ? one.repetition_penalty() : 1.0,
                      one.presence_penalty(), one.frequency_penalty());
  };
  const auto sampling = [](const pb::Generation& one) {
    return std::tuple(one.temperature(), one.top_k(), one.top_p(), one.min_p());
  };
  return always(a) == always(b) && (!a.do_sample() || sampling(a) == sampling(b));
}

bool has_quantized_weights(const pb::ModelPin& model) {
  return !model.options().gguf_file().empty() || !model.quantization().empty();
}

std::string setup_differences(const pb::JobRow& baseline, const pb::JobRow& run,
                              bool has_other_inputs) {
  std::vector<std::string> found;
  if (has_other_template(baseline.model(), run.model())) found.emplace_back("the chat template");
  const auto compare = [&](const std::string& what, std::string (*text_of)(const pb::ModelPin&)) {
    const std::string expected = text_of(baseline.model()), actual = text_of(run.model());
    if (!expected.empty() && !actual.empty() && expected != actual)
      found.push_back(what + " (" + actual + " instead of " + expected + ")");
  };
  const size_t before_tokens = found.size();
  compare("the BOS token", added_bos_text);
  compare("the BOS token's id", bos_id_text);
  compare("the EOS token after each text", added_eos_text);
  if (has_other_inputs && found.size() == before_tokens)
    found.emplace_back("the token ids of the same prompts");
  compare("the RoPE base", rope_base_text);
  compare("the RoPE scaling", rope_factor_text);
  if (end_tokens_matter(baseline, run)) compare("the end tokens", end_tokens_text);
  for (const std::string& one : task_setup_differences(baseline, run)) found.push_back(one);
  std::string text;
  for (size_t i = 0; i < found.size(); ++i)
    text.append(i == 0 ? "" : i + 1 == found.size() ? " and " : ", ").append(found[i]);
  return text;
}

}  // namespace muster::results
