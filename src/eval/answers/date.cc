// Dates and times compare by value, in the parts that the target has.
#include <array>

#include "eval/answers/language.h"
#include "eval/answers/stance.h"
#include "eval/answers/types.h"

namespace muster::eval::answers {
namespace {

constexpr int kHalfDaySeconds = 12 * 3600;

struct Moment {
  std::array<int, 3> date{};  // Year, month and day. 0 if missing.
  int seconds = -1;           // Since midnight.
  bool may_be_pm = false;     // "4:30", unlike "04:30" and "4:30 a.m."
};

// Removes a prefix, if any are given, and a number of so many digits. Otherwise returns -1.
int take_field(std::string_view& text, Phrases prefixes, size_t min_size, size_t max_size) {
  std::string_view rest = text;
  if (!prefixes.empty() && !take(rest, prefixes)) return -1;
  const std::string_view digits = take_digits(rest);
  if (digits.size() < min_size || digits.size() > max_size) return -1;
  text = rest;
  return std::stoi(std::string(digits));
}

bool take_date(std::string_view& text, bool is_day_first, Moment& moment) {
  std::string_view rest = text;
  int year = take_field(rest, {}, 4, 4), day = take_field(rest, {}, 1, 2), month = 0;
  if (year > 0) {
    month = take_field(rest, {"-", "/", ".", "年", "년 "}, 1, 2);
    day = take_field(rest, {"-", "/", ".", "月", "월 "}, 1, 2);
    if (!take(rest, {"日", "일", "月", "월"}) && day < 0 &&
        (month > 12 || char_at(text, 4) != '-')) {
      rest = text.substr(4);
      month = 0;
    }
  } else if (const char sign = char_at(rest, 0);
             is_any(sign, "/.-") && is_digit(char_at(rest, 1))) {
    month = take_field(rest, {"/", ".", "-"}, 1, 2);
    year = take_field(rest, {"/", ".", "-"}, sign == '/' ? 2 : 4, 4);
    if (month < 0 || year < 0) return false;
    if (year < 100) year += year < 69 ? 2000 : 1900;  // As POSIX's strptime() does.
    if (month > 12 || (day <= 12 && sign != '.' && !is_day_first)) std::swap(day, month);
  } else {
    if (day > 0) take(rest, {"st", "nd", "rd", "th", "er", "."});
    if (day > 0) take(rest, {" of ", " de ", " ", "-"});
    month = take_month(rest);
    if (month == 0) return false;
    if (day < 0) day = take_field(rest, {" the ", " ", ". "}, 1, 2);
    take(rest, {"st", "nd", "rd", "th"});
    year = take_field(rest, {" of ", " de ", " in ", ", ", ". ", ",", " ", "-"}, 4, 4);
  }
  if (month > 12 || day > 31 || (year < 0 && day < 0) || opens_with(rest, {"s"})) return false;
  moment.date = {std::max(year, 0), std::max(month, 0), std::max(day, 0)};
  text = rest;
  return true;
}

bool take_time(std::string_view& text, Moment& moment) {
  std::string_view rest = text;
  int hour = take(rest, {"noon", "12 noon"}) ? 12 : take(rest, {"midnight"}) ? 0 : -1;
  const bool is_named = hour >= 0;
  if (!is_named) hour = take_field(rest, {}, 1, 2);
  if (hour < 0) return false;
  const int minute = take_field(rest, {":", "h", "時", "点"}, 2, 2),
            second = take_field(rest, {":"}, 2, 2);
  std::string_view suffix = skip_markup(rest);
  const bool is_pm = take(suffix, {"pm", "p.m", "in the afternoon", "in the evening"});
  const bool has_half = is_pm || take(suffix, {"am", "a.m", "in the morning"});
  const bool has_suffix = has_half || take(suffix, {"o'clock", "uhr"});
  if (hour > 24 || minute > 59 || (minute < 0 && !has_suffix && !is_named)) return false;
  moment.may_be_pm = !has_half && !is_named && hour < 12 && text[0] != '0';
  if (has_half && hour <= 12) hour = hour % 12 + (is_pm ? 12 : 0);
  moment.seconds = hour * 3600 + std::max(minute, 0) * 60 + std::max(second, 0);
  text = has_suffix ? suffix : rest;
  return true;
}

std::optional<Moment> take_moment(std::string_view& text, bool is_day_first) {
  Moment moment;
  const bool has_time = take_time(text, moment);
  if (!has_time && !take_date(text, is_day_first, moment)) return std::nullopt;
  std::string_view rest = text;
  if (take(rest, {", at ", " at ", " on ", " um ", ", ", " ", "t"}) &&
      (has_time ? take_date(rest, is_day_first, moment) : take_time(rest, moment)))
    text = rest;
  return moment;
}

bool is_same_moment(const Moment& said, const Moment& target) {
  for (size_t i = 0; i < target.date.size(); ++i) {
    if (target.date[i] != 0 && target.date[i] != said.date[i]) return false;
  }
  // Programs write a date as its midnight.
  if (target.seconds < 0 || (target.seconds == 0 && target.date[2] != 0 && said.seconds < 0))
    return true;
  const Moment& earlier = said.seconds < target.seconds ? said : target;
  const int difference = std::abs(said.seconds - target.seconds);
  return difference == 0 || (difference == kHalfDaySeconds && earlier.may_be_pm);
}

}  // namespace

int take_month(std::string_view& text) {
  static const PhraseList kMonths = [] {
    PhraseList months;
    for (const std::string_view names : phrases_of(&Language::months)) {
      for (const std::string_view name : phrase_list(names, ' ')) months.push_back(name);
    }
    return months;
  }();
  const std::string_view start = text;
  if (!take(text, kMonths)) return 0;
  return static_cast<int>(std::ranges::find(kMonths, lower(before(start, text))) -
                          kMonths.begin()) %
             12 +
         1;
}

bool is_date(std::string_view question, std::string_view target) {
  target = skip_markup(target);
  take(target, {"on ", "at "});
  const auto moment = has_digit(target) ? take_moment(target, false) : std::nullopt;
  // pandas writes a time zone's offset, which is ignored like its name.
  if (moment && moment->seconds >= 0 && target.size() == 6 && is_any(target[0], "+-") &&
      target[3] == ':' && take_field(target, {"+", "-"}, 2, 2) >= 0)
    take_field(target, {":"}, 2, 2);
  if (!moment || target.find_first_not_of(".}$Z ") != std::string_view::npos) return false;
  return moment->date[1] != 0 || moment->seconds >= 0 ||
         (mentions(question,
                   {"what year", "which year", "when did", "when was", "when were", "wann"}) &&
          !mentions(question, {"how many", "how much"}));
}

std::optional<bool> shown_day_order(std::string_view target) {
  target = skip_markup(target);
  take(target, {"on ", "at "});
  std::string_view rest = target;
  const int first = take_field(rest, {}, 1, 2), second = take_field(rest, {"/", "-"}, 1, 2);
  if (first < 1 || second < 1 || (first > 12) == (second > 12) || !is_date("", target))
    return std::nullopt;
  return first > 12;
}

namespace {

Judgement judge_date_in_order(const Case& c, bool is_day_first) {
  Finding statement = find_statement(c);
  const std::string_view text = statement.where;
  size_t count = 0;
  const Stance stance(c.question, text);
  std::vector<std::string_view> places;
  for (size_t at = 0; at < text.size() && count < kMaxMentions; ++at) {
    if (!is_alnum(text[at]) || is_alnum(char_at(text, at - 1))) continue;
    std::string_view rest = text.substr(at);
    const auto said = take_moment(rest, is_day_first);
    if (!said) continue;
    const std::string_view where = before(text, rest).substr(at);
    at += where.size();
    ++count;
    if (!stance.asserts(where)) continue;
    const bool is_target = std::ranges::any_of(c.targets, [&](std::string_view target) {
      target = skip_markup(target);
      take(target, {"on ", "at "});
      return is_same_moment(*said, take_moment(target, is_day_first).value());
    });
    // The dates before a conclusion were its steps.
    if (mentions(sentence_before(text, where), {"so", "thus", "therefore"}) &&
        count_words(first_sentence(rest.substr(0, 100))) == 0)
      places.clear();
    if (is_target) places.push_back(where);
  }
  return count == 0 ? Judgement() : judge_places(std::move(statement), places);
}

}  // namespace

Judgement judge_date(const Case& c) {
  const std::optional<bool> shown =
      mentions(c.question, {"dd/mm", "dd-mm"}) ? std::optional(true) : c.conventions.is_day_first;
  const bool is_day_first = shown.value_or(c.conventions.decimal_separator == ',');
  Judgement judgement = judge_date_in_order(c, is_day_first);
  if (!shown && judgement.found && !judgement.is_right &&
      judge_date_in_order(c, !is_day_first).is_right)
    judgement.doubt = Doubt::kDateOrder;
  return judgement;
}

}  // namespace muster::eval::answers
