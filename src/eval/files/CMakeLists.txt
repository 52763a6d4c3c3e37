muster_library(eval_files FOLDERS images parquet
  DEPS muster_base muster_eval muster_eval_answers muster_eval_values LIBS utf8proc z)
