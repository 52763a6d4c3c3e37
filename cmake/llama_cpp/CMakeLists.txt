# A project of its own, which builds llama.cpp's shared libraries from ./source. See tools/dev/lib/llama.sh.
cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
project(llama_cpp C CXX)

set(BUILD_SHARED_LIBS ON)
set(LLAMA_OPENSSL OFF)
set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
set(CMAKE_INSTALL_RPATH "$ORIGIN")
add_compile_options(-w)

# Debian 12's Vulkan headers predate layer settings, which ggml uses only to configure the validation layer.
if(GGML_VULKAN)
  set(backend "${CMAKE_CURRENT_SOURCE_DIR}/source/ggml/src/ggml-vulkan/ggml-vulkan.cpp")
  file(READ "${backend}" text)
  string(REGEX REPLACE "\n[^\n]*vk::LayerSetting[^;]*;|, &layer_setting_info" "" text "${text}")
  file(WRITE "${backend}" "${text}")
endif()
add_subdirectory(source EXCLUDE_FROM_ALL)

# Most of libllama's compile time goes into headers and templates that its files share, so they form four batches.
# The split separates files with equal static names: deepseek4 and glm5-next, lfm2 and modern-bert, llama-graph and
# llama-kv-cache-dsv4. A new version of llama.cpp may need another split.
get_target_property(files llama SOURCES)
list(FILTER files INCLUDE REGEX "\\.cpp$")
foreach(file IN LISTS files)
  cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}/source/src")
  if(file MATCHES "/models/[g-l][^/]*$")
    set(batch models_g_to_l)
  elseif(file MATCHES "/models/[^/]*$")
    set(batch other_models)
  elseif(file MATCHES "/llama-(kv|memory|model)[^/]*$")
    set(batch storage)
  else()
    set(batch rest)
  endif()
  set_source_files_properties("${file}" TARGET_DIRECTORY llama PROPERTIES UNITY_GROUP ${batch} SKIP_UNITY_BUILD_INCLUSION OFF)
endforeach()
set_target_properties(llama PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)

# The kernels keep -O3. These targets describe graphs or read flags, and compile much sooner with less.
function(optimize level)
  foreach(target IN LISTS ARGN)
    if(TARGET ${target})
      target_compile_options(${target} PRIVATE ${level})
    endif()
  endforeach()
endfunction()
optimize(-O2 llama)
optimize(-O1 ggml-vulkan)
optimize(-O0 llama-common cpp-httplib)
