#include "eval/answers/marks.h"

#include <algorithm>
#include <bitset>
#include <optional>

#include "eval/answers/language.h"

namespace muster::eval::answers {
namespace {

constexpr size_t kMaxMarkBytes = 1000;
constexpr size_t kMarksAtEachEnd = 32;
constexpr size_t kMinSolutionBytes = 60;
constexpr size_t kMaxLeadBytes = 60;
constexpr size_t kMaxLabelWords = 6;

struct Brackets {
  std::string_view open, close;
};
// The first ones also enclose the label of a following section, such as "【解析】".
constexpr size_t kSectionBrackets = 4;
constexpr Brackets kBrackets[] = {{"【", "】"}, {"〖", "〗"}, {"[", "]"},   {"<", ">"},
                                  {"(", ")"},   {"{", "}"},   {"〔", "〕"}, {"〈", "〉"},
                                  {"《", "》"}, {"「", "」"}, {"『", "』"}, {"«", "»"}};

// A mark whose content has not been read yet, so that finding it takes constant time.
struct Marker {
  MarkKind kind;
  Firmness firmness;
  size_t begin, end;
  std::string_view closer;  // Of a box. "}" and "\n" have rules of their own.
  bool is_bracketed = false;
};

void skip_emphasis(std::string_view& text) {
  for (int i = 0; i < 8 && is_any(char_at(text, 0), " *_}\t"); ++i) text.remove_prefix(1);
}

bool starts_line(std::string_view lead) {
  while (take_last(lead, {"#", "-", ">", "\\textbf{", "\\text{", "✅"})) {
  }
  return lead.find_first_not_of(" *_\t") == std::string_view::npos || closes_with(lead, {"\n"});
}

std::optional<Marker> box_marker(std::string_view text, size_t at) {
  std::string_view rest = text.substr(at), closer;
  if (take(rest, {"\\boxed", "\\fbox", "\\framebox"})) {
    take(rest, {" "});
    closer = char_at(rest, 0) == '{' ? "}" : "$";
  } else if (take(rest, {"<answer>", "<final_answer>"})) {
    closer = "</";
  } else if (take(rest, {"[answer]"})) {
    closer = "[/";
  } else if (take(rest, {"<|begin_of_box|>"})) {
    closer = "<|";
  } else if (char_at(text, at - 1) != '#' && take(rest, {"####"}) && char_at(rest, 0) != '#') {
    closer = "\n";
  } else {
    return std::nullopt;
  }
  return Marker{MarkKind::kBox, Firmness::kFinal, at, text.size() - rest.size(), closer};
}

bool is_label_text(std::string_view text) {
  return count_words(text) <= kMaxLabelWords && std::ranges::all_of(text, [](char c) {
           return is_alpha(c) || !is_ascii(c) || is_any(c, " *_");
         });
}

// Reads the brackets around a noun, as in "【参考答案】". `lead` then ends before them.
bool take_brackets(std::string_view& lead, std::string_view& rest) {
  std::string_view tail = rest;
  while (rest.size() - tail.size() < 4 && is_any(char_at(tail, 0), " *")) tail.remove_prefix(1);
  take(tail, {":"});
  for (const auto& [open, close] : kBrackets) {
    const size_t at = tail.starts_with(close) ? lead.rfind(open) : std::string_view::npos;
    if (at == std::string_view::npos || !is_label_text(lead.substr(at + open.size()))) continue;
    const std::string_view outside = lead.substr(0, at);
    if (is_alpha(char_at(lead, at - 1))) return false;  // Code, or a command of LaTeX.
    tail.remove_prefix(close.size());
    skip_emphasis(tail);
    take(tail, kAnswerLinks);
    // Within a line, the label may also follow its answer, as in "B. Paris (correct answer)".
    const std::string_view next = trimmed(first_line(tail.substr(0, kMaxLeadBytes)));
    const bool has_content = !next.empty() && !opens_with(next, {".", ",", ";", "。"});
    if (!starts_line(outside) &&
        (!has_content || (open == "(" && !closes_with(outside, {".", "。"}))))
      return false;
    lead = outside;
    rest = tail;
    return true;
  }
  return false;
}

// The text before the next section's label, or before a tag such as "<eoa>".
std::string_view before_next_label(std::string_view text) {
  for (size_t at = 1; at < text.size(); ++at) {
    for (const auto& [open, close] : std::span(kBrackets).first(kSectionBrackets)) {
      if (text[at] != open[0] || !text.substr(at).starts_with(open)) continue;
      std::string_view name = text.substr(at + open.size(), kMaxLeadBytes);
      take(name, {"/"});
      const size_t size = name.find(close);
      if (size == std::string_view::npos || size < 3 || !is_label_text(name.substr(0, size)))
        continue;
      const bool has_section = count_words(after(text, name.substr(0, size))) > 0;
      if ((open == "<" || has_section) && !skip_markup(text.substr(0, at)).empty())
        return text.substr(0, at);
    }
  }
  return text;
}

// Reads what links the noun "answer" to its content.
std::optional<Firmness> take_link(std::string_view& rest, bool is_heading) {
  if (take(rest, {" to", " for"})) {
    const size_t verb = find_phrase(first_line(rest.substr(0, 100)), {"is", ". ", ", "});
    if (verb == std::string_view::npos) return std::nullopt;
    rest.remove_prefix(verb);
  }
  skip_emphasis(rest);
  take(rest, {"here ", "therefore ", "then "});
  if (take(rest, {"would be", "might be", "may be", "could be", "seems to be", "appears to be"})) {
    return Firmness::kTentative;
  }
  if (take(rest, kAnswerLinks) || (is_heading && is_any(char_at(rest, 0), "\r\n"))) {
    return Firmness::kPlain;
  }
  return std::nullopt;
}

// "The answer is found by ..." and "The answer must be less than 9" do not give it.
bool describes_answer(std::string_view rest) {
  return take(rest, {" found", " obtained", " calculated", " computed", " determined", " derived",
                     " less", " greater", " smaller", " larger", " expected", " supposed"}) &&
         opens_with(rest, {" by", " from", " using", " than", " to"});
}

const PhraseList kChoosing = phrases_of(&Language::choosing);

// "故选B". Before anything but a letter, such a verb is part of the reasoning.
std::optional<Marker> choice_marker(std::string_view text, size_t at) {
  std::string_view rest = text.substr(at);
  if (!take(rest, kChoosing)) return std::nullopt;
  std::string_view letter = rest.substr(0, 12);
  take(letter, {":"});
  if (!is_upper(char_at(skip_markup(letter), 0))) return std::nullopt;
  return Marker{MarkKind::kPhrase, Firmness::kPlain, at, text.size() - rest.size()};
}

std::optional<Marker> phrase_marker(std::string_view text, size_t at) {
  static const PhraseList kFinals = phrases_of(&Language::finals),
                          kDisowning = phrases_of(&Language::disowning),
                          kAdjectives = phrases_of(&Language::answer_adjectives);
  std::string_view rest = text.substr(at);
  const bool is_answer = take(rest, kAnswerNouns);
  const bool is_option = !is_answer && take(rest, {"option", "choice"});
  if (!is_answer && !is_option && !take(rest, {"value", "result"})) return choice_marker(text, at);

  const size_t window = std::min(at, kMaxLeadBytes);
  std::string_view lead = text.substr(at - window, window);
  const bool is_final = take_last(lead, kFinals);
  const bool is_right = take_last(lead, {"correct", "right", "best", "closest", "appropriate"});
  if (!is_answer && !is_final && !(is_option && is_right)) return std::nullopt;
  if (closes_with(lead, kDisowning)) return std::nullopt;
  if (take(rest, {"\":", "':", "\" :"})) {
    return Marker{MarkKind::kJson, Firmness::kFinal, at, text.size() - rest.size()};
  }
  take(rest, {" choice", " option", " letter"});
  take(rest, kAdjectives);
  if (take_brackets(lead, rest)) {
    return Marker{.kind = MarkKind::kPhrase,
                  .firmness = Firmness::kFinal,
                  .begin = at - window + lead.size(),
                  .end = text.size() - rest.size(),
                  .is_bracketed = true};
  }
  const bool is_label = starts_line(lead);
  const auto firmness = take_link(rest, is_label);
  if (!firmness || describes_answer(rest)) return std::nullopt;
  const bool is_opening = is_label && !is_final && window == at && count_words(lead) == 0;
  take_last(lead, {"the", "my"});
  return Marker{is_opening ? MarkKind::kOpening : MarkKind::kPhrase,
                is_final && firmness == Firmness::kPlain ? Firmness::kFinal : *firmness,
                at - window + lead.size(), text.size() - rest.size()};
}

std::string_view json_content(std::string_view rest) {
  rest = trimmed(rest);
  const char first = char_at(rest, 0);
  if (first == '[') return rest.substr(0, bracketed(rest).size() + 2);
  if (first != '"' && first != '\'') return rest.substr(0, rest.find_first_of(",}\n"));
  size_t end = 1;
  while (end < rest.size() && rest[end] != first) end += rest[end] == '\\' ? 2 : 1;
  return rest.substr(1, end - 1);
}

// "#### 70" is an answer, but "#### 2. Add the costs" and "#### Costs" are Markdown's headings.
std::string_view hashes_content(std::string_view rest) {
  const std::string_view line = trimmed(first_line(rest));
  const std::string_view start = skip_markup(line);
  const bool is_last = trimmed(after(rest, line)).empty();
  const bool is_title = item_number_size(start) > 0 || count_words(line) > 3 ||
                        (is_alpha(char_at(start, 0)) && is_alpha(char_at(start, 1))) ||
                        line.ends_with(':');
  return is_title && !is_last ? line.substr(0, 0) : line;
}

bool is_list_item(std::string_view line) {
  return item_number_size(line) > 0 || opens_with(line, {"- ", "* ", "• "});
}

std::string_view phrase_content(std::string_view rest) {
  for (bool is_skipping = true; is_skipping;) {
    rest = trimmed(rest);
    is_skipping = take(rest, {":", "：", "**:", "** ", "**\n", "...", "therefore", "thus", "indeed",
                              "clearly", "simply", "as follows", ",", "```text", "```"});
  }
  std::string_view last = first_sentence(rest);
  if (is_item_number(rest, 0)) last = first_line(rest);
  // An introduction such as "the following words:" continues below, and so does a list.
  while (true) {
    const std::string_view next = first_line(trimmed(after(rest, last)));
    const bool continues = closes_with(last, {":"}) || (is_list_item(last) && is_list_item(next));
    if (next.empty() || !continues) break;
    last = is_list_item(next) ? next : first_sentence(trimmed(after(rest, last)));
  }
  return before(rest, after(rest, last));
}

Mark read_mark(std::string_view text, const Marker& marker) {
  std::string_view rest = text.substr(marker.end, kMaxMarkBytes);
  if (marker.is_bracketed || (marker.closer == "[/" && !has(rest, marker.closer)))
    rest = before_next_label(rest);
  std::string_view content;
  if (marker.kind == MarkKind::kJson) {
    content = json_content(rest);
  } else if (marker.kind != MarkKind::kBox) {
    content = phrase_content(rest);
  } else if (marker.closer == "}") {
    content = bracketed(rest);
    if (after(rest, content).empty()) content = rest.substr(0, 0);  // The text was cut.
  } else if (marker.closer == "\n") {
    content = hashes_content(rest);
  } else {
    content = rest.substr(0, rest.find(marker.closer));
    if (marker.closer == "$") content = first_sentence(content);
  }
  content = trimmed(content);
  Mark mark{marker.kind, marker.firmness, before(text, after(text, content)).substr(marker.begin),
            content};
  if (marker.kind == MarkKind::kPhrase && content.ends_with('?')) {
    mark.firmness = Firmness::kTentative;
  } else if (marker.is_bracketed && count_words(content) > kMaxLabelWords &&
             count_words(after(rest, content)) > 0) {
    // Before several sentences, the label may only introduce the solution.
    mark.kind = MarkKind::kOpening;
    mark.firmness = Firmness::kPlain;
  }
  return mark;
}

// A hash of three bytes, in either case.
size_t trigram_at(std::string_view text, size_t at) {
  return (text[at] & 31U) << 10 | (text[at + 1] & 31U) << 5 | (text[at + 2] & 31U);
}

std::vector<Marker> markers_in(std::string_view text) {
  // Every marker begins with one of these, so nearly all positions cost one lookup.
  static const auto kStarts = [] {
    std::bitset<1U << 15> starts;
    for (const PhraseList& list :
         {kAnswerNouns, kChoosing,
          phrase_list(R"(opt cho val res \bo \fb \fr <an <fi <|b [an ###)", ' ')}) {
      for (const std::string_view start : list) starts.set(trigram_at(start, 0));
    }
    return starts;
  }();
  std::vector<Marker> markers;
  for (size_t at = 0; at + 2 < text.size(); ++at) {
    if (!kStarts[trigram_at(text, at)]) continue;
    const char c = text[at];
    std::optional<Marker> marker;
    if (c == '\\' || c == '<' || c == '[' || c == '#') {
      marker = box_marker(text, at);
    } else if (!is_alpha(c) || !is_alpha(char_at(text, at - 1))) {
      marker = phrase_marker(text, at);
    }
    if (!marker) continue;
    if (markers.size() == 2 * kMarksAtEachEnd) markers.erase(markers.begin() + kMarksAtEachEnd);
    markers.push_back(*marker);
    at = marker->end - 1;
  }
  return markers;
}

}  // namespace

std::vector<Mark> marks_in(std::string_view text) {
  std::vector<Mark> marks;
  for (const Marker& marker : markers_in(text)) {
    Mark mark = read_mark(text, marker);
    if (mark.content.empty()) continue;
    // A mark within another is the more exact one, as in "The answer is x = \boxed{70}".
    if (!marks.empty() && mark.whole.data() < after(text, marks.back().whole).data()) {
      Mark& outer = marks.back();
      const std::string_view lead = between(outer.content.substr(0, 0), mark.whole);
      const bool is_beside = outer.kind != MarkKind::kJson && count_words(lead) > 0 &&
                             (!mark.is_enclosed() || mentions(lead, {"or"}));
      if (is_beside) {
        outer.content = trimmed(lead.substr(0, find_phrase(lead, {"or"})));
        outer.whole = before(outer.whole, after(outer.whole, outer.content));
        if (outer.content.empty()) marks.pop_back();
      } else {
        mark.firmness = std::max(mark.firmness, outer.firmness);
        marks.pop_back();
      }
    }
    marks.push_back(mark);
  }
  return marks;
}

bool is_comment(const Mark& mark) {
  return !mark.is_enclosed() &&
         opens_with(mark.content, {"not clear", "not known", "unclear", "a bit", "complicated",
                                   "simple.", "based on", "correct"});
}

std::string_view final_answer_of(std::string_view target) {
  const std::vector<Mark> marks = marks_in(target);
  const auto box = std::find_if(marks.rbegin(), marks.rend(),
                                [](const Mark& mark) { return mark.kind == MarkKind::kBox; });
  if (box != marks.rend()) return box->content;
  const bool ends_with_answer = target.size() >= kMinSolutionBytes && !marks.empty() &&
                                trimmed(after(target, marks.back().whole)).empty();
  return ends_with_answer ? marks.back().content : trimmed(target);
}

}  // namespace muster::eval::answers
