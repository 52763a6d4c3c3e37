#pragma once

namespace muster {

// The end of every message that reports a missing transformers engine.
inline constexpr char kInstallTransformersEngine[] =
    "install it with './dev setup transformers' and restart the worker";

}  // namespace muster
