# cmake -DOUTPUT=FILE -DSOURCES=A;B -P join_tests.cmake: joins test files into one translation unit.
#
# The last anonymous namespace of each file gets a name of its own, so fixtures and helpers of different files
# may have the same name. #line keeps the real file and line in compiler messages and test failures.
set(joined "")
foreach(source IN LISTS SOURCES)
  file(READ "${source}" text)
  set(anonymous "\nnamespace {")
  string(FIND "${text}" "${anonymous}" start REVERSE)
  if(start GREATER_EQUAL 0)
    string(REGEX MATCH "[^/]+/[^/]+$" name "${source}")
    string(MAKE_C_IDENTIFIER "${name}" name)
    string(LENGTH "${anonymous}" length)
    math(EXPR end "${start} + ${length}")
    string(SUBSTRING "${text}" 0 ${start} before)
    string(SUBSTRING "${text}" ${end} -1 after)
    set(text "${before}\nnamespace ${name} {${after}")
  endif()
  string(APPEND joined "#line 1 \"${source}\"\n${text}")
endforeach()
file(WRITE "${OUTPUT}" "${joined}")
