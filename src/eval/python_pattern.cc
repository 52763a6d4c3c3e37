#include "eval/python_pattern.h"

#include <oniguruma.h>

#include <array>
#include <map>

#include "base/printable.h"
#include "base/unicode/characters.h"

namespace muster::eval {
namespace {

constexpr unsigned long kFreeRetries = 256;        // Of each search.
constexpr unsigned long kRetryBudget = 2'000'000;  // Of all longer searches in one text.
constexpr size_t kMaxCachedPatterns = 64;

const OnigUChar* onig_bytes(std::string_view text) {
  return reinterpret_cast<const OnigUChar*>(text.data());
}

OnigSyntaxType* python_syntax() {
  static OnigSyntaxType syntax = [] {
    OnigEncoding encoding = ONIG_ENCODING_UTF8;
    onig_initialize(&encoding, 1);
    OnigSyntaxType python = *ONIG_SYNTAX_PYTHON;
    // Nested sets are for translate_pattern(), which escapes the user's own brackets.
    python.op2 |= ONIG_SYN_OP2_CCLASS_SET_OP | ONIG_SYN_OP2_PLUS_POSSESSIVE_REPEAT |
                  ONIG_SYN_OP2_PLUS_POSSESSIVE_INTERVAL;
    python.op2 &= ~(ONIG_SYN_OP2_ASTERISK_CALLOUT_NAME | ONIG_SYN_OP2_ESC_CAPITAL_K_KEEP);
    python.behavior |= ONIG_SYN_ALLOW_INTERVAL_LOW_ABBREV;
    return python;
  }();
  return &syntax;
}

// The members of a set, without what Unicode added to these general categories after version 14,
// which Python 3.11 has. Later versions of Oniguruma would match those characters too.
std::string in_unicode_14(const std::string& members,
                          std::initializer_list<std::string_view> categories) {
  std::string later;
  const auto append = [&](uint32_t code) {
    std::array<uint8_t, 4> bytes{};
    later.append(bytes.begin(),
                 bytes.begin() + utf8proc_encode_char(static_cast<int32_t>(code), bytes.data()));
  };
  for (const unicode::CodePoints& range : unicode::added_after_unicode_14()) {
    for (const std::string_view category : categories) {
      if (!std::string_view(range.category).starts_with(category)) continue;
      append(range.first);
      later += '-';
      append(range.last);
    }
  }
  return members + "&&[^" + later + "]";
}

// Python's \w has no combining marks but all numbers, and its \s includes U+001C to U+001F.
std::string translate_escape(char letter, bool in_set) {
  static const std::string kWord = in_unicode_14(R"(\p{L}\p{N}_)", {"L", "N"});
  static const std::string kDigit = in_unicode_14(R"(\d)", {"Nd"});
  std::string word = "[" + kWord + "]";
  if (letter == 'w') return word;
  if (letter == 'W') return "[^" + kWord + "]";
  if (letter == 'd') return "[" + kDigit + "]";
  if (letter == 'D') return "[^" + kDigit + "]";
  if (letter == 's') return R"([\s\x1c-\x1f])";
  if (letter == 'S') return R"([^\s\x1c-\x1f])";
  if (in_set || (letter != 'b' && letter != 'B')) return {'\\', letter};
  const std::string before_word = "(?=" + word + ")", before_other = "(?!" + word + ")";
  return "(?:(?<=" + word + ")" + (letter == 'b' ? before_other : before_word) + "|(?<!" + word +
         ")" + (letter == 'b' ? before_word : before_other) + ")";
}

// Rewrites what Oniguruma would read differently from Python.
std::string translate_pattern(std::string_view pattern) {
  const bool is_ascii = pattern.starts_with("(?a");
  std::string out;
  size_t set_start = 0;  // Of the members of the open set; 0 outside a set.
  for (size_t at = 0; at < pattern.size(); ++at) {
    const char c = pattern[at];
    if (c == '\\' && at + 1 < pattern.size()) {
      const char letter = pattern[++at];
      out += is_ascii ? std::string{c, letter} : translate_escape(letter, set_start > 0);
      continue;
    }
    if (set_start == 0) {
      if (c == '[') set_start = at + (pattern.substr(at).starts_with("[^") ? 2 : 1);
    } else if (c == ']' && at > set_start) {
      set_start = 0;
    } else if (c == '[' || c == ']' || c == '&') {
      out += '\\';
    }
    out += c;
  }
  return out;
}

// The searches in one text.
class PatternSearch {
 public:
  PatternSearch(regex_t* regex, std::string_view text) : regex_(regex), text_(text) {}

  // The first match at or after `from`. After an empty match at `from`, Python first looks for a
  // longer one at the same place. Returns a negative Oniguruma code if there is none.
  int next(size_t from, bool follows_empty) {
    if (!follows_empty) return within_budget(from, false);
    const int found = within_budget(from, true);
    if (found != ONIG_MISMATCH || from == text_.size()) return found;
    const auto lead = static_cast<unsigned char>(text_[from]);
    return within_budget(from + (lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4), false);
  }

  [[nodiscard]] PythonPattern::Match match() const {
    PythonPattern::Match match{group(0), {}};
    for (int i = 1; i < region_->num_regs; ++i) match.groups.push_back(group(i));
    return match;
  }

