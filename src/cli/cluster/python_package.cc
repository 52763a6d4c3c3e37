#include "cli/cluster/python_package.h"

__asm__(
    ".section .rodata\n"
    ".global muster_python_package, muster_python_package_end\n"
    "muster_python_package:\n.incbin \"" MUSTER_PYTHON_PACKAGE
    "\"\nmuster_python_package_end:\n.previous\n");
extern "C" const char muster_python_package[], muster_python_package_end[];

namespace muster::cli {

std::string_view python_package() { return {muster_python_package, muster_python_package_end}; }

}  // namespace muster::cli
