#include "eval/model_family.h"

namespace muster::eval {

bool is_native_family(std::string_view family) { return family == "llama" || family == "gpt_neox"; }

}  // namespace muster::eval
