#include "engine/tokenizer/tokenizer_files.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <vector>

#include "base/model_file.h"
#include "engine/tokenizer/tokenizer_class.h"
#include "engine/tokenizer/tokenizer_shape.h"

namespace muster::engine {
namespace {

constexpr size_t kMaxBytes = 64u << 20;
// The names of special tokens, in the order in which those that are new get their ids.
constexpr const char* kNames[] = {"bos_token", "eos_token", "unk_token", "sep_token",
                                  "pad_token", "cls_token", "mask_token"};
constexpr const char* kFlags[] = {"single_word", "lstrip", "rstrip", "normalized", "special"};

// An object; an empty one where there is no such file.
Result<Json> read_object(const Path& path, Hasher& hasher) {
  auto text = read_file(path, kMaxBytes);
  hasher.add_field(text ? *text : "");
  if (!text && text.error().code == Code::kNotFound) return Json::object();
  if (!text) return fail(text.error());
  auto parsed = parse_json(*text, kMaxBytes);
  if (!parsed) return fail(parsed.error().in(path.filename().string()));
  if (!parsed->is_object()) {
    return fail(Code::kDataLoss, path.filename().string() + ": not a JSON object");
  }
  return parsed;
}

bool is_standard_name(const std::string& key) {
  return std::find(std::begin(kNames), std::end(kNames), key) != std::end(kNames);
}

bool is_set(const Json& flag) { return !flag.is_null() && flag != false; }

// Growing a JSON object copies its values, and the model can take hundreds of megabytes. So the
// keys that a tokenizer class may set are added while the model is moved out.
void add_pipeline_keys(Json& settings) {
  Json model = std::move(settings["model"]);
  for (const char* key : {"normalizer", "pre_tokenizer", "post_processor", "decoder"}) {
    settings.emplace(key, nullptr);
  }
  settings["model"] = std::move(model);
}

class Reader {
 public:
  static Result<TokenizerFiles> read(const Path& directory, const Path& other_model) {
    Reader reader;
    const Path path = directory / model_file::kTokenizer;
    MUSTER_TRY(const auto text, read_file(path, kMaxBytes));
    auto settings = parse_json(text, kMaxBytes);
    if (!settings) return fail(settings.error().in(model_file::kTokenizer));
    if (auto shape = check_tokenizer_shape(*settings); !shape) {
      return fail(shape.error().in(model_file::kTokenizer));
    }
    reader.settings_ = *std::move(settings);
    add_pipeline_keys(reader.settings_);
    Hasher hasher;
    hasher.add_field(text);
    MUSTER_TRY(reader.config_, read_object(directory / model_file::kTokenizerConfig, hasher));
    if (auto shape = check_tokenizer_config_shape(reader.config_); !shape) {
      return fail(shape.error().in(model_file::kTokenizerConfig));
    }
    MUSTER_TRY(reader.map_, read_object(directory / model_file::kSpecialTokens, hasher));
    MUSTER_TRY(reader.added_, read_object(directory / model_file::kAddedTokens, hasher));
    if (!other_model.empty()) {
      MUSTER_TRY_STATUS(read_object(other_model / model_file::kConfig, hasher));
    }
    MUSTER_TRY(const Json model, read_object(directory / model_file::kConfig, hasher));
    MUSTER_TRY_STATUS(reader.refuse_what_changes_all());
    MUSTER_TRY_STATUS(reader.refuse_mistral_fix(model));
    const bool mentions_byte_level = text.find("\"ByteLevel\"") != std::string::npos;
    MUSTER_TRY(reader.class_, choose_tokenizer_class(reader.config_, model, mentions_byte_level));
    MUSTER_TRY_STATUS(reader.read_tokens());
    MUSTER_TRY_STATUS(reader.apply_names());
    MUSTER_TRY_STATUS(rebuild_pipeline(reader.class_, reader.config_, reader.names_["unk_token"],
                                       reader.settings_));
    std::string note = reader.note_on_mistral_regex(model);
    return TokenizerFiles{std::move(reader.settings_),
                          std::move(reader.tokens_),
                          reader.names_["bos_token"],
                          reader.names_["eos_token"],
                          hasher.finish_sha256(),
                          reader.check_clean_up(),
                          std::move(note)};
  }

