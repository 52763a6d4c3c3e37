#include "host/scores/lm_eval_scorer.h"

#include <utility>

#include "host/lm_eval/lm_eval.h"
#include "host/lm_eval/step_request.h"
#include "host/scores/score_report.h"

namespace muster::host {
namespace {

Json answered_round(const eval::Item& item, const std::vector<eval::Response>& answers) {
  Json round = Json::array();
  for (const eval::Response& answer : answers) {
    round.push_back(
        item.requests.front().kind == eval::Kind::kGenerate
            ? Json{{"text", answer.text}}
            : Json{{"loglikelihood", answer.loglikelihood}, {"is_greedy", answer.is_greedy}});
  }
  return round;
}

Status write_answer_lines(const std::vector<AnsweredTask>& tasks, const Sink& sink) {
  for (const AnsweredTask& task : tasks) {
    for (size_t first = 0; first < task.answers.size(); first += task.rounds) {
      const eval::Item& item = task.data->items[first];
      Json line{{"task", task.data->task}, {"doc_id", item.doc_id}, {"doc", item.doc}};
      if (item.doc.empty()) line["target"] = item.target;
      for (size_t i = first; i < first + task.rounds; ++i)
        line["rounds"].push_back(answered_round(item, task.answers[i]));
      MUSTER_TRY_STATUS(sink(line.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"));
    }
  }
  return {};
}

}  // namespace

Scorer lm_eval_scorer(const LmEvalSettings& settings, const pb::JobRow& job) {
  return [&settings, &job](const std::vector<AnsweredTask>& tasks) -> Result<JobScores> {
    MUSTER_TRY(const Json request, step_request(settings, job));
    MUSTER_TRY(const auto process, TaskProcess::prepare());
    const auto write = [&](const Sink& sink) { return write_answer_lines(tasks, sink); };
    MUSTER_TRY_STATUS(write_file_atomically(process.file("answers.jsonl"), write));
    MUSTER_TRY(const Json reply, process.run(settings, "score", request));
    MUSTER_TRY(ScoreReport report, read_score_report(reply));
    MUSTER_TRY_STATUS(
        check_lm_eval_version(job, report.source.substr(report.source.rfind(' ') + 1)));
    return std::move(report.scores);
  };
}

}  // namespace muster::host
