#include "engine/kernels/kernels.h"

#include <cstdlib>

#include "base/printable.h"

namespace muster::engine {

// vector/table.cc defines these.
extern const Kernels kKernels_avx512, kKernels_avx2, kKernels_sse4, kKernels_neon, kKernels_scalar;

std::vector<const Kernels*> instruction_sets() {
  std::vector<const Kernels*> sets;
#if defined(__x86_64__)
  __builtin_cpu_init();
  // Every CPU with these also has F16C, which clang 14 cannot ask for.
  const bool has_avx2 = __builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma") &&
                        __builtin_cpu_supports("bmi") && __builtin_cpu_supports("bmi2");
  if (has_avx2) sets.push_back(&kKernels_avx2);
#ifndef MUSTER_ONLY_AVX2
  const bool has_avx512 = __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512vl") &&
                          __builtin_cpu_supports("avx512dq") && __builtin_cpu_supports("avx512bw");
  if (has_avx2 && has_avx512) sets.insert(sets.begin(), &kKernels_avx512);
  if (__builtin_cpu_supports("sse4.2")) sets.push_back(&kKernels_sse4);
#endif
#elif defined(__aarch64__)
  sets.push_back(&kKernels_neon);
#endif
  sets.push_back(&kKernels_scalar);
  return sets;
}

Result<const Kernels*> choose_kernels(std::string name) {
  const char* variable = std::getenv("MUSTER_INSTRUCTION_SET");
  if (name.empty() && variable != nullptr) name = variable;
  std::string available;
  for (const Kernels* kernels : instruction_sets()) {
    if (name.empty() || name == kernels->name) return kernels;
    available.append(available.empty() ? "" : ", ").append(kernels->name);
  }
  return fail(Code::kInvalidArgument, "this CPU has no instruction set '" + printable(name, 40) +
                                          "'; set MUSTER_INSTRUCTION_SET to one of " + available +
                                          ", or unset it");
}

}  // namespace muster::engine
