# ctest includes this file to list the tests of a GoogleTest program.
#
# Each suite is one test, PREFIX + SUITE, because starting a process costs more than most cases do. If the variable
# MUSTER_TEST_PATTERN is set, a suite whose name it does not match is listed case by case, so that `ctest -R` can select one.
cmake_policy(VERSION 3.25)

# LISTING is the output of PROGRAM --gtest_list_tests. EXCLUDED is a GoogleTest filter of cases that run elsewhere.
function(add_unit_suites prefix program listing excluded)
  get_filename_component(target "${program}" NAME)
  if(NOT EXISTS "${listing}")
    add_test(${target}_NOT_BUILT "${program}")
    return()
  endif()
  set(pattern "$ENV{MUSTER_TEST_PATTERN}")
  file(READ "${listing}" text)
  string(REGEX REPLACE "  #[^\n]*" "" text "${text}")  # Parameter values may contain CMake's list separators.
  string(REPLACE "\n" ";" lines "${text}")
  foreach(line IN LISTS lines)
    if(line MATCHES "^([^ ]+)\\.$")
      set(suite "${CMAKE_MATCH_1}")
      set(name "${prefix}${suite}")
      set(filter "${suite}.*-${excluded}")
      set(is_whole ON)
      if(NOT pattern STREQUAL "" AND NOT name MATCHES "${pattern}")
        set(is_whole OFF)
        continue()
      endif()
    elseif(NOT is_whole AND line MATCHES "^  ([^ ]+)$")
      set(filter "${suite}.${CMAKE_MATCH_1}")
      set(name "${prefix}${filter}")
    else()
      continue()
    endif()
    add_test("${name}" "${program}" "--gtest_filter=${filter}")
    set_tests_properties("${name}" PROPERTIES LABELS builds.${target} TIMEOUT 900)
  endforeach()
endfunction()