 private:
  Status refuse_what_changes_all() const {
    if (const Json& own = get_or_null(config_, "auto_map"); !own.is_null()) {
      return fail(unsupported_setting(model_file::kTokenizerConfig, "auto_map", own));
    }
    // One of fast_tokenizer_files is read instead of tokenizer.json.
    for (const char* key : {"init_inputs", "fast_tokenizer_files"}) {
      const Json& value = get_or_null(config_, key);
      if (!value.empty())
        return fail(unsupported_setting(model_file::kTokenizerConfig, key, value));
    }
    const Json& split = get_or_null(config_, "split_special_tokens");
    if (is_set(split)) {
      return fail(unsupported_setting(model_file::kTokenizerConfig, "split_special_tokens", split));
    }
    return {};
  }

  // With this flag, transformers replaces the pattern of large Mistral tokenizers.
  Status refuse_mistral_fix(const Json& model) const {
    const Json& fix = get_or_null(config_, "fix_mistral_regex");
    const std::string type = get_string(model, "model_type").value_or("mistral");
    if (!is_set(fix) || (!type.starts_with("mistral") && type != "ministral")) return {};
    return fail(unsupported_setting(model_file::kTokenizerConfig, "fix_mistral_regex", fix));
  }

  // Before version 5, transformers converted Mistral's large vocabularies with a wrong pattern.
  std::string note_on_mistral_regex(const Json& model) const {
    const std::string type = get_string(model, "model_type").value_or("");
    const bool is_affected =
        (type.starts_with("mistral") || type == "ministral") &&
        get_string(model, "transformers_version").value_or("4.").starts_with("4.") &&
        get_or_null(get_or_null(settings_, "model"), "vocab").size() > 100'000;
    if (!is_affected || config_.contains("fix_mistral_regex")) return "";
    return "the tokenizer may split text wrongly; set fix_mistral_regex to true in "
           "tokenizer_config.json";
  }

  // transformers ignores clean_up_tokenization_spaces for BPE, unless a second flag insists.
  Status check_clean_up() const {
    constexpr char kInsist[] =
        "clean_up_tokenization_spaces_for_bpe_even_though_it_will_corrupt_output";
    const Json& insist = get_or_null(config_, kInsist);
    if (!is_set(insist) || !is_set(get_or_null(config_, "clean_up_tokenization_spaces"))) return {};
    return fail(unsupported_setting(model_file::kTokenizerConfig, kInsist, insist));
  }

  AddedToken* find_token(const std::string& text) {
    const auto found = positions_.find(text);
    return found == positions_.end() ? nullptr : &tokens_[found->second];
  }
  // Adds a token, or gives the existing one these flags.
  void put_token(const std::string& text, const Json& flags) {
    const auto [position, is_new] = positions_.emplace(text, tokens_.size());
    if (is_new) tokens_.emplace_back().text = text;
    AddedToken& token = tokens_[position->second];
    token.single_word = flags.value("single_word", false);
    token.strip_left = flags.value("lstrip", false);
    token.strip_right = flags.value("rstrip", false);
    token.normalized = flags.value("normalized", false);
    token.decodes_normalized |= token.normalized;
    token.special |= flags.value("special", false);
    listed_.insert(text);
  }

  // If tokenizer_config.json lists the added tokens, special_tokens_map.json and added_tokens.json
  // are ignored, and only the generic class also has those of tokenizer.json.
  Status read_tokens() {
    const Json& decoder = get_or_null(config_, "added_tokens_decoder");
    if (decoder.is_null() || class_ == TokenizerClass::kGeneric) {
      auto tokens = read_added_tokens(get_or_null(settings_, "added_tokens"));
      if (!tokens) return fail(tokens.error().in(model_file::kTokenizer));
      tokens_ = *std::move(tokens);
      for (size_t i = 0; i < tokens_.size(); ++i) positions_[tokens_[i].text] = i;
    }
    if (!decoder.is_null()) return apply_decoder(decoder);
    for (const AddedToken& token : tokens_) listed_.insert(token.text);
    return check_added();
  }

