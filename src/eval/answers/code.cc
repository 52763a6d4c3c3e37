#include "eval/answers/code.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kRecognizedBytes = 2000;

struct CodeToken {
  std::string_view text;
  std::optional<size_t> indent{};  // Only if it begins a line outside all brackets.

  [[nodiscard]] bool is_name() const { return is_alpha(text[0]) || text[0] == '_'; }
  [[nodiscard]] bool is_string() const {
    return text.size() > 1 && is_any(text[0], "'\"`") && text.back() == text[0];
  }
  [[nodiscard]] bool is_operator() const { return is_any(text[0], "()[]{}<>=+*/%|&;"); }
  [[nodiscard]] bool is_among(Phrases list) const { return std::ranges::count(list, text) > 0; }
};
using CodeTokens = std::vector<CodeToken>;

// An unclosed string ends with its line, because a comment may have an apostrophe.
size_t string_size(Syntax syntax, std::string_view text) {
  const bool is_long = syntax == Syntax::kProgram && text.starts_with(std::string(3, text[0]));
  const std::string_view quote = text.substr(0, is_long ? 3 : 1);
  for (size_t at = quote.size(); at < text.size(); ++at) {
    if (syntax == Syntax::kQuery && text[at] == quote[0] && char_at(text, at + 1) == quote[0]) {
      ++at;  // A query doubles the quote within a string.
      continue;
    }
    if (text.substr(at).starts_with(quote)) return at + quote.size();
    if (text[at] == '\n' && syntax == Syntax::kProgram && !is_long) return at;
    if (text[at] == '\\' && syntax != Syntax::kQuery) ++at;
  }
  return text.size();
}

size_t token_size(Syntax syntax, std::string_view text) {
  if (is_any(text[0], syntax == Syntax::kCommand ? "'\"" : "'\"`"))
    return string_size(syntax, text);
  // A space changes a shell's word, as in `/ tmp`.
  const auto is_in_word = [&](char c) {
    if (syntax == Syntax::kCommand) return !is_space(c) && !is_any(c, "|&;<>'\"");
    return is_alnum(c) || c == '_' || !is_ascii(c) || (c == '.' && is_digit(text[0]));
  };
  if (is_in_word(text[0])) return std::ranges::find_if_not(text, is_in_word) - text.begin();
  static const PhraseList operators =
      phrase_list("=== !== == != <= >= <> && || ++ -- ** // << >> += -= *= /= := :: -> =>", ' ');
  std::string_view rest = text;
  return take(rest, operators) ? text.size() - rest.size() : 1;
}

CodeTokens code_tokens(Syntax syntax, std::string_view text) {
  CodeTokens tokens;
  size_t depth = 0, line = 0;
  bool begins_line = true;
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (is_space(c)) {
      ++at;
      if (c == '\n') line = at;
      begins_line |= c == '\n';
    } else if (syntax == Syntax::kQuery && text.substr(at).starts_with("-- ")) {
      at += first_line(text.substr(at)).size();
    } else {
      tokens.push_back({text.substr(at, token_size(syntax, text.substr(at)))});
      if (begins_line && depth == 0 && syntax != Syntax::kQuery) tokens.back().indent = at - line;
      begins_line = false;
      if (syntax == Syntax::kProgram && is_any(c, "([{")) ++depth;
      if (is_any(c, ")]}") && depth > 0) --depth;
      at += tokens.back().text.size();
    }
  }
  return tokens;
}

bool is_math_function(std::string_view name) {
  static const PhraseList names = phrase_list(
      "sin cos tan cot sec csc sinh cosh tanh arcsin arccos arctan asin acos atan ln log exp sqrt "
      "cbrt root abs max min gcd lcm det lim floor ceil binom frac mod pi alpha beta gamma delta "
      "theta lambda sigma omega phi psi rho tau zeta epsilon",
      ' ');
  return std::ranges::count(names, name.substr(0, name.find_first_of("_0123456789"))) > 0;
}

// Longer than the variables of a formula.
bool is_identifier(const CodeToken& token) {
  return is_lower(token.text[0]) && token.text.size() >= 3 && is_alpha(token.text[1]) &&
         !is_math_function(token.text);
}

bool is_compound_identifier(const CodeToken& token) {
  return is_identifier(token) &&
         (has(token.text, "_") || std::ranges::any_of(token.text, is_upper));
}

