# The pages (./dev site makes them) and the description of the API are inside the program.
set(site "${CMAKE_SOURCE_DIR}/site/dist")
set(packed "${CMAKE_CURRENT_BINARY_DIR}/site.tar")
set(folder "${CMAKE_CURRENT_BINARY_DIR}/site")
file(GLOB_RECURSE pages CONFIGURE_DEPENDS "${site}/*")
set(copy_pages "")
if(pages)
  set(copy_pages COMMAND ${CMAKE_COMMAND} -E copy_directory "${site}" "${folder}/pages"
    COMMAND ${CMAKE_COMMAND} -E rm -f "${folder}/pages/report.html")  # The commands embed it.
endif()
add_custom_command(OUTPUT "${packed}"
  COMMAND ${CMAKE_COMMAND} -E rm -rf "${folder}"
  COMMAND ${CMAKE_COMMAND} -E make_directory "${folder}"
  COMMAND ${CMAKE_COMMAND} -E copy "${CMAKE_SOURCE_DIR}/docs/openapi.json" "${folder}"
  ${copy_pages}
  COMMAND ${CMAKE_COMMAND} -E chdir "${folder}" ${CMAKE_COMMAND} -E tar cf "${packed}" --format=gnutar .
  DEPENDS ${pages} "${CMAKE_SOURCE_DIR}/docs/openapi.json" VERBATIM)
add_custom_target(muster_site_packed DEPENDS "${packed}")
set_source_files_properties(pages/pages.cc PROPERTIES
  COMPILE_DEFINITIONS "MUSTER_SITE=\"${packed}\"" OBJECT_DEPENDS "${packed}")

# Boost 1.74 knows of coroutines in gcc alone; clang-tidy reads the file, too.
set_source_files_properties(http/http_server.cc PROPERTIES
  COMPILE_DEFINITIONS "BOOST_ASIO_HAS_CO_AWAIT=1;BOOST_ASIO_HAS_STD_COROUTINE=1")

muster_library(web FOLDERS * ALONE pages/pages.cc http/http_server.cc POSTGRES_CASES */OnPostgres
  DEPS muster_io_database muster_eval muster_eval_answers muster_eval_statistics muster_results
    muster_mail muster_wire
  LIBS sodium ssl crypto z)
add_dependencies(muster_web muster_site_packed)
