#pragma once

#include "base/json.h"
#include "base/result.h"

namespace muster::host {

// kUnsupported if config.json shows that no engine can run the model as a causal language model.
// An unknown model_type passes, because only an engine can judge it. So does an encoder that
// transformers can load with a causal head, such as BERT.
Status check_causal(const Json& config);

}  // namespace muster::host
