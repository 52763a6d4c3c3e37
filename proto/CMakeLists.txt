# Generates C++ for every message (muster_proto) and, for io/ and client/ alone, the services
# (muster_services).
find_package(Protobuf REQUIRED)
set(proto_dir "${CMAKE_CURRENT_SOURCE_DIR}")
set(out "${CMAKE_CURRENT_BINARY_DIR}")
set(messages record job envelope join pool pages)
foreach(name ${messages})
  set(generated "${out}/muster/v1/${name}.pb.cc" "${out}/muster/v1/${name}.pb.h")
  add_custom_command(OUTPUT ${generated}
    COMMAND protobuf::protoc --cpp_out=${out} -I ${proto_dir} muster/v1/${name}.proto
    DEPENDS ${proto_dir}/muster/v1/${name}.proto)
  list(APPEND proto_sources ${generated})
endforeach()
add_library(muster_proto STATIC ${proto_sources})
target_include_directories(muster_proto SYSTEM PUBLIC "${out}")
target_link_libraries(muster_proto PUBLIC protobuf::libprotobuf)
target_compile_options(muster_proto PRIVATE -w)
if(MUSTER_SANITIZE)  # With them, what protoc writes takes minutes.
  target_compile_options(muster_proto PRIVATE -fno-sanitize=address,undefined)
endif()

if(MUSTER_WHOLE)
  find_package(gRPC REQUIRED)
  set(grpc_plugin $<TARGET_FILE:gRPC::grpc_cpp_plugin>)
  if(CMAKE_CROSSCOMPILING)  # That target is a program for the other architecture.
    find_program(MUSTER_GRPC_PLUGIN grpc_cpp_plugin REQUIRED)
    set(grpc_plugin "${MUSTER_GRPC_PLUGIN}")
  endif()
  set(generated "${out}/muster/v1/pool.grpc.pb.cc" "${out}/muster/v1/pool.grpc.pb.h")
  add_custom_command(OUTPUT ${generated}
    COMMAND protobuf::protoc --grpc_out=${out} --plugin=protoc-gen-grpc=${grpc_plugin}
      -I ${proto_dir} muster/v1/pool.proto
    DEPENDS ${proto_dir}/muster/v1/pool.proto)
  # Only the services use the messages of weights.proto, so they are not part of muster_proto.
  set(weights weights.pb.cc weights.pb.h weights.grpc.pb.cc weights.grpc.pb.h)
  list(TRANSFORM weights PREPEND "${out}/muster/v1/")
  add_custom_command(OUTPUT ${weights}
    COMMAND protobuf::protoc --cpp_out=${out} --grpc_out=${out}
      --plugin=protoc-gen-grpc=${grpc_plugin} -I ${proto_dir} muster/v1/weights.proto
    DEPENDS ${proto_dir}/muster/v1/weights.proto)
  list(APPEND generated ${weights})
  set(pages "${out}/muster/v1/pages.grpc.pb.cc" "${out}/muster/v1/pages.grpc.pb.h")
  add_custom_command(OUTPUT ${pages}
    COMMAND protobuf::protoc --grpc_out=${out} --plugin=protoc-gen-grpc=${grpc_plugin}
      -I ${proto_dir} muster/v1/pages.proto
    DEPENDS ${proto_dir}/muster/v1/pages.proto)
  list(APPEND generated ${pages})
  set(stubs muster/v1/pool.grpc.pb.cc muster/v1/weights.grpc.pb.cc muster/v1/pages.grpc.pb.cc)
  list(JOIN stubs "\"\n#include \"" includes)
  file(CONFIGURE OUTPUT stubs.cc CONTENT "#include \"${includes}\"\n")
  list(TRANSFORM stubs PREPEND "${out}/")
  set_source_files_properties(${stubs} PROPERTIES HEADER_FILE_ONLY ON)
  add_library(muster_services STATIC "${out}/stubs.cc" ${generated})
  target_link_libraries(muster_services PUBLIC muster_proto gRPC::grpc++)
  target_compile_options(muster_services PRIVATE -w $<$<CONFIG:RelWithDebInfo>:-O1>)  # The stubs only forward calls.
  list(APPEND proto_sources ${generated})
endif()
add_custom_target(muster_generated DEPENDS ${proto_sources})
