#include "cli/flags/task_flags.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <cstdint>
#include <limits>
#include <optional>

#include "base/printable.h"
#include "cli/flags/key_values.h"
#include "client/benchmark_file.h"
#include "eval/generation_defaults.h"
#include "eval/generation_kwargs.h"
#include "eval/tasks/kl_divergence.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "wire/job_options.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

// What the selected tasks depend on. A task that is not built in may depend on anything.
struct TaskNeeds {
  bool fewshot_seed = false, generates = false, samples = false, shuffles = false;
};

TaskNeeds needs_of_tasks(const client::RunOptions& run) {
  const auto selection = eval::select_tasks(run.tasks);
  if (!selection || run.lm_eval) {
    const bool uses_lm_eval =
        run.tasks.empty() || !std::ranges::all_of(run.tasks, [&](const std::string& word) {
          return client::names_benchmark_file(word) || word == eval::kDivergenceTask ||
                 (!run.lm_eval && eval::select_tasks({word}));
        });
    return {run.num_fewshot != 0 || !run.options.task_fewshot().empty(), true, true, uses_lm_eval};
  }
  eval::TaskOptions options = wire::task_options(client::job_options_of(run));
  options.default_fewshot = true;
  TaskNeeds needs;
  for (const eval::Task& task : eval::tasks()) {
    if (std::ranges::count(selection->tasks, task.name) == 0) continue;
    needs.fewshot_seed |= eval::uses_fewshot_seed(task, options);
    if (task.scoring.output != eval::Output::kGenerate) continue;
    needs.generates = true;
    const auto generation = eval::generation_of(task, options);
    needs.samples |= !generation || generation->do_sample.value_or(false);
  }
  return needs;
}

// The four seeds; nothing for "None".
Result<std::vector<std::optional<int64_t>>> parse_seeds(const std::string& text) {
  const Error malformed{Code::kInvalidArgument,
                        "--seed must be one integer, or four separated by commas, such as "
                        "0,1234,1234,1234"};
  std::vector<std::optional<int64_t>> seeds;
  for (const std::string& part : CLI::detail::split(text, ',')) {
    const std::string word = CLI::detail::to_lower(CLI::detail::trim_copy(part));
    int64_t seed = 0;
    if (word != "none" && !CLI::detail::lexical_cast(word, seed)) return fail(malformed);
    seeds.push_back(word == "none" ? std::nullopt : std::optional(seed));
  }
  if (seeds.size() == 1) return std::vector(4, seeds.front());
  if (seeds.size() == 3) seeds.emplace_back(eval::kDefaultSeed);
  if (seeds.size() != 4) return fail(malformed);
  return seeds;
}

Result<uint32_t> fixed_seed(std::optional<int64_t> seed, const std::string& purpose) {
  if (seed && *seed >= 0 && *seed <= std::numeric_limits<uint32_t>::max()) {
    return static_cast<uint32_t>(*seed);
  }
  return fail(Code::kUnsupported, "--seed: the seed for " + purpose +
                                      " must be a number from 0 to 4294967295, because every "
                                      "machine has to build the same job");
}

// The value as lm-eval types it. A list is JSON.
Json typed_value(const KeyValue& pair) {
  if (pair.is_quoted) return pair.value;
  if (pair.is_none()) return nullptr;
  if (const auto flag = pair.as_bool(); flag && pair.key == "do_sample") return *flag;
  if (auto json = parse_json(pair.value, pair.value.size())) return *json;
  double number = 0;  // JSON has no ".5".
  return CLI::detail::lexical_cast(pair.value, number) && !pair.value.empty() ? Json(number)
                                                                              : Json(pair.value);
}

// Rewrites Python's quotes, tuples and constants. Its other syntax stays invalid JSON.
std::string literal_as_json(const std::string& literal) {
  std::string json;
  char quote = 0;
  for (const char c : literal) {
    if (quote == 0 ? c == '"' || c == '\'' : c == quote && !json.ends_with('\\')) {
      quote = quote == 0 ? c : '\0';
      json += '"';
    } else if (quote != 0) {
      json += c;
    } else if (c == ')' || c == ']') {
      if (json.ends_with(',')) json.pop_back();
      json += ']';
    } else {
      json += c == '(' ? '[' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
      if (json.ends_with("none")) json.replace(json.size() - 4, 4, "null");
    }
  }
  return json;
}

Result<Json> metadata_value(const KeyValue& pair) {
  Json value = typed_value(pair);
  if (!value.is_string() || pair.is_quoted) return value;
  if (const auto flag = pair.as_bool()) return Json(*flag);
  if (pair.value.find_first_of("[({") != 0) return value;
  const std::string json = literal_as_json(pair.value);
  return parse_json(json, json.size());
}

}  // namespace

