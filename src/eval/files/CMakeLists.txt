muster_library(eval_files DEPS muster_base muster_eval LIBS utf8proc)
