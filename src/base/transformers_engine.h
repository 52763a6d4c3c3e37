#pragma once

#include <filesystem>

namespace muster {

// The end of every message that reports a missing transformers engine.
inline constexpr char kInstallTransformersEngine[] =
    "install it with the wheel's extra [transformers], or in a checkout with "
    "'./dev setup transformers'";

// The program muster-engine-transformers, or an empty path if it is not installed.
//
// MUSTER_TRANSFORMERS_ENGINE names it; an empty value disables it. Without that variable the search
// order is: beside this program, the environment of an image (../lib/muster/transformers), the
// environment of a source tree (../../deps/transformers), and PATH. A Python environment that has
// only the lm-eval plugin is skipped.
std::filesystem::path find_transformers_engine();

}  // namespace muster
