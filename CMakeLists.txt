cmake_minimum_required(VERSION 3.25)
# src/wire/release.h counts these.
project(muster VERSION 0.1.0 LANGUAGES CXX)

option(MUSTER_SANITIZE "Build the unit and interaction tests with address and UB sanitizers" OFF)
option(MUSTER_FUZZ "With MUSTER_SANITIZE and clang: the fuzz targets find their way by coverage" OFF)
option(MUSTER_TESTS "Build the tests, too" ON)
option(MUSTER_ALL_TESTS "Build the unit and interaction tests without sanitizers, too" OFF)
option(MUSTER_SIM_ONLY "Only what the simulator needs: no gRPC, no LibTorch" OFF)
# The sanitizers and the simulator do without gRPC and LibTorch.
set(MUSTER_WHOLE ON)
if(MUSTER_SANITIZE OR MUSTER_SIM_ONLY)
  set(MUSTER_WHOLE OFF)
endif()
set(MUSTER_TORCH "${CMAKE_SOURCE_DIR}/build/deps/torch/torch" CACHE PATH "The unpacked torch wheel")
set(MUSTER_ARROW "${CMAKE_SOURCE_DIR}/build/deps/arrow/pyarrow" CACHE PATH "The unpacked pyarrow wheel")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")

find_program(CCACHE ccache)
if(CCACHE)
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
add_compile_options(-Wall -Wextra -Werror -Wno-missing-field-initializers -ffp-contract=off)
if(MUSTER_SANITIZE)
  add_compile_options(-O1 -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
endif()
if(MUSTER_FUZZ)
  add_compile_options(-O2 -fsanitize=fuzzer-no-link)
endif()

list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/cmake")
include(muster)

enable_testing()
add_subdirectory(proto)
add_subdirectory(src)
if(MUSTER_TESTS)
  add_subdirectory(tests)
endif()
