muster_library(results FOLDERS comparison ranking report
  DEPS muster_base muster_eval muster_eval_files muster_eval_statistics muster_wire)
