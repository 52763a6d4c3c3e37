#pragma once

namespace muster::engine {

// Changes this process's environment for the llama engine, which it is about to become. That engine
// cannot do so itself: glibc reads its settings at the start, and the first environment stays in
// the process's memory.
void prepare_llama_environment();

}  // namespace muster::engine