  Status apply_decoder(const Json& decoder) {
    map_ = Json::object();
    std::map<int64_t, const Json*> by_id;
    for (const auto& [id, token] : decoder.items()) {
      const bool is_number =
          !id.empty() && id.size() < 10 && id.find_first_not_of("0123456789") == std::string::npos;
      bool is_whole = is_number && get_or_null(token, "content").is_string();
      for (const char* flag : kFlags) is_whole &= get_or_null(token, flag).is_boolean();
      if (!is_whole) {
        return fail(
            unsupported_setting(model_file::kTokenizerConfig, "added_tokens_decoder." + id, token));
      }
      by_id[std::stoll(id)] = &token;
    }
    for (const auto& [id, token] : by_id) {
      put_token(token->at("content").get<std::string>(), *token);
    }
    return {};
  }

  // The text of a special token. An object must describe a known token, whose flags stay.
  Result<std::string> text_of(const char* file, const std::string& key, const Json& value) {
    if (value.is_null()) return std::string();
    if (value.is_string()) return value.get<std::string>();
    const Json& content = get_or_null(value, "content");
    bool is_token = content.is_string() && find_token(content.get<std::string>()) != nullptr &&
                    (std::string_view(file) != model_file::kTokenizerConfig ||
                     get_or_null(value, "__type") == "AddedToken");
    for (const char* flag : kFlags) {
      is_token &= get_or_null(value, flag).is_null() || value[flag].is_boolean();
    }
    if (!is_token) return fail(unsupported_setting(file, key, value));
    return content.get<std::string>();
  }

  // special_tokens_map.json overrides tokenizer_config.json, which overrides the class.
  Status read_standard_names() {
    names_ = default_special_tokens(class_);
    const Json& padding = get_or_null(settings_, "padding");
    names_.emplace("pad_token", get_string(padding, "pad_token").value_or(""));
    for (const auto& [file, source] : name_sources()) {
      for (const std::string name : kNames) {
        if (!source->contains(name)) continue;
        const Json& value = source->at(name);
        // transformers gives an empty token the id of the unknown token.
        if ((name == "bos_token" || name == "eos_token") && value == "") {
          return fail(unsupported_setting(file, name, value));
        }
        MUSTER_TRY(names_[name], text_of(file, name, value));
      }
    }
    return {};
  }

  [[nodiscard]] std::array<std::pair<const char*, const Json*>, 2> name_sources() const {
    return {{{model_file::kTokenizerConfig, &config_}, {model_file::kSpecialTokens, &map_}}};
  }

  Status apply_names() {
    MUSTER_TRY_STATUS(read_standard_names());
    MUSTER_TRY_STATUS(read_own_names());
    for (const char* name : kNames) name_token(names_[name]);
    for (const auto& [name, text] : names_) {
      if (listed_.contains(text)) find_token(text)->special = true;
      if (class_ == TokenizerClass::kQwen2) name_token(text);
    }
    return apply_more_names();
  }

  // Further special tokens, as transformers reads them: of the two lists of tokenizer_config.json
  // one counts, and what special_tokens_map.json calls by the newer name is appended. An object has
  // further names instead.
  Status apply_more_names() {
    constexpr char kOlder[] = "additional_special_tokens", kNewer[] = "extra_special_tokens";
    const Json& newer = get_or_null(config_, kNewer);
    const bool has_names = newer.is_object() && !newer.empty();
    const bool has_list = !has_names && (config_.contains(kOlder) ||
                                         (config_.contains(kNewer) && !newer.is_object()));
    if (has_list) {
      MUSTER_TRY_STATUS(
          name_all(model_file::kTokenizerConfig, newer.empty() ? kOlder : kNewer, config_));
    }
    if (map_.contains(kNewer)) return name_all(model_file::kSpecialTokens, kNewer, map_);
    if (!has_list && map_.contains(kOlder)) {
      return name_all(model_file::kSpecialTokens, kOlder, map_);
    }
    return has_names ? name_all(model_file::kTokenizerConfig, kOlder, config_) : Status();
  }

