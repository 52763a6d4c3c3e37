#include "wire/results/sampling_notes.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "eval/generation_kwargs.h"
#include "eval/generation_settings.h"
#include "eval/tasks/task_sets.h"
#include "eval/thinking.h"
#include "wire/pages/item_requests.h"
#include "wire/results/notes.h"
#include "wire/results/partial_result.h"
#include "wire/results/thinking_notes.h"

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

// A marker of a known format is no secret.
void keep_found_marker(const eval::Generation& asked, eval::Generation& applied) {
  applied.think_end_id = asked.think_end_id;
  for (const eval::ThinkingFormat& format : eval::thinking_formats()) {
    if (asked.think_end == format.end) applied.think_end = format.end;
  }
}

// "4", or "4 for a; 16 for b, c". Tasks with the empty value are left out.
template <typename Value>
std::string protocol_values(const std::vector<const pb::TaskResult*>& tasks,
                            Value (*value_of)(const pb::TaskResult&)) {
  std::map<Value, std::string> names;
  for (const pb::TaskResult* task : tasks) {
    std::string& list = names[value_of(*task)];
    list.append(list.empty() ? "" : ", ").append(task->task());
  }
  names.erase(Value());
  std::ostringstream text;
  for (const auto& [value, list] : names)
    text << (text.tellp() > 0 ? "; " : "") << value << (names.size() > 1 ? " for " + list : "");
  return text.str();
}

uint32_t protocol_samples(const pb::TaskResult& task) { return std::max(task.repeats(), 1U); }

const char* protocol_origin(const eval::GenerationSetting& setting, const pb::JobRow& run) {
  const auto kwargs = eval::parse_gen_kwargs(run.request().gen_kwargs());
  if (kwargs && !get_or_null(*kwargs, setting.name).is_null()) return "from --gen_kwargs";
  const bool is_stated = setting.get(from_message(run.model().generation())) ||
                         setting.get(from_message(run.model().recommended_sampling()));
  return is_stated ? "the model's own" : "transformers' default, as the model states none";
}

// "temperature=0.6 (from --gen_kwargs); top_k=20, top_p=0.95 (the model's own)"
std::string protocol_sampling(const eval::Generation& applied, const pb::JobRow& run) {
  if (!applied.do_sample.value_or(false)) return "none, the texts are greedy";
  std::map<std::string, std::string> by_origin;
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const std::optional<double> value = setting.get(applied);
    if (!value || *value == setting.neutral) continue;
    std::string& list = by_origin[protocol_origin(setting, run)];
    std::ostringstream pair;
    pair << (list.empty() ? "" : ", ") << setting.name << '=' << *value;
    list += pair.str();
  }
  std::string text;
  for (const auto& [origin, list] : by_origin)
    text.append(text.empty() ? "" : "; ").append(list).append(" (").append(origin).append(")");
  if (!run.model().has_served()) return text;
  return text.empty() ? "the server's own" : text + "; otherwise the server's own";
}

std::string protocol_limit(const pb::Generation& applied) {
  std::string text = std::to_string(applied.max_tokens()) +
                     " within the model's context. Only the text after any thinking is scored";
  if (applied.has_think_end_id())
    return text + ", from token id " + std::to_string(applied.think_end_id());
  return applied.think_end().empty() ? text : text + ", from " + applied.think_end();
}

}  // namespace

std::vector<std::string> protocol_lines(const pb::JobRow& run) {
  std::vector<const pb::TaskResult*> tasks;
  for (const pb::TaskResult& task : scores_of(run).tasks()) {
    if (eval::is_chat_task(task.task()) && task.has_generation()) tasks.push_back(&task);
  }
  if (tasks.empty()) return {};
  const pb::Generation& applied = tasks.front()->generation();  // The tasks share their settings.
  std::vector<std::string> lines = {
      "Samples per question: " + protocol_values(tasks, protocol_samples) + ".",
      "Sampling: " + protocol_sampling(from_message(applied), run) + ".",
      "Token limit: " + protocol_limit(applied) + "."};
  if (const std::string mode = protocol_values(tasks, thinking_mode); !mode.empty())
    lines.push_back("Thinking: " + mode + ".");
  return lines;
}

bool add_sampling(const pb::JobRow& row, const TaskAnswers& answers, pb::TaskResult& out) {
  const auto first = std::ranges::find_if(answers.items, &AnswerOutline::generates);
  if (first == answers.items.end()) return false;
  const eval::Generation asked = answers.asked(static_cast<size_t>(first - answers.items.begin()));
  eval::Generation applied = applied_settings(asked, row.model());
  if (eval::is_chat_task(out.task())) keep_found_marker(asked, applied);
  *out.mutable_generation() = to_message(applied);
  if (!applied.do_sample.value_or(false)) return false;
  const SamplingWords words = sampling_words(applied, row);
  const bool are_equal = are_samples_equal(answers);
  add_notes({make_note(pb::Note::OTHER, note_on_sampling(words, are_equal))}, out);
  return are_equal && words.narrow.empty();
}

}  // namespace muster::wire
