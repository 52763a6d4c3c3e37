muster_library(wire DEPS muster_base muster_eval muster_proto LIBS z sodium)
