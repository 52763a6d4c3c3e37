#include "results/samples_file.h"

#include <algorithm>

#include "base/digest.h"
#include "eval/documents_digest.h"
#include "eval/metric.h"
#include "eval/tasks/evaluate.h"
#include "wire/pages/item_requests.h"
#include "wire/results/metric_traits.h"

namespace muster::results {
namespace {

std::vector<std::string> filters_of(const eval::Scoring& scoring, const pb::TaskResult& result) {
  std::vector<std::string> filters;
  const auto add = [&](const std::string& name) {
    if (std::count(filters.begin(), filters.end(), name) == 0) filters.push_back(name);
  };
  for (const eval::Metric& metric : scoring.metrics) add(metric.filter.name);
  for (const pb::Metric& metric : result.metrics())
    add(wire::split_metric_name(metric.name()).filter);
  if (filters.empty()) add("none");
  return filters;
}

// Whether an item is the last of its document. In an unscored upload, doc_id is only a label.
bool ends_document(const eval::TaskData& task, const pb::TaskResult& result, size_t number) {
  return result.evaluated_documents() == 0 || number + 1 == task.items.size() ||
         task.items[number].doc_id != task.items[number + 1].doc_id;
}

const std::string& first_argument(const eval::Request& request) {
  return request.kind == eval::Kind::kRolling ? request.continuation : request.context;
}

Json arguments_of(const eval::TaskData& task, const eval::Request& request) {
  Json arguments{{"arg_0", first_argument(request)}};
  if (request.kind == eval::Kind::kLoglikelihood) arguments["arg_1"] = request.continuation;
  if (request.kind != eval::Kind::kGenerate) return arguments;
  const Json& configured = get_or_null(task.config, "generation_kwargs");
  arguments["arg_1"] = configured.is_object()
                           ? configured
                           : Json{{"until", request.generation.until},
                                  {"max_gen_toks", request.generation.max_tokens}};
  return arguments;
}

// lm-eval writes every number and truth value of a response as a string.
Json response_json(const eval::Request& request, const eval::Response& response) {
  if (request.kind == eval::Kind::kGenerate) return eval::answer_text(request.generation, response);
  Json loglikelihood = Json(response.loglikelihood).dump();
  if (request.kind == eval::Kind::kRolling) return loglikelihood;
  return Json::array({std::move(loglikelihood), response.is_greedy ? "True" : "False"});
}

// NAME_raw differs from NAME only in how the items' values are aggregated.
std::string sample_metric_name(const eval::Metric& metric) {
  constexpr std::string_view kRaw = "_raw";
  return metric.name.substr(0,
                            metric.name.size() - (metric.name.ends_with(kRaw) ? kRaw.size() : 0));
}

Json sample_metric_value(const eval::Metric& metric, const eval::Item& item, double value) {
  if (metric.aggregation == eval::Aggregation::kWordPerplexity) {
    return Json::array({value, item.words});
  }
  if (metric.aggregation == eval::Aggregation::kBytePerplexity ||
      metric.aggregation == eval::Aggregation::kBitsPerByte) {
    return Json::array({value, item.bytes});
  }
  return metric.measure == eval::Measure::kGreedy ? Json(static_cast<int>(value)) : Json(value);
}

Json sample_hashes(const eval::Item& item) {
  const std::string_view prompt =
      item.requests.empty() ? std::string_view() : first_argument(item.requests.front());
  return {{"doc_hash", eval::document_hash(item.doc).hex()},
          {"prompt_hash", sha256(prompt).hex()},
          {"target_hash", sha256(item.target).hex()}};
}

bool has_same_texts(const eval::Item& a, const eval::Item& b) {
  return std::equal(a.requests.begin(), a.requests.end(), b.requests.begin(), b.requests.end(),
                    [](const eval::Request& x, const eval::Request& y) {
                      return x.context == y.context && x.continuation == y.continuation;
                    });
}

// Collects the items of one document into its line under one filter.
class SampleLine {
 public:
  SampleLine(const eval::TaskData& task, const pb::TaskResult& result, const std::string& filter,
             const eval::Item& first)
      : task_(task),
        result_(result),
        filter_(filter),
        line_{{"doc_id", first.doc_id}, {"doc", first.doc},
              {"target", first.target}, {"arguments", Json::object()},
              {"resps", Json::array()}, {"filtered_resps", Json::array()},
              {"filter", filter},       {"metrics", Json::array()}},
        values_(static_cast<size_t>(result.metrics_size())) {
    line_.update(sample_hashes(first));
  }

