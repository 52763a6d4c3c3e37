cmake_minimum_required(VERSION 3.25)
# src/wire/release.h counts these.
project(muster VERSION 0.5.0 LANGUAGES CXX)

option(MUSTER_SANITIZE "Build the unit and interaction tests with address and UB sanitizers" OFF)
option(MUSTER_FUZZ "With MUSTER_SANITIZE and clang: the fuzz targets find their way by coverage" OFF)
option(MUSTER_TESTS "Build the tests, too" ON)
option(MUSTER_ALL_TESTS "Build the unit and interaction tests without sanitizers, too" OFF)
option(MUSTER_SIM_ONLY "Only what the simulator needs: no gRPC" OFF)
option(MUSTER_ENGINE_ONLY "Only muster-engine: no gRPC, protobuf or Arrow" OFF)
option(MUSTER_DEMO "Optimize only the engine, and leave out the simulator" OFF)
option(MUSTER_WERROR "Enable compiler warnings, as errors" ON)
# The sanitizers and the simulator do without gRPC.
set(MUSTER_WHOLE ON)
if(MUSTER_ENGINE_ONLY)
  set(MUSTER_TESTS OFF)
endif()
if(MUSTER_SANITIZE OR MUSTER_SIM_ONLY)
  set(MUSTER_WHOLE OFF)
endif()
set(MUSTER_ARROW "${CMAKE_SOURCE_DIR}/build/deps/arrow/pyarrow" CACHE PATH "The unpacked pyarrow wheel")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")

find_program(CCACHE ccache)
if(CCACHE AND NOT MUSTER_DEMO)  # An empty cache only slows the first build.
  # Two checkouts share what is compiled alone; precompiled headers want the sloppiness. Those of clang name their
  # folder, and are of no use in another.
  set(shared "CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}" CCACHE_NOHASHDIR=1)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    set(shared "")
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_COMMAND}" -E env ${shared} CCACHE_SLOPPINESS=pch_defines,time_macros "${CCACHE}")
endif()

add_compile_definitions(MUSTER_VERSION="${PROJECT_VERSION}")
# The same everywhere, so that all can share precompiled headers.
add_compile_options(-fPIC -pthread)
if(MUSTER_WERROR)
  add_compile_options(-Wall -Wextra -Werror -Wno-missing-field-initializers)
endif()
add_compile_options(-ffp-contract=off)
if(MUSTER_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
endif()
if(MUSTER_FUZZ)
  add_compile_options(-O2 -fsanitize=fuzzer-no-link)
elseif(MUSTER_SANITIZE)
  # Optimization and the checks of every pointer use would triple the compile time. The libraries that compute
  # much or handle raw memory get both: see muster_optimize_under_sanitizers().
  add_compile_options(-O0 -fno-sanitize=alignment,null,vptr)
endif()

list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/cmake")
include(muster)

if(MUSTER_ENGINE_ONLY)
  add_subdirectory(src/base)
  add_subdirectory(src/engine)
  add_executable(muster-engine src/apps/muster_engine.cc)
  target_link_libraries(muster-engine PRIVATE muster_engine_program CLI11::CLI11)
  return()
endif()

enable_testing()
add_subdirectory(proto)
add_subdirectory(src)
if(MUSTER_TESTS)
  add_subdirectory(tests)
  if(MUSTER_WHOLE)
    add_subdirectory(bench)
  endif()
endif()
