#include "eval/answers/phrase_match.h"

#include <algorithm>

#include "eval/answers/language.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxNameWords = 4;
constexpr size_t kMaxListWords = 12;

bool is_plural_of(std::string_view plural, std::string_view singular) {
  if (singular.size() < 3 || plural.size() <= singular.size() || !is_alpha(singular.back()))
    return false;
  if (singular.ends_with('y') && plural.ends_with("ies")) {
    return plural.substr(0, plural.size() - 3) == singular.substr(0, singular.size() - 1);
  }
  if (!plural.starts_with(singular)) return false;
  const std::string_view ending = plural.substr(singular.size());
  return ending == (is_any(singular.back(), "sxz") ? "es" : "s") ||
         (ending == "es" && is_any(singular.back(), "ho"));
}

// Names are transliterated in several ways, such as "Dmitri" and "Dimitri". A replaced letter or
// another ending would more often make another name.
bool has_extra_letter(std::string_view longer, std::string_view shorter) {
  if (shorter.size() < 6 || longer.size() != shorter.size() + 1) return false;
  const size_t at = std::ranges::mismatch(shorter, longer).in1 - shorter.begin();
  return at > 0 && at < shorter.size() && is_alpha(longer[at]) &&
         longer.substr(at + 1) == shorter.substr(at);
}

// Arabic and Hebrew attach articles and prepositions, as in "بالقاهرة" for "القاهرة".
bool differs_by_prefix(std::string_view said, std::string_view word) {
  constexpr size_t kMinStemBytes = 6;  // With two letters, a prefix often makes another word.
  static const PhraseList kArticles = phrases_of(&Language::article),
                          kPrefixes = phrases_of(&Language::prefixes);
  for (const std::string_view article : kArticles) {
    if (word.starts_with(article) && word.size() >= article.size() + kMinStemBytes)
      word.remove_prefix(article.size());
  }
  if (word.size() < kMinStemBytes || !said.ends_with(word)) return false;
  said.remove_suffix(word.size());
  return said.empty() || std::ranges::count(kPrefixes, said) > 0;
}

// `a` may also be an inflection of `b`.
bool is_same_word(const Word& a, const Word& b, bool is_name) {
  if (a.plain == b.plain) return true;
  if (!is_ascii(a.plain[0]) && differs_by_prefix(a.plain, b.plain)) return true;
  if (a.plain[0] != b.plain[0]) return false;
  if (is_name && (has_extra_letter(a.plain, b.plain) || has_extra_letter(b.plain, a.plain)))
    return true;
  if (is_lower(a.text[0]) && is_lower(b.text[0]) && b.plain.size() >= 4 &&
      a.plain.starts_with(b.plain) &&
      opens_with(a.text.substr(std::min(a.text.size(), b.plain.size())), {"ing", "ed"})) {
    return true;
  }
  // "Williams" is not the plural of "William".
  return (is_lower(a.text[0]) || is_lower(b.text[0])) &&
         (is_plural_of(a.plain, b.plain) || is_plural_of(b.plain, a.plain));
}

// Whether `whole` is the first two of `parts` without the space, as "seashells" is.
bool is_compound(const Word& whole, std::span<const Word> parts) {
  if (parts.size() < 2 || !whole.plain.starts_with(parts[0].plain) || !is_alpha(whole.plain[0]))
    return false;
  const bool are_initials = parts[0].plain.size() == 1 && parts[1].plain.size() == 1;
  return (are_initials || whole.plain.size() >= 6) &&
         is_same_word(whole, {parts[0].plain + parts[1].plain, parts[0].text}, false);
}

bool is_personal_name(std::span<const Word> words) {
  return words.size() >= 2 && words.size() <= kMaxNameWords &&
         std::ranges::all_of(words, [](const Word& word) { return is_upper(word.text[0]); });
}