  // `answered` has a response for each of the item's requests.
  void add(const eval::Item& item, const pb::ItemResult& answered) {
    const std::vector<eval::Response> responses = wire::to_responses(answered.responses());
    const bool is_repeat = previous_ && has_same_texts(*previous_, item);
    const size_t first = line_["resps"].size() - (is_repeat ? responses.size() : 0);
    previous_ = item;
    for (size_t i = 0; i < responses.size(); ++i) {
      const eval::Request& request = item.requests[i];
      add_response(first + i, request, response_json(request, responses[i]), answered);
      if (!request.generation.thinks()) continue;
      line_["thinking"][first + i].push_back(eval::split_thinking(true, responses[i]).thinking);
    }
    if (!has_stored_metrics(task_.scoring, result_)) return add_judged_metrics(item, answered);
    for (size_t i = 0; i < values_.size(); ++i) {
      if (const auto value = stored_value(result_.metrics(static_cast<int>(i)), answered))
        values_[i].push_back(*value);
    }
  }

  // The line with its end.
  std::string finish() {
    for (size_t i = 0; i < values_.size(); ++i) {
      const auto name = wire::split_metric_name(result_.metrics(static_cast<int>(i)).name());
      if (name.filter == filter_ && !values_[i].empty())
        add_metric(name.metric, eval::mean(values_[i]));
    }
    return line_.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
  }

 private:
  void add_response(size_t index, const eval::Request& request, Json response,
                    const pb::ItemResult& answered) {
    line_["arguments"].emplace("gen_args_" + std::to_string(index), arguments_of(task_, request));
    line_["resps"][index].push_back(response);
    if (request.kind == eval::Kind::kGenerate) {
      const auto text = response.get<std::string>();
      response = filter_answer(task_.scoring, result_, answered, filter_, text).value_or(text);
    }
    // A filter reduces a task's own repeats to one answer, whereas --repeats scores every sample.
    Json& filtered = line_["filtered_resps"][index];
    if (result_.repeats() > 1) {
      filtered.push_back(std::move(response));
    } else if (filtered.is_null()) {
      filtered = std::move(response);
    }
  }

  void add_judged_metrics(const eval::Item& item, const pb::ItemResult& answered) {
    const std::vector<double> values = item_values(task_.scoring, item, answered);
    for (size_t i = 0; i < values.size(); ++i) {
      const eval::Metric& metric = task_.scoring.metrics[i];
      if (metric.filter.name != filter_) continue;
      add_metric(sample_metric_name(metric), sample_metric_value(metric, item, values[i]));
    }
  }

  void add_metric(const std::string& name, Json value) {
    if (line_.contains(name)) return;
    line_["metrics"].push_back(name);
    line_[name] = std::move(value);
  }

  const eval::TaskData& task_;
  const pb::TaskResult& result_;
  const std::string& filter_;
  Json line_;
  std::vector<std::vector<double>> values_;  // By metric of the result, then by item.
  std::optional<eval::Item> previous_;
};

const pb::ItemResult* result_in_chunk(const pb::ItemChunk& chunk, size_t number) {
  const bool has_it =
      number >= chunk.first() && number - chunk.first() < static_cast<size_t>(chunk.results_size());
  return has_it ? &chunk.results(static_cast<int>(number - chunk.first())) : nullptr;
}

}  // namespace

Status write_sample_lines(const eval::TaskData& task, const pb::TaskResult& result,
                          const ChunkReader& read, const Sink& sink) {
  pb::ItemChunk chunk;
  for (const std::string& filter : filters_of(task.scoring, result)) {
    std::optional<SampleLine> line;
    for (size_t number = 0; number < task.items.size(); ++number) {
      if (result_in_chunk(chunk, number) == nullptr) {
        MUSTER_TRY(chunk, read(static_cast<uint32_t>(number)));
      }
      const eval::Item& item = task.items[number];
      const pb::ItemResult* answered = result_in_chunk(chunk, number);
      if (answered == nullptr || answered->responses_size() != std::ssize(item.requests)) {
        return fail(Code::kDataLoss,
                    "the stored answers to item " + std::to_string(number) + " of " + task.task +
                        " do not match its requests; run the job again with --force");
      }
      if (!line) line.emplace(task, result, filter, item);
      line->add(item, *answered);
      if (!ends_document(task, result, number)) continue;
      MUSTER_TRY_STATUS(sink(line->finish()));
      line.reset();
    }
  }
  return {};
}

std::string task_hash(const eval::TaskData& task, const pb::TaskResult& result) {
  std::string of_one_filter;
  for (size_t number = 0; number < task.items.size(); ++number) {
    if (number > 0 && !ends_document(task, result, number - 1)) continue;
    for (const Json& hash : sample_hashes(task.items[number]))
      of_one_filter += hash.get<std::string>();
  }
  Hasher hasher;
  for (size_t left = filters_of(task.scoring, result).size(); left > 0; --left)
    hasher.add(of_one_filter);
  return hasher.finish_sha256().hex();
}

}  // namespace muster::results
