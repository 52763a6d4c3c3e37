muster_library(eval_answers DEPS muster_base LIBS utf8proc)
