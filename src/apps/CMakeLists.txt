if(MUSTER_WHOLE)
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" */*.cc)
  add_executable(muster)
  if(MUSTER_DEMO)
    list(REMOVE_ITEM sources commands/sim_command.cc)
  else()
    list(REMOVE_ITEM sources commands/no_sim_command.cc)
    target_link_libraries(muster PRIVATE muster_sim)
    add_executable(muster-sim EXCLUDE_FROM_ALL muster_sim.cc commands/sim_command.cc)
    target_link_libraries(muster-sim PRIVATE muster_sim CLI11::CLI11)
    muster_precompile(muster-sim programs)
    # Never built. It gives clang-tidy the file's flags.
    add_library(no_sim_command OBJECT EXCLUDE_FROM_ALL commands/no_sim_command.cc)
    target_link_libraries(no_sim_command PRIVATE muster_cli CLI11::CLI11 spdlog::spdlog)
  endif()
  muster_sources(muster muster.cc ${sources} ALONE daemon/config_file.cc)
  target_link_libraries(muster PRIVATE muster_cli muster_web muster_io_mesh muster_io_status muster_io_database muster_roles_server muster_roles_worker muster_roles_mailer
    muster_roles_storage muster_roles_coordinator muster_engine_cores CLI11::CLI11 spdlog::spdlog)
  muster_precompile(muster programs)
  # toml++ is used as headers only. config_file.cc sets macros for it, so it is compiled alone.
  find_path(TOMLPLUSPLUS_INCLUDE_DIR toml++/toml.h REQUIRED)

  if(MUSTER_PORTABLE)  # conda-forge's mimalloc does not replace the allocator by itself.
    file(CONFIGURE OUTPUT new_delete.cc CONTENT "#include <mimalloc-new-delete.h>\n")
    add_library(new_delete OBJECT "${CMAKE_CURRENT_BINARY_DIR}/new_delete.cc")
    target_link_libraries(new_delete PRIVATE mimalloc)
    target_link_libraries(muster PRIVATE new_delete)
  endif()

  add_executable(muster-engine muster_engine.cc)
  target_link_libraries(muster-engine PRIVATE muster_engine_program CLI11::CLI11)

  # Arrow C++ comes from the pyarrow wheel, whose libraries carry their version in their names.
  file(GLOB arrow_libraries "${MUSTER_ARROW}/libarrow.so.*" "${MUSTER_ARROW}/libparquet.so.*")
  if(NOT arrow_libraries)
    message(FATAL_ERROR "${MUSTER_ARROW} is missing; run ./dev build, which installs it")
  endif()
  add_executable(muster-parquet muster_parquet.cc)
  target_include_directories(muster-parquet PRIVATE "${CMAKE_SOURCE_DIR}/src")
  target_include_directories(muster-parquet SYSTEM PRIVATE "${MUSTER_ARROW}/include")
  target_link_libraries(muster-parquet PRIVATE ${arrow_libraries})
  target_compile_options(muster-parquet PRIVATE -O1)  # Its time limit holds in every build.
  add_dependencies(muster muster-parquet)

  # ./dev package, --ssh and --ray put their libraries beside them. Those are found by this, and so is what they want themselves, which
  # the newer DT_RUNPATH would not say.
  set(beside "$ORIGIN/../lib/muster")
  set_target_properties(muster PROPERTIES INSTALL_RPATH "${beside}" BUILD_WITH_INSTALL_RPATH ON)
  set_target_properties(muster-engine PROPERTIES INSTALL_RPATH "${beside}" BUILD_WITH_INSTALL_RPATH ON)
  # The real path still leads to the wheel if build/deps is a link.
  file(REAL_PATH "${MUSTER_ARROW}" arrow_folder)
  set_target_properties(muster-parquet PROPERTIES BUILD_RPATH "${arrow_folder}" INSTALL_RPATH "${beside}/arrow;${beside}")
  foreach(program muster muster-engine muster-parquet)
    target_link_options(${program} PRIVATE -Wl,--disable-new-dtags)
  endforeach()

  add_custom_target(programs DEPENDS muster muster-engine muster-parquet)

  if(TARGET muster_engine_llama)
    add_executable(muster-engine-llama muster_engine_llama.cc)
    target_link_libraries(muster-engine-llama PRIVATE muster_engine_llama)
    set_target_properties(muster-engine-llama PROPERTIES INSTALL_RPATH "${beside}" BUILD_WITH_INSTALL_RPATH ON)
    target_link_options(muster-engine-llama PRIVATE -Wl,--disable-new-dtags)
    add_dependencies(programs muster-engine-llama)
    install(TARGETS muster-engine-llama COMPONENT worker)
  endif()

  install(TARGETS muster COMPONENT muster)
  install(TARGETS muster-engine COMPONENT worker)
  install(TARGETS muster-parquet COMPONENT parquet)
  install(FILES ${arrow_libraries} DESTINATION lib/muster/arrow COMPONENT parquet)
  file(GLOB arrow_licences "${MUSTER_ARROW}-*.dist-info/licenses/*")
  install(FILES ${arrow_licences} DESTINATION share/licenses/muster/arrow COMPONENT parquet)
endif()
