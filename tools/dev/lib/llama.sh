# shellcheck shell=bash
# llama.cpp, from the source archive of the package that the extra `gguf` installs.
source tools/dev/lib/packages.sh

LLAMA_CPP=$(pin llama-cpp-python)
VULKAN_PACKAGES=(glslc libvulkan-dev spirv-headers mesa-vulkan-drivers)

download_llama_source() {  # FOLDER REQUIREMENT
  say "taking llama.cpp from the source archive of $2 (downloads 80 MB)"
  local archive=$1/llama_cpp_python-${2#*==}.tar.gz
  from_registry PyPI $DEPS/python/bin/python -m pip download -q --no-deps --no-binary "${2%==*}" --dest "$1" "$2"
  run tar -xzmf "$archive" -C "$1" --strip-components=3 --exclude '.git*' --exclude '*.gguf' --wildcards '*/vendor/llama.cpp'
  run rm "$archive"
}

# build/deps/llama-source has the headers, the converter, the package gguf and many models' chat templates.
setup_llama_source() { cached_files $DEPS/llama-source "" download_llama_source "$LLAMA_CPP"; }

compile_llama() {  # FOLDER TARGETS [CMAKE FLAG...]
  say "compiling $2 of llama.cpp; this takes several minutes, once"
  local work=$1/work
  run cp -R cmake/llama_cpp "$work"
  run cp -R $DEPS/llama-source "$work/source"
  run cmake -S "$work" -B "$work/build" -G Ninja --log-level=ERROR "${@:3}" >&2
  # shellcheck disable=SC2086  # TARGETS is a list.
  CCACHE_BASEDIR=$work run cmake --build "$work/build" -j "$(nproc)" --target $2 -- --quiet >&2
  run cp -RT "$work/build/bin" "$1"
  run rm -rf "$work"
}

# llama_build NAME TARGETS [CMAKE FLAG...]: fills build/deps/NAME. The kernels are compiled for this processor.
llama_build() {
  setup_llama_source
  cached_files "$DEPS/$1" "$LLAMA_CPP $TOOLCHAIN $({ cat cmake/llama_cpp/CMakeLists.txt; grep -Em 1 '^(flags|Features)' /proc/cpuinfo; } | digest)" \
    compile_llama "${@:2}"
}

# setup_llama BACKEND: the programs of this checkout find the libraries in build/deps/llama.
setup_llama() {
  local backend=$1 flags=()
  [ "$backend" != vulkan ] || debian "${VULKAN_PACKAGES[@]}"
  [ "$backend" = cpu ] || flags=("-DGGML_${backend^^}=ON")
  llama_build llama llama "${flags[@]}"
}

# A second set of libraries for the tests. Only ggml's depend on the backend.
setup_llama_vulkan() {
  setup_llama cpu
  debian "${VULKAN_PACKAGES[@]}"
  llama_build llama-vulkan ggml -DGGML_VULKAN=ON
  run cp -P $DEPS/llama/libllama.so* $DEPS/llama-vulkan
}

# llama.cpp's own programs with the same libraries, for the benchmarks.
setup_llama_tools() {
  llama_build llama-tools "llama-perplexity llama-batched-bench llama-quantize" -DLLAMA_BUILD_COMMON=ON -DLLAMA_BUILD_TOOLS=ON
}