// The number of words at the start of `said` that say the target, or 0.
size_t match_size(std::span<const Word> said, std::span<const Word> target, bool is_name) {
  size_t i = 0, j = 0;
  for (bool may_skip_name = is_name; j < target.size();) {
    if (i == said.size()) return 0;
    const std::string& word = said[i].plain;
    const bool may_skip = j > 0 && i <= 2 * target.size();
    if (is_same_word(said[i], target[j], is_name)) {
      ++i, ++j;
    } else if (is_compound(said[i], target.subspan(j))) {
      ++i, j += 2;
    } else if (is_compound(target[j], said.subspan(i))) {
      i += 2, ++j;
    } else if (may_skip && (word == "and" || word == "a" || word == "an" ||
                            (word == "of" && is_digit(target[j - 1].plain[0])))) {
      ++i;
    } else if (may_skip && may_skip_name && j + 1 == target.size() && i + 1 < said.size() &&
               is_upper(said[i].text[0]) && between(said[i - 1].text, said[i].text) == " " &&
               between(said[i].text, said[i + 1].text).size() <= (word.size() == 1 ? 2U : 1U)) {
      may_skip_name = false;  // A middle name.
      ++i;
    } else {
      return 0;
    }
  }
  return i;
}

// A name such as "US", "The Who" or "As" is not the everyday word in small letters.
bool is_everyday_word(const Word& said, const Word& name) {
  return is_upper(name.text[0]) && is_lower(said.text[0]) && said.plain.size() <= 3 &&
         has(" a am an as at be he in is it me of on or so to us we who ", " " + said.plain + " ");
}

// "West Virginia" is another place than "Virginia".
bool qualifies_name(const Word& word, const Word& name) {
  return is_upper(word.text[0]) && is_upper(name.text[0]) && between(word.text, name.text) == " " &&
         opens_with(word.plain,
                    {"north", "south", "east", "west", "northern", "new", "equatorial"});
}

}  // namespace

Places asserted_places(std::string_view question, std::string_view text,
                       std::span<const std::string> targets) {
  const Stance stance(question, text);
  const PhraseMatcher matcher(stance.asked(), text);
  Places refused;
  for (const std::string& target : targets) {
    Places places = matcher.find(target);
    // A comparison such as "a < b" is a step of sorting, and not the sorted words.
    std::erase_if(places, [&](std::string_view where) {
      return has(where, " < ") && !has(target, "<") && where.size() + 3 < text.size();
    });
    std::erase_if(places, [&](std::string_view where) {
      // "Holland or the Netherlands" is no hedge if both are targets.
      const auto is_alias = [&](std::string_view other) {
        const auto [a, b] =
            std::minmax(where, other, [](auto x, auto y) { return x.data() < y.data(); });
        return between(a, b).size() < 10 && mentions(between(a, b), {"or"}) &&
               stance.asserts({a.begin(), b.end()});
      };
      if (stance.asserts(where) || std::ranges::any_of(refused, is_alias)) return false;
      refused.push_back(where);
      return true;
    });
    if (!places.empty()) return places;
  }
  return {};
}

PhraseMatcher::PhraseMatcher(std::string_view question, std::string_view text, bool finds_labels)
    : text_(text), words_(words_of(text)), question_(question), finds_labels_(finds_labels) {}

bool PhraseMatcher::is_asked(std::span<const Word> words) const {
  return has_run(question_, joined(words));
}

bool PhraseMatcher::is_stated(size_t begin, size_t end) const {
  const std::span<const Word> words = words_;
  if (begin > 0 && qualifies_name(words[begin - 1], words[begin])) return false;
  if (!is_asked(words.subspan(begin, end - begin))) return true;
  // A question with "or" names its own answer. The loser of a comparison follows "than".
  if (finds_labels_ || has_run(question_, " or "))
    return begin == 0 || words[begin - 1].plain != "than";
  for (size_t left = 0; left <= 2; ++left) {
    if (left <= begin && end + 2 - left <= words.size() &&
        is_asked(words.subspan(begin - left, end - begin + 2))) {
      return false;
    }
  }
  return true;
}

Places PhraseMatcher::find_words(std::span<const Word> target) const {
  if (target.empty()) return {};
  const bool is_name = is_personal_name(target);
  const std::span<const Word> words = words_;
  Places places;
  for (size_t at = 0, count = 0; at < words.size() && count < kMaxMentions; ++at) {
    if (is_ascii(target[0].plain[0]) && words[at].plain[0] != target[0].plain[0]) continue;
    const size_t size = match_size(words.subspan(at), target, is_name);
    if (size == 0) continue;
    if (target.size() == 1 && words.size() > 1 && is_everyday_word(words[at], target[0])) continue;
    if (is_stated(at, at + size)) places.push_back(extent(words.subspan(at, size)));
    ++count;
  }
  return places;
}

