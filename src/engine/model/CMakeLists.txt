# Its speed was measured with batches of this size, which affect inlining.
muster_library(engine_model BATCH_SIZE 5 DEPS muster_engine_cores muster_engine_families muster_engine_kernels)
# Its loops over lanes are written for the compiler's vectorizer, which cannot change their results.
target_compile_options(muster_engine_model PRIVATE $<$<CONFIG:RelWithDebInfo>:-O3> -fno-math-errno)
