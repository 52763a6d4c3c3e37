# Generates C++ for every message (muster_proto) and, for io/ and client/ alone, the services
# (muster_services).
find_package(Protobuf REQUIRED)
set(proto_dir "${CMAKE_CURRENT_SOURCE_DIR}")
set(out "${CMAKE_CURRENT_BINARY_DIR}")

# Compiles generated files as one, because most of their time goes into the same headers.
function(join_generated target)
  set(text "")
  foreach(file IN LISTS ARGN)
    string(MAKE_C_IDENTIFIER "${file}" suffix)
    foreach(array schemas file_default_instances)  # protoc gives these the same names in every file.
      string(APPEND text "#undef ${array}\n#define ${array} ${array}_${suffix}\n")
    endforeach()
    string(APPEND text "#include \"muster/v1/${file}\"\n")
    set_source_files_properties("${out}/muster/v1/${file}" PROPERTIES HEADER_FILE_ONLY ON)
  endforeach()
  # This header has a member `schemas`, which keeps its name.
  file(CONFIGURE OUTPUT ${target}.cc CONTENT "#include <google/protobuf/generated_message_reflection.h>\n${text}")
  target_sources(${target} PRIVATE "${out}/${target}.cc")
endfunction()

set(messages record job envelope join pool pages)
foreach(name ${messages})
  set(generated "${out}/muster/v1/${name}.pb.cc" "${out}/muster/v1/${name}.pb.h")
  add_custom_command(OUTPUT ${generated}
    COMMAND protobuf::protoc --cpp_out=${out} -I ${proto_dir} muster/v1/${name}.proto
    DEPENDS ${proto_dir}/muster/v1/${name}.proto)
  list(APPEND proto_sources ${generated})
endforeach()
add_library(muster_proto STATIC ${proto_sources})
list(TRANSFORM messages APPEND .pb.cc OUTPUT_VARIABLE message_files)
join_generated(muster_proto ${message_files})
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
  add_library(muster_services STATIC ${generated})
  join_generated(muster_services weights.pb.cc weights.grpc.pb.cc pool.grpc.pb.cc pages.grpc.pb.cc)
  target_link_libraries(muster_services PUBLIC muster_proto gRPC::grpc++)
  target_compile_options(muster_services PRIVATE -w $<$<CONFIG:RelWithDebInfo>:-O1>)  # The stubs only forward calls.
  list(APPEND proto_sources ${generated})
endif()
add_custom_target(muster_generated DEPENDS ${proto_sources})