// "Tom and Ann" may be named in any order, and apart.
Places PhraseMatcher::find_parts(std::span<const Word> target) const {
  const auto is_and = [](const Word& word) { return word.plain == "and"; };
  if (target.size() > kMaxListWords || std::ranges::count_if(target, is_and) != 1) return {};
  Places all;
  for (size_t begin = 0, end = 1; begin < target.size(); ++end) {
    const bool ends_part = end == target.size() || is_and(target[end]) ||
                           has(between(target[end - 1].text, target[end].text), ",");
    if (!ends_part) continue;
    const auto part = find_words(target.subspan(begin, end - begin));
    if (part.empty() || ends_with_denial(before(text_, part[0]))) return {};
    if (all.empty()) all = {part[0]};
    all[0] = {std::min(all[0].begin(), part[0].begin()), std::max(all[0].end(), part[0].end())};
    end += end < target.size() && is_and(target[end]);
    begin = end;
  }
  return all;
}

// "Curie", "M. Curie" and "Marie Curie" name Marie Salomea Curie, but "Pierre Curie" does not.
Places PhraseMatcher::find_surname(std::span<const Word> name) const {
  const Word& surname = name.back();
  if (surname.plain.size() < 4 || is_asked(name.last(1))) return {};
  const auto is_part_of_name = [&](size_t word, size_t gap) {
    return gap + 1 < words_.size() && is_upper(words_[word].text[0]) &&
           (between(words_[gap].text, words_[gap + 1].text) == " " ||
            between(words_[gap].text, words_[gap + 1].text) == "-" ||
            (word == gap && words_[word].plain.size() == 1));
  };
  Places found;
  for (size_t at = 0; at < words_.size(); ++at) {
    if (words_[at].plain != surname.plain || !is_upper(words_[at].text[0])) continue;
    size_t first = at;
    while (first > 0 && at - first < kMaxNameWords && is_part_of_name(first - 1, first - 1))
      --first;
    const bool is_other = first < at && words_[first].plain != name[0].plain.substr(0, 1) &&
                          !(first + 1 == at && words_[first].plain == name[0].plain);
    if (is_other || is_part_of_name(at + 1, at)) return {};
    // Without a first name or an initial, only the question shows that a person is meant.
    const bool is_person = first < at || has_run(question_, " who ");
    if (found.size() < kMaxMentions && is_person && is_stated(at, at + 1))
      found.push_back(words_[at].text);
  }
  return found;
}

Places PhraseMatcher::find(std::string_view target) const {
  Words all = words_of(target);
  std::span<Word> words = all;
  if (Places places = find_words(words); !places.empty()) return places;
  const size_t full_size = words.size();
  // A remark in parentheses, as in "Mercury (planet)", is optional.
  if (const size_t at = target.find(" ("); at != std::string_view::npos && target.ends_with(')')) {
    words = words.first(std::ranges::count_if(
        words, [&](const Word& word) { return word.text.data() < target.data() + at; }));
  }
  // So are a leading preposition and article, and a last word that the question supplies.
  if (words.size() > 1 && is_lower(words[0].text[0]) &&
      opens_with(words[0].plain,
                 {"in", "on", "at", "by", "from", "to", "about", "around", "approximately"})) {
    words = words.subspan(1);
  }
  if (words.size() > 1 && (words[0].plain == "a" || words[0].plain == "an") &&
      between(words[0].text, words[1].text) == " " && words[1].plain.size() > 1) {
    words = words.subspan(1);
  }
  if (Places places = words.size() < full_size ? find_words(words) : Places(); !places.empty())
    return places;
  if (words.size() > 1 && words.size() <= kMaxNameWords && is_alpha(words.back().plain[0]) &&
      is_asked(words.last(1)) && !is_asked(words.first(words.size() - 1)) &&
      words[words.size() - 2].plain.size() > 2) {
    // Before another word, as in "red algae" for "Red Sea", the rest describes something else.
    Places places = find_words(words.first(words.size() - 1));
    if (!places.empty() && count_words(first_line(after(text_, places[0])).substr(0, 2)) == 0)
      return places;
  }
  return is_personal_name(words) && !has(target, "The ") ? find_surname(words) : find_parts(words);
}

}  // namespace muster::eval::answers
