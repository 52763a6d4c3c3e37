#include "engine/tokenizer/replacement.h"

#include "base/json_shape.h"
#include "engine/tokenizer/white_space.h"

namespace muster::engine {
namespace {

bool is_prepend_scheme(const Json& value) {
  return value == "always" || value == "first" || value == "never";
}

constexpr JsonField kMetaspaceFields[] = {
    {"replacement", {"one character", is_one_character}},
    {"prepend_scheme", {"always, first or never", is_prepend_scheme}, false},
    {"add_prefix_space", json_type::kFlagOrNull, false},
    {"split", json_type::kFlagOrNull, false},
    {"str_rep", json_type::kTextOrNull, false}};

}  // namespace

bool is_one_character(const Json& value) {
  if (!value.is_string()) return false;
  const auto& text = value.get_ref<const std::string&>();
  return !text.empty() && first_character(text).size() == text.size();
}

Result<Replacement> Replacement::load(const Json& step) {
  const Json& pattern = get_or_null(step, "pattern");
  Replacement out{get_string(pattern, "String").value_or(""),
                  get_string(step, "content").value_or("")};
  if (out.from.empty() || pattern.size() != 1) {
    return fail(Code::kUnsupported, "Replace.pattern = " + pattern.dump() + " is not implemented");
  }
  if (out.to.empty() || out.to.size() > kMaxBytes) {
    return fail(Code::kUnsupported, "Replace.content must be a string of 1 to 16 bytes");
  }
  return out;
}

std::string Replacement::apply(std::string_view text) const {
  std::string out;
  out.reserve(text.size());
  for (size_t at = text.find(from); at != std::string_view::npos; at = text.find(from)) {
    out.append(text.substr(0, at)).append(to);
    text.remove_prefix(at + from.size());
  }
  out += text;
  return out;
}

Result<Metaspace> Metaspace::load(const Json& step) {
  MUSTER_TRY_STATUS(check_fields("Metaspace", step, kMetaspaceFields));
  Metaspace out;
  out.character = step["replacement"].get<std::string>();
  const Json& scheme = get_or_null(step, "prepend_scheme");
  if (scheme == "first") out.prepend = Prepend::kFirst;
  if (scheme == "never") out.prepend = Prepend::kNever;
  out.splits = get_or_null(step, "split") != false;
  if (get_or_null(step, "add_prefix_space") == false && out.prepend != Prepend::kNever) {
    return fail(Code::kUnsupported,
                "Metaspace.add_prefix_space = false requires prepend_scheme = never");
  }
  return out;
}

}  // namespace muster::engine
