muster_library(host FOLDERS lm_eval model scores tasks
  DEPS muster_roles muster_eval)