 private:
  [[nodiscard]] std::string_view group(int i) const {
    if (region_->beg[i] < 0 || region_->end[i] < region_->beg[i]) return {};
    return text_.substr(static_cast<size_t>(region_->beg[i]),
                        static_cast<size_t>(region_->end[i] - region_->beg[i]));
  }

  // Oniguruma does not report how much of a limit it used. A search therefore starts with a small
  // limit, and each doubling is charged to the text's budget.
  int within_budget(size_t from, bool is_anchored) {
    for (unsigned long limit = kFreeRetries;; limit *= 2) {
      const int found = attempt(from, is_anchored, limit);
      if (found != ONIGERR_RETRY_LIMIT_IN_SEARCH_OVER || limit > budget_) return found;
      budget_ -= limit;
    }
  }

  int attempt(size_t from, bool is_anchored, unsigned long limit) {
    onig_set_retry_limit_in_search_of_match_param(limits_.get(), limit);
    const OnigUChar *begin = onig_bytes(text_), *end = begin + text_.size();
    if (is_anchored) {
      return onig_match_with_param(regex_, begin, end, begin + from, region_.get(),
                                   ONIG_OPTION_FIND_NOT_EMPTY, limits_.get());
    }
    return onig_search_with_param(regex_, begin, end, begin + from, end, region_.get(),
                                  ONIG_OPTION_NONE, limits_.get());
  }

  static void free_region(OnigRegion* region) { onig_region_free(region, 1); }

  regex_t* regex_;
  std::string_view text_;
  unsigned long budget_ = kRetryBudget;
  std::unique_ptr<OnigRegion, void (*)(OnigRegion*)> region_{onig_region_new(), free_region};
  std::unique_ptr<OnigMatchParam, void (*)(OnigMatchParam*)> limits_{onig_new_match_param(),
                                                                     onig_free_match_param};
};

Result<regex_t*> compile_with_oniguruma(const std::string& pattern) {
  if (pattern.size() > kMaxPythonPatternBytes) {
    return fail(Code::kDataLoss, "it has " + std::to_string(pattern.size()) +
                                     " bytes; the limit is " +
                                     std::to_string(kMaxPythonPatternBytes));
  }
  if (!is_utf8(pattern)) return fail(Code::kDataLoss, "it is not UTF-8");
  const std::string translated = translate_pattern(pattern);
  // Without fold flags one character never matches two, as in Python.
  OnigCompileInfo options{.num_of_elements = 5,
                          .pattern_enc = ONIG_ENCODING_UTF8,
                          .target_enc = ONIG_ENCODING_UTF8,
                          .syntax = python_syntax(),
                          .option = ONIG_OPTION_CAPTURE_GROUP,
                          .case_fold_flag = 0};
  regex_t* regex = nullptr;
  OnigErrorInfo info{};
  const OnigUChar* begin = onig_bytes(translated);
  const int error = onig_new_deluxe(&regex, begin, begin + translated.size(), &options, &info);
  if (error == ONIG_NORMAL) return regex;
  OnigUChar reason[ONIG_MAX_ERROR_MESSAGE_LEN];
  const auto size = static_cast<size_t>(onig_error_code_to_str(reason, error, &info));
  return fail(Code::kDataLoss, printable({reinterpret_cast<const char*>(reason), size}));
}

}  // namespace

struct PythonPattern::Compiled {
  std::unique_ptr<regex_t, void (*)(regex_t*)> regex;
};

Result<PythonPattern> PythonPattern::compile(const std::string& pattern) {
  thread_local std::map<std::string, PythonPattern> cache;
  if (const auto found = cache.find(pattern); found != cache.end()) return found->second;
  const auto regex = compile_with_oniguruma(pattern);
  if (!regex) return fail(regex.error().in("invalid pattern '" + printable(pattern, 100) + "'"));
  PythonPattern compiled;
  compiled.compiled_ = std::make_shared<const Compiled>(Compiled{{*regex, onig_free}});
  if (cache.size() == kMaxCachedPatterns) cache.clear();
  cache.emplace(pattern, compiled);
  return compiled;
}

Result<std::vector<PythonPattern::Match>> PythonPattern::find_all(std::string_view text) const {
  if (!is_utf8(text)) return fail(Code::kUnsupported, "the text is not UTF-8");
  if (text.data() == nullptr) text = "";
  PatternSearch search(compiled_->regex.get(), text);
  std::vector<Match> matches;
  size_t from = 0;
  for (bool follows_empty = false;;) {
    const int found = search.next(from, follows_empty);
    if (found == ONIG_MISMATCH) return matches;
    if (found < 0) return fail(Code::kUnsupported, "the pattern backtracks too much");
    const std::string_view whole = matches.emplace_back(search.match()).whole;
    from = static_cast<size_t>(whole.data() - text.data()) + whole.size();
    follows_empty = whole.empty();
  }
}

Result<std::string> PythonPattern::erase_all(std::string_view text) const {
  if (text.empty()) return std::string();
  MUSTER_TRY(const auto matches, find_all(text));
  std::string out;
  size_t kept = 0;
  for (const Match& match : matches) {
    const auto begin = static_cast<size_t>(match.whole.data() - text.data());
    out.append(text.substr(kept, begin - kept));
    kept = begin + match.whole.size();
  }
  return out.append(text.substr(kept));
}

}  // namespace muster::eval
