#include "results/results_file.h"

#include <cstdlib>

#include "eval/model_name.h"
#include "eval/task.h"
#include "wire/seconds_taken.h"

namespace muster::results {
namespace {

// Zero for a word: a version comes from the pool.
double version_number(const std::string& version) { return std::strtod(version.c_str(), nullptr); }

Json task_results(const pb::TaskResult& task) {
  Json entry{{"name", task.task()}, {"alias", task.task()}, {"sample_len", task.items()}};
  for (const auto& metric : task.metrics()) {
    entry[metric.name() + ",none"] = metric.value();
    Json& error = entry[metric.name() + "_stderr,none"];
    metric.has_stderr() ? void(error = metric.stderr()) : void(error = "N/A");
  }
  return entry;
}

Json task_config(const pb::TaskResult& task) {
  Json metrics = Json::array();
  for (const auto& metric : task.metrics()) {
    metrics.push_back(
        {{"metric", metric.name()}, {"aggregation", "mean"}, {"higher_is_better", true}});
  }
  Json config{{"task", task.task()}};
  if (const auto known = eval::find_task(task.task())) {
    config["dataset_path"] = (*known)->dataset_path;
    config["test_split"] = (*known)->split;
  }
  config["num_fewshot"] = task.num_fewshot();
  config["metric_list"] = std::move(metrics);
  config["output_type"] = "multiple_choice";
  config["repeats"] = 1;
  config["metadata"] = {{"version", version_number(task.version())}};
  return config;
}

Json run_config(const pb::JobRow& row, const TypedNames& names) {
  const pb::JobRequest& request = row.request();
  Json config{{"model", "hf"},
              {"model_args", model_args(row)},
              {"model_num_parameters", row.model().parameters()},
              {"model_dtype", row.model().dtype()},
              {"model_revision", names.revision},
              {"model_sha", row.model().commit()},
              {"batch_size", 1},
              {"batch_sizes", Json::array()}};
  const pb::ModelOptions& options = row.model().options();
  if (options.has_adapter()) config["peft_sha"] = options.adapter().commit();
  for (const char* key : {"device", "use_cache", "gen_kwargs"}) config[key] = nullptr;
  request.has_limit() ? void(config["limit"] = request.limit()) : void(config["limit"] = nullptr);
  config["bootstrap_iters"] = 100000;
  config["random_seed"] = 0;
  for (const char* seed : {"numpy_seed", "torch_seed", "fewshot_seed"}) config[seed] = 1234;
  return config;
}

Json about_muster(const pb::JobRow& row) {
  Json votes = Json::object(), references = Json::object();
  Json tolerance = Json::object(), ties = Json::object(), task_notes = Json::object();
  for (const auto& task : row.result().tasks()) {
    references[task.task()] = Json::array();
    for (const std::string& name : task.numeric_classes()) references[task.task()].push_back(name);
    votes[task.task()] = {{"wanted", task.wanted_votes()},
                          {"least", task.least_votes()},
                          {"items_below", task.items_below()}};
    // Without a tolerance no ties were counted, which is not the same as none.
    const bool is_measured = task.tolerance() > 0;
    tolerance[task.task()] = is_measured ? Json(task.tolerance()) : Json();
    ties[task.task()] = is_measured ? Json(task.ties()) : Json();
    task_notes[task.task()] = task.note();
  }
  Json classes = Json::array();
  for (const std::string& name : row.result().numeric_classes()) classes.push_back(name);
  return {
      {"version", MUSTER_VERSION},
      {"job", row.job()},
      {"run", row.run()},
      {"votes", std::move(votes)},
      {"redundancy", row.request().adaptive() ? Json("auto") : Json(row.request().redundancy())},
      {"reference_classes", std::move(references)},
      {"classes", std::move(classes)},
      {"note", row.result().note()},
      {"tolerance", std::move(tolerance)},
      {"ties", std::move(ties)},
      {"task_notes", std::move(task_notes)}};
}

const std::string& source_of(const pb::ModelPart& part) {
  return part.path().empty() ? part.name() : part.path();
}

std::string option_args(const pb::ModelOptions& options) {
  std::string args;
  if (!options.subfolder().empty()) args += ",subfolder=" + options.subfolder();
  if (!options.gguf_file().empty()) args += ",gguf_file=" + options.gguf_file();
  if (options.has_tokenizer()) args += ",tokenizer=" + source_of(options.tokenizer());
  if (options.has_adapter()) args += ",peft=" + source_of(options.adapter());
  if (options.max_length() > 0) args += ",max_length=" + std::to_string(options.max_length());
  if (options.has_add_bos_token()) {
    args += options.add_bos_token() ? ",add_bos_token=True" : ",add_bos_token=False";
  }
  if (options.has_prefix_token_id()) {
    args += ",prefix_token_id=" + std::to_string(options.prefix_token_id());
  }
  return args;
}

}  // namespace

std::string model_args(const pb::JobRow& row) {
  const pb::ModelPin& model = row.model();
  std::string args = "pretrained=" + (model.path().empty() ? model.name() : model.path());
  if (model.path().empty()) args += ",revision=" + model.commit();
  return args + ",dtype=" + model.dtype() + option_args(model.options());
}

TypedNames typed_names(const pb::JobRow& row) {
  const pb::ModelPin& model = row.model();
  TypedNames names{model.name(), "main", model.options().adapter().name()};
  if (!model.path().empty()) {
    if (!model.typed_name().empty()) names.model = model.typed_name();
    if (!model.revision().empty()) names.revision = model.revision();  // Shared from the Hub.
  } else if (!model.revision().empty()) {
    names.revision = model.revision();
  } else if (const auto asked = eval::parse_model_name(row.request().model())) {
    names.revision = asked->revision;  // Release 1 keeps the revision only in the request.
  }
  return names;
}

std::string folder_name(const std::string& name) {
  std::string out;
  bool follows_bad = false;
  for (char c : name) {
    const bool bad = std::string_view("<>:\"/\\|?*[]").find(c) != std::string_view::npos;
    if (!bad) {
      out += c;
    } else if (!follows_bad) {
      out += "__";
    }
    follows_bad = bad;
  }
  return out;
}

Json results_json(const pb::JobRow& row) { return results_json(row, typed_names(row)); }

Json results_json(const pb::JobRow& row, const TypedNames& names) {
  Json out;
  for (const char* key : {"results", "group_subtasks", "configs", "versions", "n-shot",
                          "higher_is_better", "n-samples"}) {
    out[key] = Json::object();
  }
  for (const auto& task : row.result().tasks()) {
    const std::string& name = task.task();
    out["results"][name] = task_results(task);
    out["configs"][name] = task_config(task);
    out["versions"][name] = version_number(task.version());
    out["n-shot"][name] = task.num_fewshot();
    for (const auto& metric : task.metrics()) out["higher_is_better"][name][metric.name()] = true;
    out["n-samples"][name] = {{"original", task.documents()}, {"effective", task.items()}};
  }
  out["config"] = run_config(row, names);
  out["git_hash"] = nullptr;
  out["date"] = static_cast<double>(row.accepted_at_ms()) / 1000.0;
  out["task_hashes"] = Json::object();
  out["model_source"] = "hf";
  out["model_name"] = names.result_name();
  out["model_name_sanitized"] = folder_name(names.result_name());
  for (const char* key : {"system_instruction", "system_instruction_sha", "fewshot_as_multiturn",
                          "chat_template", "chat_template_sha"}) {
    out[key] = nullptr;
  }
  out["total_evaluation_time_seconds"] = std::to_string(wire::seconds_taken(row));
  out["muster"] = about_muster(row);
  return out;
}

}  // namespace muster::results
