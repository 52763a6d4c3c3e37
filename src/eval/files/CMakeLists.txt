muster_library(eval_files DEPS muster_base muster_eval muster_eval_answers LIBS utf8proc z)
