muster_library(roles_server FOLDERS lending state
  DEPS muster_roles muster_eval muster_eval_answers)
