# The page of --html is inside the program. A build without the website's pages has an empty one.
file(GLOB report CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/site/dist/report.html")
if(NOT report)
  set(report "${CMAKE_CURRENT_BINARY_DIR}/no_report.html")
  file(TOUCH "${report}")
endif()
set_source_files_properties(output/report_page.cc PROPERTIES
  COMPILE_DEFINITIONS "MUSTER_SITE=\"${report}\"" OBJECT_DEPENDS "${report}")

# So are the Python package and the scripts that --ssh and --ray need, because not every installation has them as files.
set(package "${CMAKE_CURRENT_BINARY_DIR}/python_package.tar.gz")
file(GLOB_RECURSE modules CONFIGURE_DEPENDS RELATIVE "${CMAKE_SOURCE_DIR}/python" "${CMAKE_SOURCE_DIR}/python/muster/*.py")
list(TRANSFORM modules PREPEND "${CMAKE_SOURCE_DIR}/python/" OUTPUT_VARIABLE module_paths)
add_custom_command(OUTPUT "${package}" DEPENDS ${module_paths} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}/python" VERBATIM
  COMMAND tar --create --file "${package}" --use-compress-program "gzip -n" --owner=0 --group=0 --mode=644 --mtime=2020-01-01Z ${modules})
set_source_files_properties(cluster/python_package.cc PROPERTIES
  COMPILE_DEFINITIONS "MUSTER_PYTHON_PACKAGE=\"${package}\"" OBJECT_DEPENDS "${package}")
foreach(path cluster/node_script.sh ray/ray_driver.py)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  file(READ ${path} script)
  cmake_path(GET path STEM name)
  file(CONFIGURE OUTPUT ${name}.inc CONTENT "R\"script(@script@)script\"\n" @ONLY)
endforeach()

muster_library(cli FOLDERS cluster commands comparison experiments flags jobs local output ray runs serve slurm ssh summary
  ALONE cluster/python_package.cc cluster/shipped_program.cc output/report_page.cc ray/ray_pipes.cc
  DEPS muster_base muster_eval muster_eval_statistics muster_results muster_wire muster_client muster_served muster_dial muster_identity LIBS CLI11::CLI11)
target_include_directories(muster_cli SYSTEM PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
