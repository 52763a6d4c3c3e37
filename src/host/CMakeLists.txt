muster_library(host FOLDERS grading imports judge lm_eval model scores subsets tasks
  DEPS muster_roles muster_eval muster_eval_answers muster_eval_files muster_eval_statistics muster_eval_values)
