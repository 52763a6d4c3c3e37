#include "results/samples_file.h"

#include "base/check.h"
#include "base/digest.h"
#include "eval/metric.h"
#include "eval/task.h"

namespace muster::results {
namespace {

// lm-eval turns each number and truth value into text, as Python writes them.
Json words_of(const pb::Response& response) {
  return Json::array(
      {Json(response.loglikelihood()).dump(), response.is_greedy() ? "True" : "False"});
}

struct SampleHashes {
  std::string doc, prompt, target;
};

SampleHashes hashes_of(const eval::Item& item) {
  return {sha256(item.doc.dump(2)).hex(),
          sha256(item.requests.empty() ? "" : item.requests.front().context).hex(),
          sha256(std::to_string(item.gold)).hex()};
}

}  // namespace

std::string task_hash(const std::vector<eval::Item>& items) {
  std::string all;
  for (const eval::Item& item : items) {
    const SampleHashes hashes = hashes_of(item);
    all.append(hashes.doc).append(hashes.prompt).append(hashes.target);
  }
  return sha256(all).hex();
}

std::string sample_line(const eval::Item& item, const pb::ItemResult& result) {
  MUSTER_CHECK(static_cast<size_t>(result.responses_size()) == item.requests.size());
  std::vector<eval::Response> responses;
  Json arguments = Json::object(), said = Json::array(), filtered = Json::array();
  for (size_t i = 0; i < item.requests.size(); ++i) {
    const pb::Response& response = result.responses(static_cast<int>(i));
    responses.push_back({response.loglikelihood(), response.is_greedy()});
    arguments["gen_args_" + std::to_string(i)] = {{"arg_0", item.requests[i].context},
                                                  {"arg_1", item.requests[i].continuation}};
    said.push_back(Json::array({words_of(response)}));
    filtered.push_back(words_of(response));
  }
  const std::string target = std::to_string(item.gold);
  const SampleHashes hashes = hashes_of(item);
  const eval::ItemScore score = eval::score_item(item, responses);
  return Json{{"doc_id", item.doc_id},
              {"doc", item.doc},
              {"target", target},
              {"arguments", std::move(arguments)},
              {"resps", std::move(said)},
              {"filtered_resps", std::move(filtered)},
              {"filter", "none"},
              {"metrics", {"acc", "acc_norm"}},
              {"doc_hash", hashes.doc},
              {"prompt_hash", hashes.prompt},
              {"target_hash", hashes.target},
              {"acc", score.acc},
              {"acc_norm", score.acc_norm}}
      .dump();
}

Result<std::vector<eval::Item>> asked_items(const std::string& name, int64_t shots, size_t items,
                                            std::string_view digest) {
  MUSTER_TRY(const eval::Task* task, eval::find_task(name));
  const auto asked = task->fewshot_fixed ? std::nullopt : std::optional(shots);
  MUSTER_TRY(auto built, eval::build_items(*task, {static_cast<double>(items), asked}));
  std::vector<Digest> digests;
  for (const eval::Item& item : built) digests.push_back(eval::request_digest(item.requests));
  if (built.size() == items && eval::frozen_digest(digests).view() == digest) return built;
  return fail(Code::kUnsupported, name +
                                      " was run with the prompts of another release of muster; use "
                                      "that release to write its samples");
}

Result<std::string> sample_lines(const std::vector<eval::Item>& asked, const pb::ItemChunk& chunk) {
  std::string lines;
  size_t number = chunk.first();
  for (const pb::ItemResult& result : chunk.results()) {
    if (number >= asked.size() ||
        static_cast<size_t>(result.responses_size()) != asked[number].requests.size()) {
      return fail(
          Code::kDataLoss,
          "item " + std::to_string(number) + " of " + chunk.task() +
              " has a different number of answers than requests; run the job again with --force");
    }
    lines += sample_line(asked[number++], result) + "\n";
  }
  return lines;
}

}  // namespace muster::results
