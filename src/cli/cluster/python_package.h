#pragma once

#include <string_view>

namespace muster::cli {

// The modules of python/muster as a .tar.gz, which is compiled into the program.
std::string_view python_package();

}  // namespace muster::cli
