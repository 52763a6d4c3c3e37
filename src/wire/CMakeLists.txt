muster_library(wire FOLDERS model pages records results runs
  DEPS muster_base muster_compat muster_eval muster_eval_pictures muster_proto LIBS fmt z sodium)
