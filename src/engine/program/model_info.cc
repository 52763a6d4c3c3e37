#include "engine/program/model_info.h"

#include "engine/cores/core_share.h"
#include "engine/cores/usable_memory.h"
#include "engine/families/decoder_spec.h"
#include "engine/model/self_check.h"
#include "engine/program/memory_plan.h"
#include "engine/program/model_notes.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {

Result<Json> describe_model(const Path& model, int64_t kv_cache, const LoadOptions& given) {
  MUSTER_TRY(const DecoderSpec spec, read_decoder_spec(model));
  MUSTER_TRY(const auto weights, Checkpoint::open(model));
  MUSTER_TRY(const auto tokenizer, Tokenizer::load(model, given.tokenizer, given.add_bos_token));
  const auto note = model_notes(spec, weights, tokenizer);
  if (!note) return fail(note.error().in(model.string()));
  MUSTER_TRY(const SelfCheck check, run_self_check());
  const MemoryPlan plan = plan_memory(fixed_memory_bytes(model), usable_memory(), {kv_cache});
  return Json{{"engine", "native"},
              {"kinds", request_kinds(tokenizer)},
              {"architecture", spec.family},
              {"parameters", spec.parameters()},
              {"layers", spec.layers.size()},
              {"hidden", spec.hidden},
              {"heads", spec.heads},
              {"kv_heads", spec.kv_heads},
              {"vocabulary", spec.vocabulary},
              {"max_length", given.max_length > 0 ? given.max_length : spec.max_positions},
              {"tensors", weights.tensors().size()},
              {"dtype", "float32"},
              {"threads", CoreShare(0).begin()},
              {"instruction_set", check.instruction_set},
              {"numeric_class", check.numeric_class},
              {"approximate", check.numeric_class.starts_with("approximate")},
              {"memory_bytes", plan.fixed + plan.cache},
              {"note", *note}};
}

Json request_kinds(const TextCodec& tokenizer) {
  Json kinds = Json::array({"loglikelihood", "rolling"});
  if (tokenizer.can_decode()) kinds.push_back("generate");
  return kinds;
}

}  // namespace muster::engine
