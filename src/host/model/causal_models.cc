#include "host/model/causal_models.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/printable.h"
#include "eval/model_family.h"

namespace muster::host {
namespace {

// python/tests/bad_input_test.py checks both lists against the transformers engine.

// transformers has no causal head for these common types.
constexpr std::string_view kTypesWithoutCausalHead[] = {"albert",
                                                        "clip",
                                                        "convbert",
                                                        "convnext",
                                                        "deberta",
                                                        "deberta-v2",
                                                        "dinov2",
                                                        "distilbert",
                                                        "esm",
                                                        "eurobert",
                                                        "flaubert",
                                                        "funnel",
                                                        "hubert",
                                                        "layoutlm",
                                                        "led",
                                                        "longformer",
                                                        "longt5",
                                                        "luke",
                                                        "m2m_100",
                                                        "mobilebert",
                                                        "modernbert",
                                                        "mpnet",
                                                        "mt5",
                                                        "nomic_bert",
                                                        "resnet",
                                                        "siglip",
                                                        "siglip2",
                                                        "swin",
                                                        "switch_transformers",
                                                        "t5",
                                                        "t5gemma",
                                                        "umt5",
                                                        "vit",
                                                        "wav2vec2",
                                                        "wavlm"};

// For these, is_encoder_decoder is true unless config.json says otherwise.
constexpr std::string_view kEncoderDecodersByDefault[] = {
    "bart",  "bigbird_pegasus", "blenderbot", "blenderbot-small", "marian",
    "mbart", "pegasus",         "plbart",     "whisper"};

}  // namespace

Status check_causal(const Json& config) {
  // Such a checkpoint has the type of a language model, and would be loaded without its head.
  for (const Json& entry : get_or_null(config, "architectures")) {
    const std::string name = entry.is_string() ? entry.get<std::string>() : "";
    if (!name.ends_with("ForSequenceClassification") && !name.ends_with("ForTokenClassification"))
      continue;
    return fail(Code::kUnsupported,
                printable(name, 100) +
                    " has a classification head, and muster evaluates only models that "
                    "generate text; write its predictions to a file with the columns label and "
                    "prediction, and "
                    "run 'muster score FILE'");
  }
  const std::string type = get_string(config, "model_type").value_or("");
  if (eval::is_native_family(type)) return {};
  const bool is_encoder_decoder = config.contains("is_encoder_decoder")
                                      ? get_or_null(config, "is_encoder_decoder") == true
                                      : std::ranges::count(kEncoderDecodersByDefault, type) > 0;
  if (!is_encoder_decoder && std::ranges::count(kTypesWithoutCausalHead, type) == 0) return {};
  return fail(Code::kUnsupported,
              "model_type " + printable(type, 50) + " is not a causal language model" +
                  (is_encoder_decoder ? " but an encoder-decoder" : "") +
                  "; muster evaluates only decoder-only models, such as Llama or GPT-2");
}

}  // namespace muster::host
