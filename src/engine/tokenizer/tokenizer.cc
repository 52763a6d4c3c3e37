#include "engine/tokenizer/tokenizer.h"

#include <utility>

#include "base/json.h"
#include "base/model_file.h"
#include "base/printable.h"

namespace muster::engine {
namespace {

Error not_implemented(const std::string& what) {
  return {Code::kUnsupported, what + " is not implemented"};
}

}  // namespace

Result<Tokenizer> Tokenizer::load(const Path& model, const Path& other,
                                  std::optional<bool> add_bos_token) {
  const Path& directory = other.empty() ? model : other;
  if (std::error_code error;
      is_directory(other, error) && !exists(other / model_file::kTokenizer, error)) {
    return fail(not_implemented("a tokenizer without tokenizer.json").in(other.string()));
  }
  auto files = read_tokenizer_files(directory, other.empty() ? Path() : model);
  if (!files) return fail(files.error().in(directory.string()));
  auto load = [&]() -> Result<Tokenizer> {
    Tokenizer tokenizer;
    tokenizer.digest_ = files->digest;
    tokenizer.note_ = files->note;
    if (add_bos_token.has_value()) files->settings.erase("post_processor");
    MUSTER_TRY_STATUS(tokenizer.load_pipeline(files->settings));
    MUSTER_TRY_STATUS(tokenizer.load_added_tokens(std::move(files->added_tokens)));
    tokenizer.decoding_ = tokenizer.load_decoder(*files);
    if (add_bos_token.value_or(false) && !files->begin.empty())
      tokenizer.before_ = {tokenizer.added_ids_.at(files->begin)};
    MUSTER_TRY_STATUS(tokenizer.load_special_tokens(*files));
    return tokenizer;
  };
  auto loaded = load();
  if (!loaded) return fail(loaded.error().in((directory / model_file::kTokenizer).string()));
  return loaded;
}

Status Tokenizer::load_pipeline(const Json& settings) {
  MUSTER_TRY(pre_tokenizer_, PreTokenizer::load(get_or_null(settings, "pre_tokenizer")));
  const auto alphabet =
      pre_tokenizer_.is_byte_level() ? Bpe::Alphabet::kBytes : Bpe::Alphabet::kCharacters;
  MUSTER_TRY(bpe_, Bpe::load(get_or_null(settings, "model"), alphabet));
  MUSTER_TRY(normalizer_, Normalizer::load(get_or_null(settings, "normalizer")));
  // The tokenizers library finds the first piece by offsets, which a normalizer can shift.
  if (pre_tokenizer_.treats_first_differently() && !normalizer_.empty()) {
    return fail(not_implemented("pre_tokenizer.prepend_scheme = first with a normalizer"));
  }
  return load_post_processor(get_or_null(settings, "post_processor"));
}

// A token in the vocabulary has its id from there. The others get the next ids, in their order.
// The tokenizers library ignores the ids that the file states.
Status Tokenizer::load_added_tokens(std::vector<AddedToken> tokens) {
  std::vector<AddedToken> raw, normalized;
  std::map<std::string, TokenId> normalized_ids;
  auto next = static_cast<TokenId>(bpe_.vocabulary().size());
  for (AddedToken& token : tokens) {
    if (token.text.empty()) return fail(Code::kDataLoss, "added_tokens: an entry without text");
    const std::string quoted = "'" + token.text + "'";
    if (token.single_word) return fail(not_implemented("added_tokens: single_word of " + quoted));
    const TokenId known = bpe_.vocabulary().find(token.text);
    const auto [entry, is_new] = added_ids_.emplace(token.text, known >= 0 ? known : next);
    next += is_new && known < 0 ? 1 : 0;
    if (token.id >= 0 && token.id != entry->second) {
      return fail(not_implemented("added_tokens: id " + std::to_string(token.id) + " of " + quoted +
                                  ", which would get " + std::to_string(entry->second) + ","));
    }
    token.id = entry->second;
    if (token.special) special_texts_.insert(token.text);
    MUSTER_TRY(const std::string normal, normalizer_.apply(token.text));
    added_texts_[token.id] = token.decodes_normalized ? normal : token.text;
    if (token.normalized) {
      if (normalized_ids.emplace(normal, token.id).first->second != token.id) {
        return fail(not_implemented("added_tokens: a second token that normalises like " + quoted));
      }
      token.text = normal;
    }
    (token.normalized ? normalized : raw).push_back(std::move(token));
  }
  raw_added_ = AddedTokens(std::move(raw));
  normalized_added_ = AddedTokens(std::move(normalized));
  return {};
}

Status Tokenizer::load_decoder(const TokenizerFiles& files) {
  MUSTER_TRY_STATUS(files.decoding);
  auto detokenizer = Detokenizer::load(get_or_null(files.settings, "decoder"));
  if (!detokenizer) return fail(detokenizer.error().in(model_file::kTokenizer));
  detokenizer_ = *std::move(detokenizer);
  if (bpe_.vocabulary().has_unique_ids()) return {};
  return fail(not_implemented("decoding where two entries of model.vocab share an id")
                  .in(model_file::kTokenizer));
}

Status Tokenizer::load_special_tokens(const TokenizerFiles& files) {
  begin_text_ = files.begin;
  if (!files.end.empty()) end_token_ = added_ids_.at(files.end);
  const std::string& prefix = files.begin.empty() ? files.end : files.begin;
  if (prefix.empty()) return {};
  prefix_token_ = added_ids_.at(prefix);
  // lm-eval compares a text with the decoded token, which a normalizer can change.
  const bool adds_tokens = !before_.empty() || !after_.empty();
  if (!decoding_ && adds_tokens && !pre_tokenizer_.is_byte_level()) return decoding_;
  prefix_text_ = decoding_ ? decode({&prefix_token_, 1}, false) : prefix;
  return {};
}

Status Tokenizer::load_post_processor(const Json& settings) {
  if (settings.is_null()) return {};
  MUSTER_TRY(auto type, get_string(settings, "type"));
  if (type == "ByteLevel") return {};  // Moves offsets only.
  if (type == "Sequence") {
    for (const Json& step : get_or_null(settings, "processors")) {
      MUSTER_TRY_STATUS(load_post_processor(step));
    }
    return {};
  }
  if (type != "TemplateProcessing") return fail(not_implemented("post_processor.type = " + type));
  if (!before_.empty() || !after_.empty()) return fail(not_implemented("a second post_processor"));
  const Json& special = get_or_null(settings, "special_tokens");
  bool behind = false;
  for (const Json& part : get_or_null(settings, "single")) {
    if (const Json& sequence = get_or_null(part, "Sequence"); !sequence.is_null()) {
      if (behind || get_or_null(sequence, "id") != "A") {
        return fail(not_implemented("post_processor.single = " + part.dump()));
      }
      behind = true;
      continue;
    }
    MUSTER_TRY(auto name, get_string(get_or_null(part, "SpecialToken"), "id"));
    const Json& ids = get_or_null(get_or_null(special, name), "ids");
    if (!ids.is_array()) {
      return fail(Code::kDataLoss, "post_processor.special_tokens has no '" + name + "'");
    }
    for (const Json& id : ids) {
      const bool fits = id.is_number_unsigned() && id.get<uint64_t>() <= INT32_MAX;
      if (!fits) return fail(Code::kDataLoss, "post_processor: a token id is not valid");
      (behind ? after_ : before_).push_back(id.get<TokenId>());
    }
  }
  if (behind) return {};
  return fail(not_implemented("a post_processor without the text"));
}

Result<std::vector<TokenId>> Tokenizer::encode(std::string_view text, bool add_special) {
  return encode_text(text, add_special && !(prefix_text_ && text.starts_with(*prefix_text_)));
}

Result<std::vector<TokenId>> Tokenizer::encode_prompt(std::string_view text) {
  return encode_text(text, begin_text_.empty() || !text.starts_with(begin_text_));
}

Result<std::vector<TokenId>> Tokenizer::encode_text(std::string_view text, bool add_special) {
  if (!is_utf8(text)) return fail(Code::kDataLoss, "a text to encode is not UTF-8");
  std::vector<TokenId> ids = add_special ? before_ : std::vector<TokenId>();
  std::vector<AddedTokens::Piece> pieces;
  raw_added_.split(text, pieces);
  for (const auto& piece : pieces) {
    if (piece.id >= 0) {
      ids.push_back(piece.id);
    } else {
      MUSTER_TRY_STATUS(encode_plain(piece.text, &piece == pieces.data(), ids));
    }
  }
  if (add_special) ids.insert(ids.end(), after_.begin(), after_.end());
  return ids;
}

Status Tokenizer::encode_plain(std::string_view text, bool is_first, std::vector<TokenId>& out) {
  MUSTER_TRY(const std::string normal, normalizer_.apply(text));
  std::vector<AddedTokens::Piece> parts;
  normalized_added_.split(normal, parts);
  for (const auto& part : parts) {
    if (part.id >= 0) {
      out.push_back(part.id);
      continue;
    }
    pieces_.clear();
    MUSTER_TRY_STATUS(pre_tokenizer_.split(part.text, is_first && &part == parts.data(), pieces_));
    for (const std::string_view piece : pieces_) bpe_.encode(piece, out);
  }
  return {};
}

std::string Tokenizer::decode(std::span<const TokenId> ids, bool skip_special) const {
  Detokenizer::Texts texts;
  texts.reserve(ids.size());
  for (const TokenId id : ids) {
    const auto added = added_texts_.find(id);
    const auto text = added == added_texts_.end() ? bpe_.vocabulary().text(id)
                                                  : std::optional<std::string_view>(added->second);
    if (text && !(skip_special && special_texts_.contains(*text))) texts.emplace_back(*text);
  }
  return detokenizer_.join(std::move(texts));
}

}  // namespace muster::engine
