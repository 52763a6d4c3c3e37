# One folder of src/ is one library. `NAME_test` is made of its *_test.cc files; a test of it is called
# NAME.SUITE, in the roles' folders NAME.parts.SUITE (see unit_suites.cmake).
#
#   muster_library(eval DEPS muster_base)
#   muster_library(engine_tokenizer DEPS muster_base LIBS onig)
#   muster_library(host FOLDERS model tasks DEPS muster_roles)    These subfolders are part of the library.

if(MUSTER_TESTS)
  find_package(GTest REQUIRED)
  # mold links the many test programs faster. The programs that are shipped keep the default linker.
  find_program(MUSTER_MOLD mold)
  if(MUSTER_MOLD AND MUSTER_BATCH_SIZE AND NOT MUSTER_FUZZ AND NOT MUSTER_PORTABLE)
    set(MUSTER_TEST_LINKER -fuse-ld=mold)
  endif()
  file(CONFIGURE OUTPUT source_folder.cc CONTENT
    "namespace muster { extern const char* const kSourceFolder = \"${CMAKE_SOURCE_DIR}\"; }\n")
  add_library(source_folder STATIC "${CMAKE_BINARY_DIR}/source_folder.cc")  # For base/source_path_for_test.h.
  # tools/test_plan.py reads from this which program has a unit test, before any is built.
  file(WRITE "${CMAKE_BINARY_DIR}/unit_tests.txt" "")
endif()
find_package(PkgConfig REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)

# Headers that many files read, parsed once: `messages` for what speaks the wire's, `tests`, and `programs` for what
# reads flags. A file still names what it needs: ./dev lint reads each without these.
function(muster_precompile target set)
  if(NOT TARGET precompiled_${set})
    set(source "${CMAKE_BINARY_DIR}/precompiled/${set}.cc")
    file(CONFIGURE OUTPUT "${source}" CONTENT "")
    add_library(precompiled_${set} OBJECT "${source}")
    set(headers <algorithm> <chrono> <deque> <functional> <map> <memory> <optional> <set> <string> <vector>
      <nlohmann/json.hpp> <soci/soci.h> <tl/expected.hpp>
      <wire/pb.h>)  # Not by its path: so that checkouts share what is compiled with these.
    target_include_directories(precompiled_${set} PRIVATE "${CMAKE_SOURCE_DIR}/src")
    target_link_libraries(precompiled_${set} PRIVATE muster_proto)
    if("${set}" STREQUAL "tests")  # Quoted: the caller has a variable of this name.
      list(APPEND headers <gmock/gmock.h> <gtest/gtest.h>)
      target_link_libraries(precompiled_${set} PRIVATE GTest::gtest GTest::gmock)
      target_compile_options(precompiled_${set} PRIVATE -O0)
    elseif("${set}" STREQUAL "programs")
      list(APPEND headers <CLI/CLI.hpp> <spdlog/spdlog.h>)
      target_link_libraries(precompiled_${set} PRIVATE CLI11::CLI11 spdlog::spdlog)
      target_compile_options(precompiled_${set} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
    endif()
    if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)  # Else one out of the cache is older than its headers.
      target_compile_options(precompiled_${set} PRIVATE "SHELL:-Xclang -fno-pch-timestamp")
    endif()
    target_precompile_headers(precompiled_${set} PRIVATE ${headers})
  endif()
  if("${set}" STREQUAL "programs")
    target_link_libraries(${target} PRIVATE CLI11::CLI11 spdlog::spdlog)
    # Flags are read once. With -O2 they take a third longer to compile than with -O1.
    target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
  endif()
  target_precompile_headers(${target} REUSE_FROM precompiled_${set})
  # Of precompiled headers gcc 12 forgets that they are the system's, and suspects std::string of reading too far.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_compile_options(${target} PRIVATE -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread -Wno-restrict)
  endif()
  if("${set}" STREQUAL "tests")
    target_compile_options(${target} PRIVATE -O0)  # They are compiled more often than they run.
  endif()
endfunction()

function(muster_optimize_under_sanitizers target)
  if(MUSTER_SANITIZE AND NOT MUSTER_FUZZ)
    target_compile_options(${target} PRIVATE -O1 -fsanitize=alignment,null)
  endif()
endfunction()

# The linker keeps the first copy of each template. If that is a test's unoptimized one, an optimized library calls it too.
function(muster_link_first target library)
  if(MUSTER_SANITIZE AND NOT MUSTER_FUZZ)
    target_link_options(${target} PRIVATE $<TARGET_OBJECTS:${library}>)
    target_link_libraries(${target} PRIVATE ${library})
  endif()
endfunction()

