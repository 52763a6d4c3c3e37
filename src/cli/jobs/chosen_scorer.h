#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "cli/flags/scorer_flag.h"
#include "cli/flags/server_address.h"
#include "cli/jobs/served_judge.h"
#include "client/judge.h"
#include "client/rescoring.h"
#include "client/weights_sharing.h"
#include "eval/files/column_use.h"

namespace muster::cli {

inline constexpr char kPoolAsReceiver[] = "the pool's server and lenders";

// What --scorer selects: rules, a function or a judge.
struct ChosenScorer {
  host::Grading grading;               // Without the judge, which needs a pool.
  std::optional<client::Judge> judge;  // One that runs on a pool.
  std::shared_ptr<ServedJudge> served_judge;
  std::string rubric;
  bool hides_images = false;  // The user has passed --image_column ''.
  // The user has agreed that the images of the runs go to a served judge. A pool's judge needs no
  // consent for a run, whose images that pool already has.
  bool may_send_images = false;
  std::optional<client::ShareOptions> share, cache;  // For the judge's weights, as in RunPlan.

  // kInvalidArgument: the flags do not fit together. `run` has the settings of a judge's job.
  // `evaluated` is as in ServedJudge::prepare().
  static Result<ChosenScorer> from_flags(const ScorerFlags& flags, const client::RunOptions& run,
                                         const std::string& proxy,
                                         const served::BaseUrl* evaluated = nullptr);

  [[nodiscard]] bool has_judge() const { return judge || served_judge; }
  [[nodiscard]] bool is_automatic() const { return grading.is_automatic() && !has_judge(); }

  [[nodiscard]] bool shows_images() const { return !rubric.empty() && !hides_images; }
  // Who gets the images because of the judge, as in eval::files::ImageUse.
  [[nodiscard]] std::string image_receivers() const;
  // kUnsupported if the judge needs images, and is known to read none.
  [[nodiscard]] Status check_reads_images() const;

  // Adds what a judge wants of a file's columns.
  void add_column_use(eval::files::ColumnUse& use) const;
  // kUnsupported if a judge would need the targets that the task or file `name` lacks.
  [[nodiscard]] Status check_needs_no_targets(const std::string& name) const;

  // The grading, with a judge that runs on `pool`. `run` has the texts, and is null for a file. The
  // result refers to both, and to this object.
  [[nodiscard]] host::Grading on(client::PoolClient& pool, const pb::JobRow* run) const;
  // The same, if `judge` is not set.
  [[nodiscard]] host::Grading without_pool(const pb::JobRow* run) const;
  [[nodiscard]] host::Grading with_judge(host::AskJudge ask,
                                         std::function<void(const std::string&)> on_news) const;
};

// For the commands that grade existing texts. If the flags name a judge and `is_local` is set, a
// pool on this machine runs during `work`, and `server` is changed to its address.
Status with_chosen_scorer(const ScorerFlags& flags, ServerAddress& server, bool is_local,
                          const std::function<Status(const ChosenScorer&)>& work);

}  // namespace muster::cli
