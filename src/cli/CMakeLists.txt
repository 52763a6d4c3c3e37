# The page of --html is inside the program. A build without the website's pages has an empty one.
file(GLOB report CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/site/dist/report.html")
if(NOT report)
  set(report "${CMAKE_CURRENT_BINARY_DIR}/no_report.html")
  file(TOUCH "${report}")
endif()
set_source_files_properties(output/report_page.cc PROPERTIES
  COMPILE_DEFINITIONS "MUSTER_SITE=\"${report}\"" OBJECT_DEPENDS "${report}")

muster_library(cli FOLDERS cluster commands comparison experiments flags jobs local output runs serve slurm summary ALONE output/report_page.cc
  DEPS muster_base muster_eval muster_eval_statistics muster_results muster_wire muster_client muster_served muster_dial muster_identity LIBS CLI11::CLI11)
