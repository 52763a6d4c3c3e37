#include "engine/program/model_info.h"

#include "engine/cores/core_share.h"
#include "engine/families/decoder_spec.h"
#include "engine/families/stored_names.h"
#include "engine/program/numeric_class.h"
#include "engine/tokenizer/tokenizer.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {
namespace {

constexpr int64_t kWorkingBytes = int64_t{512} << 20;

}  // namespace

int64_t memory_bytes(const DecoderSpec& spec) { return spec.parameters() * 4 + kWorkingBytes; }

Result<Json> describe_model(const Path& model) {
  MUSTER_TRY(const DecoderSpec spec, read_decoder_spec(model));
  MUSTER_TRY(const auto weights, Checkpoint::open(model));
  MUSTER_TRY(const auto tokenizer, Tokenizer::load(model));  // What cannot be scored has no info.
  return Json{{"engine", "native"},
              {"architecture", spec.family},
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
              {"numeric_class", numeric_class()},
              {"approximate", true},
              {"memory_bytes", memory_bytes(spec)},
              {"note", note_on_head(spec, weights)}};
}

}  // namespace muster::engine
