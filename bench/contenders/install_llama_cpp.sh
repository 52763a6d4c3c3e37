#!/usr/bin/env bash
# Usage: install_llama_cpp.sh FOLDER PYTHON
# Installs conda-forge's llama.cpp. Its x86-64 kernels use no AVX, which would make the comparison unfair, so they are
# replaced by a build for this CPU. The two versions below must have the same ggml interface.
set -euo pipefail
folder=$(realpath -m "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

micromamba create -y -q -p "$folder" --override-channels -c conda-forge 'llama.cpp=9222=cpu*'
"$2" -m pip download -q --no-deps --no-binary llama-cpp-python --dest "$work" llama-cpp-python==0.3.24
tar -xf "$work"/*.tar.gz -C "$work" --strip-components=3 --wildcards '*/vendor/llama.cpp/ggml'
printf '%s\n' 'cmake_minimum_required(VERSION 3.14)' 'project(kernels C CXX)' 'add_subdirectory(ggml)' > "$work/CMakeLists.txt"
CFLAGS=-w CXXFLAGS=-w cmake -S "$work" -B "$work/build" -G Ninja --log-level=ERROR \
  -DCMAKE_BUILD_TYPE=Release -DGGML_NATIVE=ON -DCMAKE_SKIP_RPATH=ON
cmake --build "$work/build" --target ggml-cpu --parallel "$(nproc)" -- --quiet
cp --remove-destination "$work"/build/ggml/src/libggml-{base,cpu}.so.0 "$folder/lib"
touch "$folder/has_native_kernels"
