muster_library(eval_values DEPS muster_base LIBS utf8proc)
