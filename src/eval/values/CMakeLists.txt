muster_library(eval_values DEPS muster_base muster_eval LIBS utf8proc)