// `at` is a name before "(". Neither "friend(s)" nor "iron(III)" is a call.
bool is_call(const CodeTokens& tokens, size_t at) {
  const CodeToken &name = tokens[at], &argument = tokens[at + 2];
  if (!between(name.text, tokens[at + 1].text).empty()) return false;
  if (is_compound_identifier(name) || argument.is_string()) return true;
  const bool has_more = at + 3 < tokens.size();
  if (has_more && name.text.size() >= 3 && is_identifier(argument) && tokens[at + 3].text == "=")
    return true;
  if (!is_identifier(name)) return false;
  return (at > 0 && tokens[at - 1].text == ".") || is_digit(argument.text[0]) ||
         argument.is_among({"[", "{", "-"}) ||
         (has_more && tokens[at + 3].is_among({",", "=", "(", "[", ".", "+", "*"}));
}

// Whether the three tokens from `at` occur only in programs.
bool shows_program(const CodeTokens& tokens, size_t at) {
  const CodeToken &left = tokens[at], &middle = tokens[at + 1], &right = tokens[at + 2];
  if (middle.text == "(") return left.is_name() && is_call(tokens, at);
  if (middle.is_among({"==", "===", "!==", "&&", "+=", "-=", "*="})) return true;
  if (middle.is_among({"<", ">", "<=", ">=", "!="})) return is_identifier(left);
  if (middle.text == "=") return is_compound_identifier(left) || right.is_string();
  if (middle.text == ":") return right.indent > 0U && right.is_name();
  if (middle.text == ";") return right.text == "}";
  if (middle.text == "/") return left.text == "<" && right.is_name();
  return middle.is_string() && left.is_among({"[", "{"});
}

bool is_program(std::string_view text) {
  const CodeTokens tokens = code_tokens(Syntax::kProgram, text);
  // A sentence may quote some code, and LaTeX has backslashes.
  if (tokens.size() < 3 ||
      8 * std::ranges::count_if(tokens, &CodeToken::is_operator) < std::ssize(tokens) - 8 ||
      std::ranges::count(tokens, "\\", &CodeToken::text) > 0 || tokens.back().text == "." ||
      (is_upper(text[0]) && tokens[1].is_name() && !is_any(text.back(), ";}")))
    return false;
  if (tokens[0].is_among({"def", "return", "lambda", "const", "var", "assert", "import"}) &&
      tokens[1].text != "=" && text.find_first_of("=+*[:<>") != std::string_view::npos)
    return true;
  for (size_t at = 0; at + 2 < tokens.size(); ++at) {
    if (shows_program(tokens, at)) return true;
  }
  return false;
}

// A string in the form that it has with any kind of quotes. A shell expands variables only between
// double quotes, and a program only between backticks, so such strings stay as they are.
std::string without_kind_of_quotes(Syntax syntax, std::string_view text) {
  const bool expands = syntax == Syntax::kCommand ? text.find_first_of("$`") != text.npos
                                                  : text[0] == '`' && has(text, "${");
  if (expands) return std::string(text);
  // In a query, backticks enclose a name.
  if (syntax == Syntax::kQuery && text[0] == '`') return lower(text.substr(1, text.size() - 2));
  const size_t quotes =
      text.size() >= 6 && text.starts_with(std::string(3, text[0])) && syntax == Syntax::kProgram
          ? 3
          : 1;
  std::string plain(1, '"');
  for (size_t at = quotes; at + quotes < text.size(); ++at) {
    const bool escapes = syntax == Syntax::kQuery ? text[at] == text[0] : text[at] == '\\';
    if (escapes && !is_any(text[at + 1], "'\"`")) plain += text[at];
    plain += text[escapes ? ++at : at];
  }
  return plain + '"';
}

// A program's name, followed by a flag.
bool is_command(std::string_view text) {
  const std::string_view line = first_line(text), name = line.substr(0, line.find(' '));
  const size_t flag = line.find(" -");
  if (flag == std::string_view::npos || name.size() < 2 || is_math_function(name) ||
      !is_lower(name[0]) || !std::ranges::all_of(name, is_alnum) ||
      line.substr(0, flag).find_first_of("=+^(,") != std::string_view::npos)
    return false;
  return is_alpha(char_at(line, line.find_first_not_of('-', flag + 1)));
}

}  // namespace

