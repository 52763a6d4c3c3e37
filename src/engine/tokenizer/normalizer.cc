#include "engine/tokenizer/normalizer.h"

#include "engine/tokenizer/nfc.h"

namespace muster::engine {

Result<Normalizer> Normalizer::load(const Json& settings) {
  Normalizer out;
  if (!settings.is_null()) MUSTER_TRY_STATUS(out.add(settings));
  return out;
}

Status Normalizer::add(const Json& settings) {
  MUSTER_TRY(const auto type, get_string(settings, "type"));
  if (type == "Sequence") {
    for (const Json& step : get_or_null(settings, "normalizers")) MUSTER_TRY_STATUS(add(step));
  } else if (type == "NFC") {
    if (steps_.empty() || steps_.back() != Step::kNfc) steps_.push_back(Step::kNfc);
  } else if (type == "Prepend" && prefix_.empty()) {
    prefix_ = get_string(settings, "prepend").value_or("");
    if (prefix_.empty() || prefix_.size() > Replacement::kMaxBytes) {
      return fail(Code::kUnsupported, "normalizer.prepend must be a string of 1 to 16 bytes");
    }
    steps_.push_back(Step::kPrepend);
  } else if (type == "Replace" && replacement_.from.empty()) {
    auto replacement = Replacement::load(settings);
    if (!replacement) return fail(replacement.error().in("normalizer"));
    replacement_ = *std::move(replacement);
    steps_.push_back(Step::kReplace);
  } else {
    const std::string which = type == "Prepend" || type == "Replace" ? "a second " : "";
    return fail(Code::kUnsupported, which + "normalizer.type = " + type + " is not implemented");
  }
  return {};
}

Result<std::string> Normalizer::apply(std::string_view text) const {
  std::string out(text);
  for (const Step step : steps_) {
    if (step == Step::kNfc) {
      MUSTER_TRY(out, to_nfc(out));
    } else if (step == Step::kReplace) {
      out = replacement_.apply(out);
    } else if (!out.empty()) {
      out.insert(0, prefix_);
    }
  }
  return out;
}

}  // namespace muster::engine
