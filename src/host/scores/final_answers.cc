#include "host/scores/final_answers.h"

#include <utility>

#include "eval/repeats.h"
#include "eval/tasks/evaluate.h"
#include "eval/thinking.h"
#include "wire/pages/item_requests.h"
#include "wire/route.h"
#include "wire/runs/file_facts.h"
#include "wire/segments.h"

namespace muster::host {
namespace {

pb::Miss obstacle_of(const eval::Request& request, const eval::Response& answer,
                     pb::Ending ending) {
  if (eval::has_unfinished_thinking(request.generation, answer))
    return pb::MISS_UNFINISHED_THINKING;
  return ending == pb::ENDING_LIMIT ? pb::MISS_CUT_AT_LIMIT : pb::MISS_NONE;
}

// A served text lacks its stop string, so it may have been any of them.
std::string ending_stop_string(const eval::Generation& generation, const eval::Response& answer,
                               pb::Ending ending, bool is_private) {
  if (ending != pb::ENDING_STOP_STRING) return "";
  const std::string text(eval::split_thinking(generation, answer).answer);
  size_t first = std::string::npos;
  std::string found;
  for (const std::string& stop : generation.until) {
    const size_t at = text.find(stop);
    if (at > first) continue;
    if (std::exchange(first, at) != at) found.clear();
    const bool is_shown = !is_private || stop.find_first_not_of(" \t\r\n") == std::string::npos;
    found.append(found.empty() ? "" : " or ")
        .append(is_shown ? Json(stop).dump(-1, ' ', false, Json::error_handler_t::replace)
                         : "of the task");
  }
  return found;
}

}  // namespace

Result<AnsweredTask> final_answers(const AnsweredPart& part,
                                   const std::vector<roles::Responses>& settled,
                                   const pb::JobRow& run) {
  const eval::TaskData& task = part.data();
  AnsweredTask answered{.data = &task,
                        .rounds = eval::samples_per_document(task, run.request().repeats())};
  answered.kind = wire::file_facts(run.request(), task.task).target_kind();
  // On a pool, a result's notes have more readers than an upload's texts.
  const wire::Route route = wire::route_of(run);
  const bool are_stops_private = route.is_upload() && route.answered_by == wire::AnsweredBy::kPool;
  if (task.items.size() % answered.rounds != 0)
    return fail(Code::kDataLoss, task.task + ": the items do not match --repeats");
  for (size_t i = 0; i < task.items.size(); ++i) {
    const std::vector<eval::Request> requests = task.items.read(i, eval::Detail::kScoring).requests;
    std::vector<pb::Response> whole = settled[part.indices()[i]].whole();
    for (pb::Response& response : whole)
      response = wire::without_voting_fields(std::move(response));
    auto& answers = answered.answers.emplace_back(wire::to_responses(whole));
    if (answers.size() != requests.size())
      return fail(Code::kDataLoss, task.task + ": the answers do not match the requests");
    if (requests.size() == 1 && requests.front().kind == eval::Kind::kGenerate) {
      answered.obstacles.push_back(
          obstacle_of(requests.front(), answers.front(), whole.front().ending()));
      answered.stops.push_back(ending_stop_string(requests.front().generation, answers.front(),
                                                  whole.front().ending(), are_stops_private));
    }
    for (size_t j = 0; j < answers.size(); ++j) {
      answers[j].text = eval::answer_text(requests[j].generation, answers[j]);
      answers[j].text.shrink_to_fit();
      answers[j].answer_offset = 0;
    }
  }
  return answered;
}

}  // namespace muster::host