# Lists a program's cases whenever it is linked, and has ctest make tests of them.
function(muster_unit_suites target prefix excluded)
  set(program "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${target}")
  set(listing "${CMAKE_CURRENT_BINARY_DIR}/${target}.cases")
  add_custom_command(TARGET ${target} POST_BUILD BYPRODUCTS "${listing}" VERBATIM
    COMMAND "${program}" --gtest_list_tests --gtest_filter=-${excluded} > "${listing}")
  file(CONFIGURE OUTPUT ${target}.cmake @ONLY CONTENT [[
include("@CMAKE_SOURCE_DIR@/cmake/unit_suites.cmake")
add_unit_suites(@prefix@ "@program@" "@listing@" "@excluded@")
]])
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${CMAKE_CURRENT_BINARY_DIR}/${target}.cmake")
endfunction()

# ALONE and BATCH_SIZE are those of muster_sources(). POSTGRES_CASES is a GoogleTest filter of the cases that need PostgreSQL.
function(muster_library name)
  cmake_parse_arguments(ARG "" "BATCH_SIZE;POSTGRES_CASES" "ALONE;DEPS;FOLDERS;LIBS" ${ARGN})
  list(TRANSFORM ARG_FOLDERS APPEND "/*.cc")
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *.cc ${ARG_FOLDERS})
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
  add_library(muster_${name} STATIC)
  muster_sources(muster_${name} ${sources} ALONE ${ARG_ALONE} BATCH_SIZE ${ARG_BATCH_SIZE})
  target_include_directories(muster_${name} PUBLIC "${CMAKE_SOURCE_DIR}/src")
  target_link_libraries(muster_${name} PUBLIC ${ARG_DEPS} PRIVATE ${ARG_LIBS})
  if(MUSTER_QUICK AND name MATCHES "^(base|engine_(cores|math|kernels|model|tokenizer|generation|scoring))$")
    target_compile_options(muster_${name} PRIVATE $<IF:$<STREQUAL:${name},engine_model>,-O3,-O2>)
  endif()
  set(computes_much "^(base|engine_(math|kernels|model|tokenizer|weights))$")
  if(name MATCHES "${computes_much}")
    muster_optimize_under_sanitizers(muster_${name})
  endif()
  if(name MATCHES "^(client|compat|dial|engine_(families|program)|identity.*|io_status|mail|roles_mailer)$")  # Their speed does not matter.
    target_compile_options(muster_${name} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
  endif()
  if(name STREQUAL cli)
    muster_precompile(muster_${name} programs)
  elseif(name MATCHES "^(compat|wire|results|identity|roles|host|sim|io|client|served|web)")
    muster_precompile(muster_${name} messages)
  endif()
  if(tests AND MUSTER_TESTS)
    add_executable(${name}_test)
    muster_sources(${name}_test ${tests} TESTS)
    target_link_options(${name}_test PRIVATE ${MUSTER_TEST_LINKER})
    # libc comes first, because Debian's Oniguruma has a regcomp() of its own that breaks GoogleTest's patterns.
    # g++ would move a plain -lc to the end.
    target_link_libraries(${name}_test PRIVATE -l:libc.so.6 muster_${name} source_folder GTest::gtest GTest::gmock GTest::gtest_main)
    muster_link_first(${name}_test muster_base)
    if(name MATCHES "${computes_much}")
      muster_link_first(${name}_test muster_${name})
    endif()
    muster_precompile(${name}_test tests)
    set(prefix "${name}.")
    if(name MATCHES "^roles")
      set(prefix "${name}.parts.")  # ./dev test parts
    endif()
    muster_unit_suites(${name}_test ${prefix} "${ARG_POSTGRES_CASES}")
    file(APPEND "${CMAKE_BINARY_DIR}/unit_tests.txt" "${name}_test;${prefix};${CMAKE_CURRENT_SOURCE_DIR};${tests}\n")
    if(ARG_POSTGRES_CASES)  # One process shares one PostgreSQL, whose start takes longer than most cases.
      add_test(NAME ${prefix}OnPostgres COMMAND ${name}_test --gtest_filter=${ARG_POSTGRES_CASES} --gtest_brief=1)
      set_tests_properties(${prefix}OnPostgres PROPERTIES TIMEOUT 900 LABELS "builds.${name}_test;needs.postgres")
    endif()
  endif()
endfunction()

# muster_test(NAME PROGRAM ARGUMENT... [LONG]): a test that needs only this program, which `./dev test NAME` then builds.
function(muster_test name program)
  cmake_parse_arguments(ARG "LONG" "" "" ${ARGN})
  add_test(NAME ${name} COMMAND ${program} ${ARG_UNPARSED_ARGUMENTS})
  set_tests_properties(${name} PROPERTIES LABELS builds.${program})
  if(ARG_LONG)
    set_property(TEST ${name} APPEND PROPERTY LABELS long)
  endif()
endfunction()
