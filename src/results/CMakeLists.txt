muster_library(results FOLDERS comparison ranking report summary
  DEPS muster_base muster_eval muster_eval_answers muster_eval_files muster_eval_statistics muster_eval_values muster_wire LIBS fmt)
