#include "wire/results/task_answers.h"

#include "base/check.h"

namespace muster::wire {

TaskAnswers view_of_answers(const eval::ItemList& items,
                            const std::vector<const pb::ItemResult*>& answers) {
  MUSTER_CHECK(answers.size() == items.size());
  const auto facts = items.facts();
  TaskAnswers view;
  for (size_t i = 0; i < answers.size(); ++i) {
    AnswerOutline& item = view.items.emplace_back();
    item.facts = &(*facts)[i];
    if (answers[i]->responses().empty()) continue;
    item.response = &answers[i]->responses(0);
    item.is_ended_by_limit = item.response->ending() == pb::ENDING_LIMIT;
    item.prompt_cut_to = item.response->cut_to();
  }
  // The capture keeps alive the facts that the outlines point to.
  view.asked = [items, facts](size_t i) {
    return items.read(i, eval::Detail::kScoring).requests.front().generation;
  };
  view.text = [answers](size_t i) { return SharedBytes(nullptr, answers[i]->responses(0).text()); };
  view.whole = [answers](size_t i) { return answers[i]->responses(0); };
  return view;
}

}  // namespace muster::wire
