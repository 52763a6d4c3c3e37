#include "eval/tasks/task_config.h"

#include <string>
#include <utility>

#include "eval/generation_defaults.h"
#include "eval/generation_kwargs.h"

namespace muster::eval {
namespace {

const char* lm_eval_aggregation(Aggregation aggregation) {
  switch (aggregation) {
    case Aggregation::kMean:
      return "mean";
    case Aggregation::kPerplexity:
      return "perplexity";
    case Aggregation::kWordPerplexity:
    case Aggregation::kBytePerplexity:
      return "weighted_perplexity";
    case Aggregation::kBitsPerByte:
      return "bits_per_byte";
    case Aggregation::kGpIrt:
      return "gpirt";
  }
  return "";
}

// lm-eval lists each metric once and applies it to every filter.
Json lm_eval_metric_list(const Scoring& scoring) {
  Json list = Json::array();
  for (const Metric& metric : scoring.metrics) {
    if (metric.filter.name != scoring.metrics.front().filter.name) continue;
    Json entry;
    entry["metric"] = metric.name;
    entry["aggregation"] = lm_eval_aggregation(metric.aggregation);
    entry["higher_is_better"] = metric.higher_is_better();
    if (metric.measure == Measure::kExactMatch || metric.measure == Measure::kExactMatchAny) {
      entry["ignore_case"] = scoring.exact_match.ignore_case;
      entry["ignore_punctuation"] = scoring.exact_match.ignore_punctuation;
      entry["regexes_to_ignore"] = scoring.exact_match.ignored_patterns;
    }
    list.push_back(std::move(entry));
  }
  return list;
}

Json lm_eval_filter_list(const Scoring& scoring) {
  Json list = Json::array();
  for (const Metric& metric : scoring.metrics) {
    const Filter& filter = metric.filter;
    if (filter.pattern.empty() || metric.name != scoring.metrics.front().name) continue;
    Json regex, take_first, entry;
    regex["function"] = "regex";
    if (filter.match != 0) regex["group_select"] = filter.match;
    regex["regex_pattern"] = filter.pattern;
    take_first["function"] = "take_first";
    entry["name"] = filter.name;
    entry["filter"] = Json::array({regex, take_first});
    list.push_back(std::move(entry));
  }
  return list;
}

Json lm_eval_fewshot_config(const Task& task, const Json& config) {
  Json fewshot;
  fewshot["sampler"] = task.sampler == Sampler::kFirst ? "first_n" : "default";
  fewshot["split"] = get_or_null(config, "fewshot_split");
  for (const char* key :
       {"process_docs", "fewshot_indices", "samples", "doc_to_text", "doc_to_choice",
        "doc_to_target", "gen_prefix", "fewshot_delimiter", "target_delimiter"}) {
    fewshot[key] = get_or_null(config, key);
  }
  return fewshot;
}

}  // namespace

Result<Json> generation_kwargs_of(const Task& task, const TaskOptions& options) {
  MUSTER_TRY(const Json overrides, parse_gen_kwargs(options.gen_kwargs));
  Json kwargs = get_or_null(task.config, "generation_kwargs");
  kwargs.update(overrides);
  return with_defaults_applied(kwargs);
}

Result<Json> task_config(const Task& task, const TaskOptions& options) {
  Json config;
  config["task"] = task.name;
  if (!task.alias.empty()) config["task_alias"] = task.alias;
  config["dataset_path"] = task.dataset_path;
  // A data set with one configuration has its files in data/ or at its root.
  const std::string& folder = task.evaluation.folder;
  if (!folder.empty() && folder != "data") config["dataset_name"] = folder;
  config.update(task.config);
  config["unsafe_code"] = false;
  config["description"] = task.description;
  config["target_delimiter"] = " ";
  config["fewshot_delimiter"] = "\n\n";
  config["fewshot_config"] = lm_eval_fewshot_config(task, config);
  MUSTER_TRY(config["num_fewshot"], resolve_fewshot(task, options));
  config["metric_list"] = lm_eval_metric_list(task.scoring);
  config["output_type"] = std::string(to_string(task.scoring.output));
  config["repeats"] = 1;
  if (task.scoring.output == Output::kGenerate) {
    MUSTER_TRY(config["generation_kwargs"], generation_kwargs_of(task, options));
    config["filter_list"] = lm_eval_filter_list(task.scoring);
  }
  config["should_decontaminate"] = config.contains("doc_to_decontamination_query");
  MUSTER_TRY(config["metadata"]["version"], parse_json(task.version, task.version.size()));
  return config;
}

}  // namespace muster::eval
