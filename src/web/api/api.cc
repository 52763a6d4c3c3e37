#include "web/api/api.h"

#include "web/api/account_routes.h"
#include "web/http/json_reply.h"

namespace muster::web {

Routes api_routes(const ApiSources& sources) {
  Routes routes;
  add_pool_routes(routes, sources);
  add_job_routes(routes, sources);
  add_job_change_routes(routes, sources);
  add_item_routes(routes, sources);
  add_image_routes(routes, sources);
  add_compare_routes(routes, sources);
  add_board_routes(routes, sources);
  add_lab_board_routes(routes, sources);
  add_checkpoint_routes(routes, sources);
  add_experiment_routes(routes, sources);
  add_ranking_routes(routes, sources);
  add_model_routes(routes, sources);
  add_reference_routes(routes, sources);
  add_session_route(routes, sources);
  if (sources.accounts.policy().is_local()) return routes;
  add_job_act_routes(routes, sources);
  add_machine_routes(routes, sources);
  add_download_routes(routes, sources);
  add_sign_in_routes(routes, sources);
  add_me_routes(routes, sources);
  add_token_routes(routes, sources);
  add_people_routes(routes, sources);
  add_admission_routes(routes, sources);
  add_mail_routes(routes, sources);
  add_operator_routes(routes, sources);
  return routes;
}

tl::expected<std::shared_ptr<const PoolNow>, Problem> pool_now(const ApiSources& sources) {
  auto now = sources.now();
  if (now) return now;
  const std::string why = sources.silence();
  return problem(
      ProblemKind::kUnavailable,
      why.empty() ? "The pool's server has not responded yet. Try again in a moment." : why);
}

}  // namespace muster::web
