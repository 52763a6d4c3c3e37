#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "io/database/jobs/archive.h"
#include "results/comparison/rules_editions.h"
#include "results/comparison/run_comparison.h"
#include "web/verdicts/current_rules.h"

namespace muster::web {

// Scores the stored answers of compared runs again, if different editions of the rules have scored
// them. That takes a pass over all texts, so it keeps the last few runs. Thread-safe.
class RegradedRuns {
 public:
  explicit RegradedRuns(CurrentRules rules) : rules_(std::move(rules)) {}

  // As results::AnswerReader::regrade. It does nothing unless `may_read` accepts every task that it
  // would score. Errors are those of Archive.
  Result<results::Regrading> regrade(io::Archive& archive, results::RunItems& run,
                                     const std::function<bool(const pb::TaskResult&)>& may_read);

 private:
  struct Entry {
    std::string key;
    pb::JobResult result;
    std::vector<pb::ItemScores> scores;
    std::vector<std::string> failed_tasks;
  };

  Result<std::shared_ptr<const Entry>> regraded(io::Archive& archive, const pb::JobRow& run);

  const CurrentRules rules_;
  std::mutex mutex_;
  std::deque<std::shared_ptr<const Entry>> entries_;  // The latest first.
};

}  // namespace muster::web
