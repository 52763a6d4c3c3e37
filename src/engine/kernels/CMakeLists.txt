muster_library(engine_kernels DEPS muster_base muster_engine_math muster_engine_weights)

# vector/table.cc is compiled once per instruction set. Highway enables the instructions only inside
# its namespaces, so inline functions of the standard library stay usable on every CPU.
function(muster_instruction_set name highway_target)
  add_library(engine_kernels_${name} OBJECT vector/table.cc)
  target_link_libraries(engine_kernels_${name} PRIVATE muster_base)
  target_compile_definitions(engine_kernels_${name} PRIVATE MUSTER_INSTRUCTION_SET=${name}
    HWY_BASELINE_TARGETS=${highway_target} HWY_COMPILE_ONLY_STATIC HWY_DISABLE_PCLMUL_AES HWY_IS_DEBUG_BUILD=0)
  if(NOT MUSTER_SANITIZE)
    target_compile_options(engine_kernels_${name} PRIVATE -O2)
  endif()
  muster_optimize_under_sanitizers(engine_kernels_${name})
  target_sources(muster_engine_kernels PRIVATE $<TARGET_OBJECTS:engine_kernels_${name}>)
endfunction()

muster_instruction_set(scalar HWY_SCALAR)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
  muster_instruction_set(avx2 HWY_AVX2)
  if(MUSTER_DEMO)  # All instruction sets give the same bits.
    target_compile_definitions(muster_engine_kernels PRIVATE MUSTER_ONLY_AVX2)
  else()
    muster_instruction_set(avx512 HWY_AVX3)
    muster_instruction_set(sse4 HWY_SSE4)
  endif()
elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
  muster_instruction_set(neon HWY_NEON)
endif()
