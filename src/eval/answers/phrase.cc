// A phrase is right if the reply asserts it.
#include "eval/answers/phrase_match.h"
#include "eval/answers/text.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxVoteWords = 200;
constexpr size_t kMaxOpeningWords = 4;

// The last run of brackets in the text, without the spaces between them.
std::string last_brackets(std::string_view text) {
  std::string brackets;
  for (size_t at = text.size(); at-- > 0;) {
    const bool is_escaped = char_at(text, at - 1) == '\\';
    if (is_any(text[at], "{}<>") || (is_any(text[at], "()[]") && !is_escaped)) {
      brackets += text[at];
    } else if (!brackets.empty() && !is_any(text[at], " ,\\*")) {
      break;
    }
  }
  std::ranges::reverse(brackets);
  return brackets;
}

// A completion of brackets may repeat those that the question ends with.
std::optional<std::string_view> find_symbols(std::string_view question, std::string_view text,
                                             std::string_view target) {
  if (target.find_first_not_of("()[]{}<> ") != std::string_view::npos) {
    const auto continues = [&](char c) {
      return is_alpha(target[0]) ? is_alpha(c) : is_any(c, "<>=+-&|/") || c == target[0];
    };
    for (size_t at = text.find(target); at != std::string_view::npos;
         at = text.find(target, at + target.size())) {
      const char previous = char_at(text, at - 1);
      if (!continues(previous) && previous != '!' && !continues(char_at(text, at + target.size())))
        return text.substr(at, target.size());
    }
    return std::nullopt;
  }
  if (mentions(text, {"<=", ">=", "=>"}) && target.size() == 1 && is_any(target[0], "<>"))
    return std::nullopt;
  const std::string said = last_brackets(text), wanted = last_brackets(target);
  if (said != wanted && said != last_brackets(question) + wanted) return std::nullopt;
  return trimmed(text.substr(text.rfind('\n') + 1));
}

// The operators between the text's words. "Romeo + Juliet" and "M*A*S*H" have none.
std::string comparison_signs(std::string_view text) {
  std::string found;
  for (size_t at = 1; at + 1 < text.size(); ++at) {
    const char c = text[at], previous = text[at - 1], next = text[at + 1];
    if (is_any(c, "=<>") || (c == '!' && next == '=') || (c == '[' && previous != ' ') ||
        (c == '+' && previous == ' ' && next != ' ') ||
        (c == '*' && is_any(previous, " *") && is_any(next, " *")))
      found += c;
  }
  return found;
}

std::string vote_of(std::string_view question, const Finding& statement) {
  const Words said = words_of(statement.where, kMaxVoteWords);
  if (said.empty()) {
    std::string symbols;
    std::ranges::copy_if(statement.where.substr(0, 1000), std::back_inserter(symbols),
                         [](char c) { return !is_space(c) && !is_any(c, "*`.\"$"); });
    return symbols;
  }
  const std::string known = " a an is was are were it s in of by" + joined(words_of(question));
  Words added;
  std::ranges::copy_if(said, std::back_inserter(added), [&](const Word& word) {
    return !has_run(known, joined({&word, 1}));
  });
  return std::string(trimmed(joined(added.empty() ? said : added)));
}

}  // namespace

Finding find_statement(const Case& c) {
  const auto statement = [&](std::string_view text, bool is_marked) {
    Finding found{Outcome::kAnswer, "", text, is_marked};
    found.answer = vote_of(c.question, found);
    return found.answer.empty() && text.empty() ? Finding() : found;
  };
  const auto marked = [&](const Mark& mark) {
    const bool is_introduction =
        mark.kind == MarkKind::kOpening && count_words(mark.content) > kMaxOpeningWords;
    return is_introduction || is_comment(mark) ? Finding() : statement(mark.content, true);
  };
  return find_conclusion(c.reply,
                         {marked, [&](std::string_view text) { return statement(text, false); }});
}

Judgement judge_places(Finding statement, const std::vector<std::string_view>& places) {
  if (!statement) return {};
  if (!statement.is_marked) statement.where = first_sentence(statement.where);
  if (!places.empty()) statement.where = places[0];
  statement.outcome = Outcome::kStatement;
  return {std::move(statement), !places.empty()};
}

Judgement judge_phrase(const Case& c) {
  Finding statement = find_statement(c);
  auto places = asserted_places(c.question, statement.where, c.targets);
  if (c.targets.size() == 1 && !places.empty() &&
      c.targets[0].find_first_of("=<>[+*") != std::string::npos) {
    const Words words = words_of(c.targets[0]);
    const std::string wanted = words.empty() ? "" : comparison_signs(extent(words));
    std::erase_if(places,
                  [&](auto where) { return !wanted.empty() && comparison_signs(where) != wanted; });
  }
  for (const std::string& target : c.targets) {
    if (!places.empty() || !words_of(target, 1).empty()) continue;
    if (const auto where = find_symbols(c.question, statement.where, target)) places = {*where};
  }
  return judge_places(std::move(statement), places);
}

}  // namespace muster::eval::answers
