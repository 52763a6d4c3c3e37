// A label has rivals: the file's other labels, or the question's alternatives. A reply chooses one.
#include "eval/answers/language.h"
#include "eval/answers/phrase_match.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

struct Mention {
  std::string_view where, label;
  bool is_target = false;
};

// In the text's order. Of those that overlap, only the longest.
std::vector<Mention> label_mentions(const Case& c, const PhraseMatcher& matcher,
                                    const std::vector<std::string>& rivals) {
  std::vector<Mention> all, longest;
  for (const auto* labels : {&c.targets, &rivals, &c.conventions.labels}) {
    for (const std::string& label : *labels) {
      for (const std::string_view where : matcher.find(label))
        all.push_back({where, label, labels == &c.targets});
    }
  }
  std::ranges::stable_sort(all, {}, [](const Mention& one) {
    return std::pair(one.where.data(), -std::ssize(one.where));
  });
  for (const Mention& one : all) {
    if (longest.empty() || one.where.begin() >= longest.back().where.end()) longest.push_back(one);
  }
  return longest;
}

// How clearly the text chooses a mention. Of equal weights, the first wins.
int mention_weight(const Stance& stance, std::string_view text, std::string_view where) {
  const std::string_view clause = clause_before(text, where), tail = clause_after(text, where);
  const std::string_view lead = sentence_before(text, where);
  const bool is_alone = skip_markup(before(text, where)).empty() && skip_markup(tail).empty();
  const bool is_predicate =
      closes_with(lead, kAnswerLinks) || closes_with(lead, {"as", "was", "it's"});
  const bool concludes = opens_with(clause, kConcluding) || opens_with(trimmed(lead), kConcluding);
  const bool is_subordinate =
      mentions(clause, {"although", "though", "despite", "while", "because", "if", "than", "some"});
  return 10 * is_alone + 2 * is_predicate + 3 * concludes - 6 * is_subordinate +
         std::min(stance.count_asked(tail), 3) - 2 * (stance.count_asked(where) > 0);
}

}  // namespace

std::vector<std::string> rivals_in(std::string_view question,
                                   std::span<const std::string> targets) {
  const PhraseList& links = mentions(question, kOr) ? kOr : kAnd;
  if (&links == &kAnd && !mentions(question, {"which of", "between", "of the two"})) return {};
  Words words = words_of(question.substr(question.size() - std::min<size_t>(question.size(), 400)));
  std::erase_if(words, [](const Word& word) { return word.text == "a" || word.text == "an"; });
  std::string own;
  for (const std::string& target : targets) own += joined(words_of(target));
  const auto gap = [&](size_t i) { return between(words[i - 1].text, words[i].text); };
  const auto continues_name = [&](size_t i) {
    return i > 1 && i < words.size() && is_upper(words[i].text[0]) &&
           is_upper(words[i - 1].text[0]) && gap(i) == " ";
  };
  for (size_t link = 1; link + 1 < words.size(); ++link) {
    if (is_upper(words[link].text[0]) || !opens_with(words[link].text, links)) continue;
    // An alternative is one word or one name. Names may form a list.
    size_t begin = link - 1, end = link + 2;
    while (continues_name(end)) ++end;
    while (continues_name(begin) ||
           (begin > 1 && gap(begin) == ", " && is_upper(words[begin - 1].text[0])))
      --begin;
    std::vector<std::string> rivals;
    bool has_target = false;
    for (size_t i = begin; i < end; begin = continues_name(++i) ? begin : i) {
      if (i == link || continues_name(i + 1)) continue;
      const auto name = std::span(words).subspan(begin, i + 1 - begin);
      const bool shares_end = has_run(own, joined(name.last(1)));
      const bool is_target = has_run(own, joined(name)) || own == joined(name.last(1));
      has_target |= is_target;
      if (!is_target) rivals.emplace_back(extent(name));
      if (!shares_end) rivals.emplace_back(words[i].text);
    }
    if (has_target) return rivals;
  }
  return {};
}

Judgement judge_label(const Case& c) {
  Finding found = find_statement(c);
  const std::string_view text = found.where;
  const Stance stance(c.question, text);
  const std::vector<std::string> rivals = rivals_in(c.question, c.targets);
  const auto all = label_mentions(c, PhraseMatcher(stance.asked(), text, true), rivals);
  const auto is_listed = [&](size_t i) {  // With the mention before it.
    if (i == 0 || i >= all.size() || all[i - 1].label == all[i].label) return false;
    std::string_view gap = trimmed(between(all[i - 1].where, all[i].where));
    take_last(gap, {"the"});
    // In "Of A and B, A is larger", the comma ends the list.
    const bool has_comma =
        take(gap, {",", "/"}) && count_words(clause_after(text, all[i].where)) == 0;
    gap = skip_markup(gap);
    return (take(gap, kAnd) || has_comma ||
            opens_with(after(text, all[i].where), {" or", " and"})) &&
           skip_markup(gap).empty();
  };
  const Mention* best = nullptr;
  int best_weight = 0;
  for (size_t i = 0; i < std::min(all.size(), kMaxMentions); ++i) {
    if (is_listed(i) || is_listed(i + 1) || !stance.asserts(all[i].where)) continue;
    const int weight = mention_weight(stance, text, all[i].where);
    if (best != nullptr && weight <= best_weight) continue;
    best = &all[i];
    best_weight = weight;
  }
  if (best == nullptr) return judge_places(std::move(found), {});
  return {{Outcome::kAnswer, lower(best->label), best->where, found.is_marked}, best->is_target};
}

}  // namespace muster::eval::answers