Status apply_metadata(const std::vector<std::string>& words, client::RunOptions& run) {
  const Error malformed{Code::kInvalidArgument,
                        "--metadata must be KEY=VALUE pairs, such as max_seq_lengths=[4096,8192], "
                        "or a JSON object"};
  const auto pairs = parse_key_values(words);
  if (!pairs || !std::ranges::all_of(words, is_utf8)) return fail(malformed);
  Json metadata = Json::object();
  for (const KeyValue& pair : *pairs) {
    const auto value = metadata_value(pair);
    if (!value) return fail(malformed);
    metadata[pair.key] = *value;
  }
  if (get_or_null(metadata, "token").is_string()) {
    return fail(Code::kInvalidArgument,
                "--metadata is stored with the job, so it must not have a token; set HF_TOKEN");
  }
  const wire::JobOption& option =
      *std::ranges::find(wire::kJobOptions, std::string("--metadata"), &wire::JobOption::flag);
  if (metadata.dump().size() > option.bound) {
    return fail(Code::kInvalidArgument,
                "--metadata must have at most " + std::to_string(option.bound) + " bytes as JSON");
  }
  option.set(metadata, run.options);
  return {};
}

Result<std::vector<std::string>> apply_seed(const std::string& text, client::RunOptions& run) {
  MUSTER_TRY(const auto seeds, parse_seeds(text));
  const TaskNeeds needs = needs_of_tasks(run);
  // "None" allows any seed, so it keeps the default.
  if (needs.shuffles && seeds[0].value_or(0) != 0) {
    MUSTER_TRY(const uint32_t seed, fixed_seed(seeds[0], "Python"));
    run.options.mutable_lm_eval()->set_python_seed(seed);
  }
  if (needs.shuffles && seeds[1].value_or(eval::kDefaultSeed) != eval::kDefaultSeed) {
    MUSTER_TRY(const uint32_t seed, fixed_seed(seeds[1], "NumPy"));
    run.options.mutable_lm_eval()->set_numpy_seed(seed);
  }
  if (needs.samples) {
    MUSTER_TRY(const uint32_t seed, fixed_seed(seeds[2], "sampling"));
    run.options.set_sampling_seed(seed);
  }
  if (needs.fewshot_seed) {
    MUSTER_TRY(const uint32_t seed, fixed_seed(seeds[3], "few-shot examples"));
    run.options.set_fewshot_seed(seed);
  }
  if (needs.samples || needs.fewshot_seed) return {};
  return std::vector<std::string>{
      "--seed has no effect: these tasks draw no few-shot examples and sample no text"};
}

Status apply_sampling_seed(uint32_t seed, client::RunOptions& run) {
  if (!needs_of_tasks(run).samples) return {};
  if (run.options.has_sampling_seed() && run.options.sampling_seed() != seed) {
    return fail(Code::kInvalidArgument,
                fmt::format("--seed {} and seed={} both set the seed for sampling; remove one",
                            run.options.sampling_seed(), seed));
  }
  run.options.set_sampling_seed(seed);
  return {};
}

Result<std::vector<std::string>> apply_gen_kwargs(const std::vector<std::string>& words,
                                                  client::RunOptions& run, const Json& defaults) {
  if (!needs_of_tasks(run).generates) {
    if (words.empty()) return {};
    return std::vector<std::string>{
        "--gen_kwargs has no effect: it applies only to tasks that generate text"};
  }
  auto pairs = parse_key_values(words);
  if (!pairs) {
    return fail(Code::kUnsupported,
                "--gen_kwargs must be KEY=VALUE pairs, such as do_sample=True,temperature=0.7, or "
                "a JSON object");
  }
  if (!defaults.is_null()) {
    if (const auto alone = eval::to_generation(defaults); !alone)
      return fail(alone.error().in("--model_args"));
    pairs->insert(pairs->begin(), KeyValue{eval::kDefaultsKey, defaults.dump()});
  }
  std::ranges::stable_sort(*pairs, {}, &KeyValue::key);
  Json kwargs = Json::object();
  for (const KeyValue& pair : *pairs) kwargs[pair.key] = typed_value(pair);
  if (const auto generation = eval::to_generation(kwargs); !generation) {
    return fail(generation.error().in("--gen_kwargs"));
  }
  run.options.set_gen_kwargs(kwargs.empty() ? "" : kwargs.dump());
  const Json& temperature = get_or_null(kwargs, "temperature");
  std::vector<std::string> notes;
  if (!needs_of_tasks(run).samples && temperature.is_number() && temperature != 0) {
    notes.emplace_back(
        "--gen_kwargs: temperature has no effect without do_sample=True, as in lm-eval");
  }
  if (const auto limits = eval::token_limit_keys(kwargs); limits.size() > 1) {
    notes.push_back("--gen_kwargs: " + limits[0] + " overrides " + limits[1] + "; give only one");
  }
  return notes;
}

}  // namespace muster::cli
