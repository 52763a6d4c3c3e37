#include "engine/tokenizer/detokenizer.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/json_shape.h"
#include "base/printable.h"
#include "engine/tokenizer/byte_alphabet.h"
#include "engine/tokenizer/replacement.h"

namespace muster::engine {
namespace {

using Texts = Detokenizer::Texts;

constexpr size_t kMaxDecoderSteps = 32;
constexpr char kReplacementCharacter[] = "\xef\xbf\xbd";
constexpr JsonField kStripFields[] = {
    {"content", {"one character", is_one_character}},
    {"start", json_type::kWhole},
    {"stop", {"0", [](const Json& value) { return value.is_number_integer() && value == 0; }}}};

// The length of the longest prefix of `bytes` that is a UTF-8 character or the start of one, and at
// least 1. The ranges are those of table 3-7 in the Unicode standard.
size_t sequence_length(std::string_view bytes) {
  const auto lead = static_cast<unsigned char>(bytes[0]);
  const size_t whole = lead < 0xc2 || lead > 0xf4 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  unsigned low = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
  unsigned high = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
  size_t length = 1;
  for (; length < std::min(whole, bytes.size()); ++length) {
    const auto next = static_cast<unsigned char>(bytes[length]);
    if (next < low || next > high) break;
    low = 0x80;
    high = 0xbf;
  }
  return length;
}

std::string joined_texts(const Texts& texts, std::string_view separator) {
  std::string out;
  for (size_t i = 0; i < texts.size(); ++i) out.append(i == 0 ? "" : separator).append(texts[i]);
  return out;
}

Texts fuse_texts(const Texts& texts) { return {joined_texts(texts, "")}; }

// A token that is not written in byte letters, such as an added token, stands for itself.
Texts decode_byte_level(const Texts& texts) {
  std::string bytes;
  for (const std::string& text : texts) bytes += from_byte_letters(text).value_or(text);
  return {repaired_utf8(bytes)};
}

// The byte of a token such as "<0x0A>". The tokenizers library also accepts "<0x+A>".
std::optional<char> fallback_byte(std::string_view text) {
  if (text.size() != 6 || !text.starts_with("<0x") || !text.ends_with('>')) return std::nullopt;
  uint8_t byte = 0;
  const char* end = text.data() + 5;
  const auto parsed = std::from_chars(text.data() + (text[3] == '+' ? 4 : 3), end, byte, 16);
  if (parsed.ptr != end) return std::nullopt;
  return static_cast<char>(byte);
}

// If a run of byte tokens is not valid UTF-8, every byte of it becomes U+FFFD.
Texts decode_byte_fallback(Texts texts) {
  Texts out;
  std::string run;
  const auto end_run = [&] {
    if (!is_utf8(run)) {
      out.insert(out.end(), run.size(), kReplacementCharacter);
    } else if (!run.empty()) {
      out.push_back(run);
    }
    run.clear();
  };
  for (std::string& text : texts) {
    if (const auto byte = fallback_byte(text)) {
      run += *byte;
      continue;
    }
    end_run();
    out.push_back(std::move(text));
  }
  end_run();
  return out;
}

Texts decode_metaspace(const Metaspace& metaspace, Texts texts) {
  for (size_t i = 0; i < texts.size(); ++i) {
    const bool drops = i == 0 && metaspace.prepend != Metaspace::Prepend::kNever;
    texts[i] = Replacement{metaspace.character, drops ? "" : " "}.apply(texts[i]);
  }
  return texts;
}

Texts strip_texts(const std::string& character, uint64_t count, Texts texts) {
  for (std::string& text : texts) {
    std::string_view rest = text;
    for (uint64_t i = 0; i < count && rest.starts_with(character); ++i) {
      rest.remove_prefix(character.size());
    }
    text.erase(0, text.size() - rest.size());
  }
  return texts;
}

}  // namespace

std::string repaired_utf8(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    const std::string_view sequence = bytes.substr(0, sequence_length(bytes));
    out += is_utf8(sequence) ? sequence : kReplacementCharacter;
    bytes.remove_prefix(sequence.size());
  }
  return out;
}

Result<Detokenizer> Detokenizer::load(const Json& settings) {
  Detokenizer out;
  if (settings.is_null()) {
    out.separator_ = " ";
  } else if (auto added = out.add(settings); !added) {
    return fail(added.error().in("decoder"));
  }
  return out;
}

Status Detokenizer::add(const Json& settings) {
  if (steps_.size() == kMaxDecoderSteps) {
    return fail(Code::kUnsupported, "more than 32 steps are not implemented");
  }
  MUSTER_TRY(const auto type, get_string(settings, "type"));
  if (type == "Sequence") {
    for (const Json& step : get_or_null(settings, "decoders")) MUSTER_TRY_STATUS(add(step));
  } else if (type == "ByteLevel") {
    steps_.emplace_back(decode_byte_level);
  } else if (type == "ByteFallback") {
    steps_.emplace_back(decode_byte_fallback);
  } else if (type == "Fuse") {
    steps_.emplace_back(fuse_texts);
  } else if (type == "Metaspace") {
    MUSTER_TRY(const Metaspace metaspace, Metaspace::load(settings));
    steps_.emplace_back(std::bind_front(decode_metaspace, metaspace));
  } else if (type == "Strip") {
    MUSTER_TRY_STATUS(check_fields(type, settings, kStripFields));
    steps_.emplace_back(std::bind_front(strip_texts, settings["content"].get<std::string>(),
                                        settings["start"].get<uint64_t>()));
  } else if (type == "Replace" && !has_replace_) {
    has_replace_ = true;
    MUSTER_TRY(Replacement replacement, Replacement::load(settings));
    steps_.emplace_back([replacement = std::move(replacement)](Texts texts) {
      for (std::string& text : texts) text = replacement.apply(text);
      return texts;
    });
  } else {
    const std::string which = type == "Replace" ? "a second " : "type = ";
    return fail(Code::kUnsupported, which + type + " is not implemented");
  }
  return {};
}

std::string Detokenizer::join(Texts texts) const {
  for (const auto& step : steps_) texts = step(std::move(texts));
  return joined_texts(texts, separator_);
}

}  // namespace muster::engine
