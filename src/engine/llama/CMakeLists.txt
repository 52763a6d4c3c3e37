# Only llama.cpp's headers are needed here. The program loads the library when it runs.
set(source "${CMAKE_SOURCE_DIR}/build/deps/llama-source")
if(NOT EXISTS "${source}/include/llama.h")
  message(FATAL_ERROR "${source} is missing; run ./dev build, which installs it")
endif()
muster_library(engine_llama DEPS muster_engine_program LIBS ${CMAKE_DL_LIBS})
target_include_directories(muster_engine_llama SYSTEM PUBLIC "${source}/include" "${source}/ggml/include")
