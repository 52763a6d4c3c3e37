#include "wire/results/sampling_notes.h"

#include <algorithm>
#include <array>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

#include "eval/generation_kwargs.h"
#include "eval/generation_settings.h"
#include "wire/pages/item_requests.h"
#include "wire/results/notes.h"

namespace muster::wire {
namespace {

// The values at which a setting leaves the likeliest token as almost the only choice.
struct NarrowRange {
  std::string_view setting;
  double low, high;
  const char* usual;
};

constexpr auto kNarrowRanges = std::to_array<NarrowRange>({{"temperature", 0, 0.01, "0.6"},
                                                           {"top_k", 1, 1, "50"},
                                                           {"top_p", 0, 0.02, "0.95"},
                                                           {"min_p", 0.99, 1, "0"}});

eval::Generation applied_settings(const eval::Generation& asked, const pb::ModelPin& model) {
  eval::Generation kept{.max_tokens = asked.max_tokens,
                        .do_sample = asked.do_sample.value_or(false)};
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const std::optional<double> value = setting.get(asked);
    if (!value || std::ranges::count(model.served().dropped_settings(), setting.name) > 0) continue;
    if (kept.do_sample == true || !setting.is_for_sampling) setting.set(*value, kept);
  }
  return kept;
}

// "top_k=1 (from --gen_kwargs)"
std::string with_origin(const eval::GenerationSetting& setting, double value,
                        const pb::JobRow& row) {
  const auto kwargs = eval::parse_gen_kwargs(row.request().gen_kwargs());
  const char* origin = value == setting.fallback ? "the default" : "from the task or request";
  if (setting.get(from_message(row.model().generation())) == value)
    origin = "from the model's generation_config.json";
  if (kwargs && !get_or_null(*kwargs, setting.name).is_null()) origin = "from --gen_kwargs";
  std::ostringstream text;
  text << setting.name << '=' << value << " (" << origin << ')';
  return text.str();
}

// False if no document has two settled samples.
bool are_samples_equal(const TaskAnswers& answers) {
  bool has_pair = false;
  for (size_t i = 1; i < answers.items.size(); ++i) {
    const AnswerOutline &before = answers.items[i - 1], &own = answers.items[i];
    if (!own.facts->follows_sample || before.response == nullptr || own.response == nullptr)
      continue;
    if (answers.text(i - 1).view() != answers.text(i).view()) return false;
    has_pair = true;
  }
  return has_pair;
}

// Lists for a note. `narrow` and `remedy` are empty unless sampling has no choice.
struct SamplingWords {
  std::string all, narrow, remedy;
};

SamplingWords sampling_words(const eval::Generation& applied, const pb::JobRow& row) {
  SamplingWords words;
  const auto append = [](std::string& list, const char* separator, const std::string& part) {
    list.append(list.empty() ? "" : separator).append(part);
  };
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const std::optional<double> value = setting.get(applied);
    const auto* range = std::ranges::find(kNarrowRanges, setting.name, &NarrowRange::setting);
    if (!value || range == kNarrowRanges.end() || *value == setting.neutral) continue;
    append(words.all, ", ", with_origin(setting, *value, row));
    if (*value < range->low || *value > range->high) continue;
    append(words.narrow, ", ", with_origin(setting, *value, row));
    append(words.remedy, ",", std::string(setting.name) + "=" + range->usual);
  }
  return words;
}

std::string note_on_sampling(const SamplingWords& words, bool are_equal) {
  const auto& [all, narrow, remedy] = words;
  const std::string equal = "all samples of each document are equal";
  if (!narrow.empty()) {
    return (are_equal ? equal + ", because " : "") + "sampling is as good as greedy with " +
           narrow + "; set " + remedy + " in --gen_kwargs";
  }
  if (!are_equal) return "";
  return equal + (all.empty() ? "" : " with " + all) +
         ", so the repeats add nothing; raise the temperature in --gen_kwargs";
}

}  // namespace

bool add_sampling(const pb::JobRow& row, const TaskAnswers& answers, pb::TaskResult& out) {
  const auto first = std::ranges::find_if(answers.items, &AnswerOutline::generates);
  if (first == answers.items.end()) return false;
  const eval::Generation applied = applied_settings(
      answers.asked(static_cast<size_t>(first - answers.items.begin())), row.model());
  *out.mutable_generation() = to_message(applied);
  if (!applied.do_sample.value_or(false)) return false;
  const SamplingWords words = sampling_words(applied, row);
  const bool are_equal = are_samples_equal(answers);
  add_notes({make_note(pb::Note::OTHER, note_on_sampling(words, are_equal))}, out);
  return are_equal && words.narrow.empty();
}

}  // namespace muster::wire
