#include "eval/tasks/subset.h"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>

#include "base/digest.h"

namespace muster::eval {
namespace {

// The first 53 bits of a SHA-256, as a number from 0 up to 1.
double hash_fraction(const std::string& salt, const std::string& key) {
  const Digest digest = sha256(salt + "\n" + key);
  uint64_t bits = 0;
  for (size_t i = 0; i < sizeof bits; ++i) bits = bits << 8U | digest.bytes[i];
  return std::ldexp(static_cast<double>(bits >> 11U), -53);
}

Result<int64_t> subset_count(const Json& json, const char* key) {
  MUSTER_TRY(const int64_t count, get_int(json, key));
  if (count >= 1 && count <= INT32_MAX) return count;
  return fail(Code::kDataLoss, std::string(key) + " must be 1 to " + std::to_string(INT32_MAX));
}

}  // namespace

std::vector<std::vector<bool>> draw_questions(std::span<const Stratum> strata, size_t count) {
  std::vector<std::tuple<double, size_t, size_t>> positions;  // With the stratum and the question.
  std::vector<std::vector<bool>> drawn;
  for (const Stratum& stratum : strata) {
    std::vector<std::pair<double, size_t>> order;
    for (const int64_t row : stratum.first_rows)
      order.emplace_back(hash_fraction(stratum.salt, std::to_string(row)), order.size());
    std::ranges::sort(order);
    const double offset = hash_fraction(stratum.salt, "offset");
    for (size_t rank = 0; rank < order.size(); ++rank) {
      const double position =
          (static_cast<double>(rank) + offset) / static_cast<double>(order.size());
      positions.emplace_back(position, drawn.size(), order[rank].second);
    }
    drawn.emplace_back(order.size());
  }
  std::ranges::sort(positions);
  positions.resize(std::min(count, positions.size()));
  for (const auto& [position, stratum, question] : positions) drawn[stratum][question] = true;
  return drawn;
}

Json to_json(const Subset& subset) {
  Json omitted = Json::array();
  for (const Subset::OmittedTask& one : subset.omitted) {
    omitted.push_back(
        {{"task", one.task}, {"documents", one.documents}, {"questions", one.questions}});
  }
  return {{"questions", subset.questions},
          {"drawn", subset.drawn},
          {"omitted", std::move(omitted)},
          {"targets", subset.targets}};
}

Result<Subset> subset_from_json(const Json& json) {
  Subset subset;
  MUSTER_TRY(subset.questions, subset_count(json, "questions"));
  MUSTER_TRY(subset.drawn, subset_count(json, "drawn"));
  if (subset.drawn > subset.questions)
    return fail(Code::kDataLoss, "more questions are drawn than the task has");
  for (const Json& entry : get_or_null(json, "omitted")) {
    Subset::OmittedTask& one = subset.omitted.emplace_back();
    MUSTER_TRY(one.task, get_string(entry, "task"));
    MUSTER_TRY(one.documents, subset_count(entry, "documents"));
    MUSTER_TRY(one.questions, subset_count(entry, "questions"));
  }
  subset.targets = get_or_null(json, "targets");
  return subset;
}

}  // namespace muster::eval