  Status name_all(const char* file, const char* key, const Json& source) {
    const Json& list = get_or_null(source, key);
    const bool is_none = list.is_null() && file == std::string_view(model_file::kTokenizerConfig);
    if (!is_none && !list.is_array()) return fail(unsupported_setting(file, key, list));
    for (const Json& token : list) {
      MUSTER_TRY(const std::string text, text_of(file, key, token));
      name_token(text);
    }
    return {};
  }

  // A model may have names of its own, such as image_token. They are keys that end in "_token", or
  // the keys of an object. transformers reads model_specific_special_tokens only if
  // tokenizer_config.json has no such name with a string, and extra_special_tokens has none.
  Status read_own_names() {
    const Json& extra = get_or_null(config_, "extra_special_tokens");
    Json preferred = Json::object();
    for (const auto& [file, source] : name_sources()) {
      for (const auto& [key, value] : source->items()) {
        // These two are ignored where there is a tokenizer.json, but not in
        // special_tokens_map.json.
        const bool is_flag = key == "add_bos_token" || key == "add_eos_token";
        if (is_flag && source == &map_) return fail(unsupported_setting(file, key, value));
        const bool is_name = key.ends_with("_token") && (value.is_string() || value.is_object());
        if (is_flag || !is_name || is_standard_name(key)) continue;
        MUSTER_TRY_STATUS(add_own_name(file, key, value));
        if (source == &config_ && value.is_string()) preferred[key] = value;
      }
    }
    if (extra.is_object()) preferred.update(extra);
    if (preferred.empty()) preferred = get_or_null(config_, "model_specific_special_tokens");
    if (!preferred.is_null() && !preferred.is_object()) {
      return fail(unsupported_setting(model_file::kTokenizerConfig, "model_specific_special_tokens",
                                      preferred));
    }
    for (const auto& [key, value] : preferred.items()) {
      MUSTER_TRY_STATUS(add_own_name(model_file::kTokenizerConfig, key, value));
    }
    return {};
  }

  // Only for tokens that exist already.
  Status add_own_name(const char* file, const std::string& key, const Json& value) {
    MUSTER_TRY(const std::string text, text_of(file, key, value));
    if (is_standard_name(key) || find_token(text) == nullptr) {
      return fail(unsupported_setting(file, key, value));
    }
    names_[key] = text;
    return {};
  }

  // A special token becomes an added token. Qwen2Tokenizer also resets the flags of a known one.
  void name_token(const std::string& text) {
    if (!text.empty() && (find_token(text) == nullptr || class_ == TokenizerClass::kQwen2)) {
      put_token(text, Json{{"special", true}});
    }
  }

  Status check_added() {
    for (const auto& [text, id] : added_.items()) {
      const AddedToken* token = find_token(text);
      if (token == nullptr || id != token->id) {
        return fail(unsupported_setting(model_file::kAddedTokens, "'" + text + "'", id));
      }
    }
    return {};
  }

  Json settings_, config_, map_, added_;
  TokenizerClass class_ = TokenizerClass::kGeneric;
  std::vector<AddedToken> tokens_;
  std::map<std::string, size_t> positions_;  // In tokens_, by text.
  std::set<std::string> listed_;             // The tokens that become special by having a name.
  std::map<std::string, std::string> names_;
};

}  // namespace

Result<TokenizerFiles> read_tokenizer_files(const Path& directory, const Path& other_model) {
  return Reader::read(directory, other_model);
}

}  // namespace muster::engine
