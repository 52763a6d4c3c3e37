muster_library(engine_math DEPS muster_base)