bool opens_query(std::string_view text) {
  static const std::vector<std::pair<PhraseList, PhraseList>> statements{
      {{"select"}, {"from", "where"}},
      {{"insert"}, {"values", "select"}},
      {{"update"}, {"set"}},
      {{"delete"}, {"from"}},
      {{"with", "prefix", "explain"}, {"select"}},
      {{"match"}, {"return"}},
      {{"create", "drop", "alter", "truncate"}, {"table", "index", "view"}}};
  text = text.substr(0, kRecognizedBytes);
  for (const auto& [verbs, clauses] : statements) {
    std::string_view rest = text;
    if (!take(rest, verbs) || !(is_space(char_at(rest, 0)) || rest.starts_with('*'))) continue;
    const bool has_symbol = rest.find_first_of("*=<>_") != std::string_view::npos;
    const size_t at = find_phrase(rest, clauses);
    if (at == std::string_view::npos)
      return text.starts_with("SELECT") &&
             (has_symbol || has(rest, "(") || is_digit(char_at(rest, 1)));
    if (is_upper(text[1]) && is_upper(rest[at + 1])) return true;
    // "Select a card from the deck" has a run of words where a query has a list of columns.
    std::string_view head = trimmed(rest.substr(0, at));
    take(head, {"distinct", "into"});
    const bool is_terse = count_words(head.substr(0, head.find_first_of(",(._"))) <= 1;
    if (has_symbol) return is_terse || mentions(head, {"as"});
    return is_terse && is_lower(text[0]) == is_lower(rest[at]) &&
           count_words(rest.substr(at)) > 1 &&
           (verbs[0] == "select" || head.empty() || has(rest, "("));
  }
  return false;
}

Syntax code_syntax_of(std::string_view text) {
  text = trimmed(text).substr(0, kRecognizedBytes);
  if (opens_query(text)) return Syntax::kQuery;
  if (is_command(text)) return Syntax::kCommand;
  const bool has_symbol = text.find_first_of("([{<>=+*&:") != std::string_view::npos;
  return has_symbol && is_program(text) ? Syntax::kProgram : Syntax::kNone;
}

bool continues_query(std::string_view text) {
  static const PhraseList keywords = phrase_list(
      "from|where|group by|order "
      "by|having|limit|offset|fetch|union|intersect|except|join|inner|left|right|"
      "cross|full|on|and|or|set|values|returning|select|insert|update|delete|create|drop|alter|"
      "truncate");
  return opens_with(text, keywords) || opens_query(text);
}

std::string_view without_remark(std::string_view query) {
  for (const CodeToken& token : code_tokens(Syntax::kQuery, query)) {
    if (token.text == ";" && !continues_query(trimmed(after(query, token.text))))
      return {query.begin(), token.text.end()};
  }
  return query;
}

std::optional<std::string_view> find_code(Syntax syntax, std::string_view code,
                                          std::string_view text) {
  constexpr size_t kMaxTries = 100;
  CodeTokens wanted = code_tokens(syntax, code);
  if (!wanted.empty() && wanted.back().text == ";") wanted.pop_back();
  if (wanted.empty()) return std::nullopt;
  const std::string key = code_key(syntax, code);
  const bool ignores_case = syntax == Syntax::kQuery;
  const std::string searched = ignores_case ? lower(text) : std::string(text),
                    first = ignores_case ? lower(wanted[0].text) : std::string(wanted[0].text);
  size_t tries = 0;
  for (size_t at = searched.find(first); at != searched.npos && tries++ < kMaxTries;
       at = searched.find(first, at + 1)) {
    if (const char previous = char_at(text, at - 1); is_alnum(previous) || is_any(previous, "_.-"))
      continue;
    const CodeTokens tokens = code_tokens(syntax, text.substr(at, 2 * code.size() + 100));
    if (tokens.size() < wanted.size()) continue;
    std::string_view found(text.begin() + at, tokens[wanted.size() - 1].text.end());
    // The last word or number has taken the sentence's punctuation.
    while (code_key(syntax, found) != key && is_any(found.back(), ".,!?:)`") &&
           !is_alnum(char_at(text, at + found.size())) && found.size() > 1)
      found.remove_suffix(1);
    if (code_key(syntax, found) == key) return found;
  }
  return std::nullopt;
}

std::string code_key(Syntax syntax, std::string_view text) {
  CodeTokens tokens = code_tokens(syntax, text);
  if (!tokens.empty() && tokens.back().text == ";") tokens.pop_back();
  // A line's level is the rank of its indentation, so two spaces may stand for four.
  std::set<size_t> widths;
  for (CodeToken& token : tokens) {
    if (token.text == "{") token.indent.reset();
    if (token.indent) widths.insert(*token.indent);
  }
  std::string key;
  for (const CodeToken& token : tokens) {
    if (token.indent)
      key.append("\n").append(std::distance(widths.begin(), widths.find(*token.indent)), '\t');
    std::string own(token.text);
    if (syntax == Syntax::kQuery && !token.is_string()) own = lower(own);
    if (token.is_string()) own = without_kind_of_quotes(syntax, own);
    key.append(std::to_string(own.size())).append(":").append(own);
  }
  return key;
}

}  // namespace muster::eval::answers
