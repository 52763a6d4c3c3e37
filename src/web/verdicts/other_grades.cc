#include "web/verdicts/other_grades.h"

#include <algorithm>
#include <string>

#include "wire/results/grades.h"

namespace muster::web {
namespace {

constexpr size_t kMaxOtherGradings = 20;

Json other_grade_json(const std::string& scorer, const pb::Grade& grade, const ItemView& item) {
  Json json{{"cause", wire::miss_name(grade.miss())}, {"scorer", scorer}};
  if (item.text != TextStatus::kPrivate)
    json.update({{"answer", grade.answer()}, {"reason", grade.reason()}});
  return json;
}

}  // namespace

Result<Json> other_grades_json(io::Archive& archive, const pb::JobRow& run,
                               const RunGradings& gradings, const ItemView& item) {
  Json all = Json::array();
  const auto number = static_cast<uint32_t>(item.number);
  const std::string& task = item.task->task();
  for (size_t i = 0; i < std::min(gradings.stored.size(), kMaxOtherGradings); ++i) {
    const pb::GradingInfo& info = gradings.stored[i].info();
    if (info.id() == gradings.shown) continue;
    MUSTER_TRY(const pb::ItemScores grades,
               archive.grades(run.job(), run.run(), info.id(), task, number, number + 1));
    if (const auto index = static_cast<int>(number - grades.first()); index < grades.items_size())
      all.push_back(other_grade_json(info.scorer(), grades.items(index).grade(), item));
  }
  const auto own = gradings.own_scorers.find(task);
  if (!item.task->has_grading() || own == gradings.own_scorers.end()) return all;
  MUSTER_TRY(const auto chunks, archive.items(run.job(), run.run(), task, number, number + 1));
  for (const io::KeptChunk& kept : chunks) {
    const auto index = static_cast<int>(number - kept.chunk.first());
    if (index >= 0 && index < kept.chunk.results_size() && kept.chunk.results(index).has_grade())
      all.push_back(other_grade_json(own->second, kept.chunk.results(index).grade(), item));
  }
  return all;
}

}  // namespace muster::web
