muster_library(client FOLDERS images imports DEPS muster_host muster_eval muster_eval_files muster_eval_pictures muster_eval_statistics muster_wire muster_services muster_dial muster_identity_channels LIBS fmt sodium)

# The script is part of the program, so that any Python with openpyxl can run it.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS read_workbook.py)
file(READ read_workbook.py script)
file(CONFIGURE OUTPUT read_workbook.inc CONTENT "R\"python(@script@)python\"\n" @ONLY)
target_include_directories(muster_client PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
