#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/hex.h"
#include "base/json.h"
#include "io/database/jobs/archive.h"
#include "web/api/routes.h"
#include "web/board/shared_board.h"
#include "web/http/kept_replies.h"
#include "web/live/event_log.h"
#include "web/live/pool_now.h"
#include "web/verdicts/current_rules.h"
#include "web/verdicts/verdict_choice.h"

namespace muster::web {

class Accounts;
class Downloads;
struct Caller;

// What the API says, and whom it asks (docs/openapi.json describes every answer). All of it may be
// asked on several threads.
struct ApiSources {
  io::Archive& archive;
  Boards& boards;
  EventLog& events;
  KeptReplies& kept;
  Accounts& accounts;
  const Downloads& downloads;
  std::function<std::shared_ptr<const PoolNow>()> now;  // Null: nothing was heard yet.
  std::function<std::string()> silence;                 // Why not.
  std::function<Json()> settled;                        // The newest item; null: none is known.
  CurrentRules current_rules{};
};

// Below /api/v1. What is named in `sources` outlives the object.
Routes api_routes(const ApiSources& sources);

// The routes of each part of it.
void add_pool_routes(Routes& routes, const ApiSources& sources);
void add_job_routes(Routes& routes, const ApiSources& sources);
void add_job_act_routes(Routes& routes, const ApiSources& sources);
void add_job_change_routes(Routes& routes, const ApiSources& sources);
void add_machine_routes(Routes& routes, const ApiSources& sources);
void add_item_routes(Routes& routes, const ApiSources& sources);
void add_image_routes(Routes& routes, const ApiSources& sources);
void add_compare_routes(Routes& routes, const ApiSources& sources);
void add_board_routes(Routes& routes, const ApiSources& sources);
void add_lab_board_routes(Routes& routes, const ApiSources& sources);
void add_checkpoint_routes(Routes& routes, const ApiSources& sources);
void add_experiment_routes(Routes& routes, const ApiSources& sources);
void add_ranking_routes(Routes& routes, const ApiSources& sources);
void add_model_routes(Routes& routes, const ApiSources& sources);
void add_reference_routes(Routes& routes, const ApiSources& sources);
void add_download_routes(Routes& routes, const ApiSources& sources);

// Whether it may be the id of a job or machine: 16 hex digits.
inline bool is_id(std::string_view text) { return is_hex(text, 16); }

// A run with all that its page shows; `caller` decides what may be done with it. `link_keys` are
// those of the request (accounts/request_keys.h).
tl::expected<Json, Problem> run_detail(const ApiSources& sources, const Captured& captured,
                                       const std::optional<Caller>& caller,
                                       std::string_view link_keys = "",
                                       const VerdictChoice& verdict = {});

// The pool at its last look, or the problem that there was none.
tl::expected<std::shared_ptr<const PoolNow>, Problem> pool_now(const ApiSources& sources);

}  // namespace muster::web

// MUSTER_ANSWER(auto x, f());  declares x, or answers with f's error.
#define MUSTER_ANSWER(declaration, expression) \
  MUSTER_ANSWER_INNER(MUSTER_CONCAT(muster_answer_, __LINE__), declaration, expression)
// MUSTER_ANSWER_CHECK(parameters);  answers with what is wrong with them, if anything.
#define MUSTER_ANSWER_CHECK(parameters)                                    \
  do {                                                                     \
    if (auto muster_checked = (parameters).check(); !muster_checked) {     \
      return ::muster::web::to_problem(std::move(muster_checked).error()); \
    }                                                                      \
  } while (false)
// MUSTER_ANSWER_DONE(f());  answers with f's error, if any.
#define MUSTER_ANSWER_DONE(expression)                                  \
  do {                                                                  \
    if (auto muster_done = (expression); !muster_done) {                \
      return ::muster::web::to_problem(std::move(muster_done).error()); \
    }                                                                   \
  } while (false)
#define MUSTER_ANSWER_INNER(temporary, declaration, expression)                   \
  auto temporary = (expression);                                                  \
  if (!temporary) return ::muster::web::to_problem(std::move(temporary).error()); \
  declaration = *std::move(temporary)
