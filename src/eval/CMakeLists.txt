add_subdirectory(answers)
add_subdirectory(files)
add_subdirectory(pictures)
add_subdirectory(questions)
add_subdirectory(statistics)
add_subdirectory(values)
# muster-large replaces the object of bundle.cc.
muster_library(eval FOLDERS images tasks ALONE bundle.cc
  DEPS muster_base LIBS crypto onig utf8proc z)

# tools/make_bundle.py writes this folder.
set(bundle "${CMAKE_SOURCE_DIR}/build/deps/bundle")
if(NOT EXISTS "${bundle}/lm_eval_names.inc")
  message(FATAL_ERROR "${bundle} is incomplete; run ./dev build, which makes it (data/README.md)")
endif()
target_include_directories(muster_eval SYSTEM PRIVATE "${bundle}")
install(FILES "${bundle}/lm-eval.LICENSE" DESTINATION share/licenses/muster COMPONENT muster)

# The rows go beside the programs. They are installed with the Parquet reader, which workers do not need either.
set(rows "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/benchmark-rows.jsonl")
set(parts "${bundle}/tinyMMLU.jsonl" "${bundle}/tinyHellaswag.jsonl" "${bundle}/mmlu_dev.jsonl")
add_custom_command(OUTPUT "${rows}" DEPENDS ${parts} COMMAND "${CMAKE_COMMAND}" -E cat ${parts} > "${rows}" VERBATIM)
target_sources(muster_eval PRIVATE "${rows}")
install(FILES "${rows}" DESTINATION share/muster COMPONENT parquet)
