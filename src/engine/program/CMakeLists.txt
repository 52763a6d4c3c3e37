muster_library(engine_program DEPS muster_base muster_engine_cores muster_engine_generation LIBS spdlog::spdlog CLI11::CLI11)
