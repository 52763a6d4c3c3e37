#include "engine/program/model_info.h"

#include "engine/cores/core_share.h"
#include "engine/model/decoder_spec.h"
#include "engine/model/stored_names.h"
#include "engine/program/numeric_class.h"
#include "engine/tokenizer/tokenizer.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {
namespace {

constexpr int64_t kWorkingBytes = int64_t{512} << 20;

}  // namespace

Result<Json> describe_model(const Path& model) {
  MUSTER_TRY(const DecoderSpec spec, read_decoder_spec(model));
  MUSTER_TRY(const auto weights, Checkpoint::open(model));
  MUSTER_TRY(const auto tokenizer, Tokenizer::load(model));  // What cannot be scored has no info.
  return Json{{"architecture", spec.family},
              {"parameters", spec.parameters()},
              {"layers", spec.layers},
              {"hidden", spec.hidden},
              {"heads", spec.heads},
              {"kv_heads", spec.kv_heads},
              {"vocabulary", spec.vocabulary},
              {"max_length", spec.max_positions},
              {"tensors", weights.tensors().size()},
              {"dtype", "float32"},
              {"threads", CoreShare(0).begin()},
              {"numeric_class", numeric_class(/*on_cpu=*/true)},
              {"approximate", true},
              {"memory_bytes", spec.parameters() * 4 + kWorkingBytes},
              {"note", note_on_head(spec, weights)}};
}

}  // namespace muster::engine
