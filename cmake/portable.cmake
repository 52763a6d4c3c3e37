# The compiler and the libraries of packaging/conda_packages.txt, which ./dev installs.
get_filename_component(conda "${CMAKE_CURRENT_LIST_DIR}/../build/conda" ABSOLUTE)
set(MUSTER_PORTABLE ON)
set(CMAKE_CXX_COMPILER "${conda}/bin/${CMAKE_HOST_SYSTEM_PROCESSOR}-conda-linux-gnu-g++" CACHE FILEPATH "" FORCE)
# These replace a preset's flags, and CXXFLAGS and LDFLAGS, which an active conda environment or a cluster's modules may have set.
set(CMAKE_CXX_FLAGS "-isystem \"${conda}/include\"" CACHE STRING "" FORCE)
set(CMAKE_EXE_LINKER_FLAGS "-pthread \"-L${conda}/lib\" \"-Wl,-rpath-link,${conda}/lib\" -Wl,--as-needed,-z,relro,-z,now" CACHE STRING "" FORCE)
set(CMAKE_CXX_STANDARD_LIBRARIES "-ldl -lrt" CACHE STRING "" FORCE)  # Not part of libc before glibc 2.34.

set(CMAKE_PREFIX_PATH "${conda}")
set(CMAKE_FIND_ROOT_PATH "${conda}" "${conda}/${CMAKE_HOST_SYSTEM_PROCESSOR}-conda-linux-gnu/sysroot")
foreach(kind INCLUDE LIBRARY PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(ENV{PKG_CONFIG_PATH} "${conda}/lib/pkgconfig")
