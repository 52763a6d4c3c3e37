#include "engine/program/model_notes.h"

#include <algorithm>
#include <string_view>

#include "base/printable.h"
#include "engine/families/decoder_weights.h"
#include "engine/families/stored_names.h"

namespace muster::engine {
namespace {

// Old buffers, encoders of images and sound, and draft heads do not affect a text's score.
// python/muster/engine/model/unused_tensors.py has the same list.
constexpr std::string_view kHarmlessParts[] = {
    "inv_freq.",      ".masked_bias.",  ".attn.bias.",  ".attention.bias.",
    ".causal_mask.",  ".position_ids.", ".cos_cached.", ".sin_cached.",
    "._extra_state.", "vision",         ".visual.",     "audio",
    "projector.",     ".mtp",           ".medusa"};

bool is_harmless_tensor(const std::string& name) {
  const std::string dotted = "." + name + ".";
  return std::ranges::any_of(kHarmlessParts, [&](std::string_view part) {
    return dotted.find(part) != std::string::npos;
  });
}

// Names the shortest. That is rarely one of the tensors that transformers renames or fuses.
std::string note_on_unused(std::vector<std::string> unused) {
  std::erase_if(unused, is_harmless_tensor);
  const auto first =
      std::ranges::min_element(unused, {}, [](const std::string& name) { return name.size(); });
  if (first == unused.end()) return "";
  return "tensors such as " + printable(*first, 150) +
         " are unused, so the scores may be wrong; check that config.json matches the weights";
}

}  // namespace

Result<std::string> model_notes(const DecoderSpec& spec, const Checkpoint& checkpoint,
                                const Tokenizer& tokenizer) {
  TensorsByName digested;
  MUSTER_TRY(const DecoderWeights weights, read_weights(spec, checkpoint, digested));
  std::string notes;
  for (const std::string& note :
       {note_on_unused(weights.unused), note_on_head(spec, checkpoint), tokenizer.note()}) {
    if (!note.empty()) notes.append(notes.empty() ? "" : "; ").append(note);
  }
  return notes;
}

}  // namespace muster::engine
