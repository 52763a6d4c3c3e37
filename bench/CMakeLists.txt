add_link_options(${MUSTER_TEST_LINKER})
add_executable(bench_submits submits.cc)
target_link_libraries(bench_submits PRIVATE muster_io_database muster_roles_server)
add_executable(bench_board board.cc)
target_link_libraries(bench_board PRIVATE muster_io_database muster_wire)
add_executable(bench_samples samples.cc)
target_link_libraries(bench_samples PRIVATE muster_io_database muster_wire)
add_executable(bench_machines machines.cc)
target_link_libraries(bench_machines PRIVATE muster_io_mesh muster_identity muster_identity_channels muster_services ssl crypto sodium)
# ./dev bench builds the one that it needs.
foreach(program bench_submits bench_board bench_samples bench_machines)
  set_target_properties(${program} PROPERTIES EXCLUDE_FROM_ALL ON)
  muster_precompile(${program} messages)
endforeach()
# muster with a bundle of its own, in which tinyHellaswag has 56,000 items: for bench/large.py. The linker
# takes what is named first, so the bundle of muster_eval stays out.
add_executable(muster-large $<TARGET_OBJECTS:muster> large_bundle.cc)
target_link_libraries(muster-large PRIVATE $<TARGET_PROPERTY:muster,LINK_LIBRARIES>)
