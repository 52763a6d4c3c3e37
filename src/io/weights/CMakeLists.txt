muster_library(io_weights DEPS muster_io)
