#include "roles/coordinator/results/sampling.h"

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

namespace muster::roles::coordinator {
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

pb::Generation numeric_settings(const eval::Generation& applied) {
  eval::Generation kept{.max_tokens = applied.max_tokens,
                        .do_sample = applied.do_sample.value_or(false)};
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const std::optional<double> value = setting.get(applied);
    if (value && (kept.do_sample == true || !setting.is_for_sampling)) setting.set(*value, kept);
  }
  return wire::to_message(kept);
}

// "top_k=1 (from --gen_kwargs)"
std::string with_origin(const eval::GenerationSetting& setting, double value,
                        const pb::JobRow& row) {
  const auto kwargs = eval::parse_gen_kwargs(row.request().gen_kwargs());
  const char* origin = value == setting.fallback ? "the default" : "from the task or request";
  if (setting.get(wire::from_message(row.model().generation())) == value)
    origin = "from the model's generation_config.json";
  if (kwargs && !get_or_null(*kwargs, setting.name).is_null()) origin = "from --gen_kwargs";
  std::ostringstream text;
  text << setting.name << '=' << value << " (" << origin << ')';
  return text.str();
}

// False if no document has two settled samples.
bool are_samples_equal(std::span<const Item> items) {
  bool has_pair = false;
  for (size_t i = 1; i < items.size(); ++i) {
    const Responses &before = items[i - 1].value.responses, &own = items[i].value.responses;
    if (!items[i].facts->follows_sample || before.empty() || own.empty()) continue;
    if (before.text().view() != own.text().view()) return false;
    has_pair = true;
  }
  return has_pair;
}

std::string note_on_sampling(const eval::Generation& applied, bool are_equal,
                             const pb::JobRow& row) {
  std::string narrow, all, remedy;
  const auto append = [](std::string& list, const char* separator, const std::string& part) {
    list.append(list.empty() ? "" : separator).append(part);
  };
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const std::optional<double> value = setting.get(applied);
    const auto* range = std::ranges::find(kNarrowRanges, setting.name, &NarrowRange::setting);
    if (!value || range == kNarrowRanges.end() || *value == setting.neutral) continue;
    append(all, ", ", with_origin(setting, *value, row));
    if (*value < range->low || *value > range->high) continue;
    append(narrow, ", ", with_origin(setting, *value, row));
    append(remedy, ",", std::string(setting.name) + "=" + range->usual);
  }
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

void add_sampling(const pb::JobRow& row, std::span<const Item> items, pb::TaskResult& out) {
  const auto first = std::ranges::find_if(items, &Item::generates);
  if (first == items.end()) return;
  const eval::Generation applied = first->for_scoring().requests.front().generation;
  *out.mutable_generation() = numeric_settings(applied);
  if (!applied.do_sample.value_or(false)) return;
  const std::string note = note_on_sampling(applied, are_samples_equal(items), row);
  wire::add_notes({wire::make_note(pb::Note::OTHER, note)}, out);
}

}  // namespace muster::roles::coordinator
