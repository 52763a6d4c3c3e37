#include "eval/answers/units.h"

#include <map>

#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

// Each entry is a symbol and its other spellings. A plural's "s" or "n" is implied.
constexpr std::string_view kUnitPrefixes =
    "n nano|µ μ u micro|m milli|c centi zenti centí|d deci|h hecto|k kilo kiló|M mega|G giga|T "
    "tera";
constexpr std::string_view kMetricUnits =
    "m meter metre mètre metro metri|g gram gramm gramme gramo|l L liter litre litro|J joule|"
    "s sec second sekunde seconde segundo|W watt|Wh|V volt|A amp ampere|Hz hertz|N newton|Ω ohm|"
    "Pa pascal|B byte|bit|mol mole|cal calorie|eV electronvolt";
constexpr std::string_view kOtherUnits =
    "m м метр метра метров 米 メートル|km км 公里 千米|cm см 厘米|kg kilo кг 公斤 千克|g 克|s 秒 "
    "секунд|"
    "min minute minuto мин минут 分钟|h hr hrs hour stunde heure hora час часа часов 小时 時間|"
    "day tag tage jour día 天|week woche semaine semana|month monat monate mois meses|"
    "year yr yrs jahr jahre ans año|in inch inches|ft foot feet|yd yard|mi mile|mi/h mph|"
    "km/h kph kmh|lb lbs|pound|oz ounce|t ton tonne|gal gallon|cup|stone|decade|century "
    "centuries|acre|ha hectare|atm|psi|"
    "° deg degree grad degré grado 度|°C C celsius centigrade 摄氏度|°F F fahrenheit|K kelvin|M "
    "molar|"
    "rad radian|% percent prozent|$ usd dollar dólares buck 美元|¢ cent|€ eur euro 欧元|£ gbp|"
    "pence|¥ yen yuan jpy cny 元 円|₹ inr rupee|₩ 원|chf franc franken|BC bce|AD ce";

std::map<std::string, std::string> make_unit_table() {
  std::map<std::string, std::string> table;
  const auto add = [&](const PhraseList& prefix, std::string_view units) {
    for (const std::string_view entry : phrase_list(units)) {
      const PhraseList names = phrase_list(entry, ' ');
      for (const std::string_view start : prefix) {
        for (const std::string_view name : names) {
          const std::string spelling = std::string(start).append(name);
          const std::string& unit = table[spelling] = std::string(prefix[0]).append(names[0]);
          if (spelling.size() > 1) table.emplace(lower(spelling), unit);
        }
      }
    }
  };
  for (const std::string_view prefix : phrase_list(kUnitPrefixes))
    add(phrase_list(prefix, ' '), kMetricUnits);
  table["kilos"] = "kg";  // Not a prefix with the symbol of the second.
  for (const std::string_view units : {kMetricUnits, kOtherUnits}) add({""}, units);
  table.erase("us");
  return table;
}

std::string take_unit_name(std::string_view& text) {
  static const auto kUnits = make_unit_table();
  size_t word = 0;
  while (word < 24 && (starts_letter(text, word) || ends_letter(text, word + 1))) ++word;
  // A sign, or a script without spaces, does not show where the name ends.
  const size_t longest = word > 0 ? word : is_ascii(char_at(text, 0)) ? 1 : 12;
  for (size_t size = std::min(longest, text.size()); size > 0 && size >= word; --size) {
    const std::string name(text.substr(0, size));
    auto found = kUnits.find(name);
    if (found == kUnits.end() && size > 1) found = kUnits.find(lower(name));
    if (found == kUnits.end() && size > 3 && is_any(name.back(), "sn"))
      found = kUnits.find(lower(name.substr(0, size - 1)));
    if (found == kUnits.end() || (name == "in" && char_at(text, 2) == ' ')) continue;
    text.remove_prefix(size);
    return found->second;
  }
  return "";
}

bool is_currency(std::string_view unit) { return opens_with(unit, {"$", "€", "£", "¥", "₹", "¢"}); }

}  // namespace

std::string take_unit(std::string_view& text) {
  std::string_view rest = text;
  take(rest, {" ", "-"});
  // A dollar sign that touches the number ends a formula.
  if (!is_currency(rest) || text.starts_with('$')) rest = skip_markup(rest);
  if (has(before(text, rest), "\n")) return "";
  std::string_view power = take(rest, {"square ", "sq ", "sq. "}) ? "^2"
                           : take(rest, {"cubic "})               ? "^3"
                                                                  : "";
  std::string unit = take(rest, {"^\\circ", "^{\\circ}"}) ? "°" : take_unit_name(rest);
  if (unit.empty()) return "";
  if (std::string_view next = skip_markup(rest); unit == "°") {
    if (const std::string scale = take_unit_name(next); scale.starts_with("°") || scale == "K") {
      unit = scale;
      rest = next;
    }
  }
  take(rest, {"}"});
  if (take(rest, {"^2", "^{2}", "2", " squared"})) power = "^2";
  if (take(rest, {"^3", "^{3}", "3", " cubed"})) power = "^3";
  unit += power;
  if (take(rest, {" s^-1", " s^{-1}"})) unit += "/s";
  if (take(rest, {" s^-2", " s^{-2}"})) unit += "/s^2";
  text = rest;
  // The window also bounds the recursion.
  if (!take(rest, {"/", " / ", " per ", " an ", " pro ", " par ", " por "})) return unit;
  rest = rest.substr(0, std::min(rest.find('/'), size_t{30}));
  const std::string below = take_unit(rest);
  if (below.empty()) return unit;
  text.remove_prefix(before(text, rest).size());
  return unit + "/" + below;
}

std::string unit_around(std::string_view lead, std::string_view tail) {
  std::string unit = take_unit(tail);
  std::string_view rest = lead;
  if (!unit.empty() || !take_last(rest, {"$", "€", "£", "¥", "₹", "usd", "eur", "gbp", "chf"}))
    return unit;
  std::string_view sign = after(lead, rest);
  return tail.starts_with('$') && !rest.ends_with('\\') ? "" : take_unit_name(sign);
}

bool units_agree(std::string_view a, std::string_view b) {
  if (a.size() > b.size()) std::swap(a, b);
  if (a.empty() || a == b || (b == "pound" && (a == "lb" || a == "£"))) return true;
  // "Degrees" may be of any scale, and "$20 per hour" and "8 hours per day" only add a period.
  return b.starts_with(a) && (a == "°" || is_currency(a) ||
                              opens_with(b.substr(a.size()), {"/day", "/week", "/month", "/year"}));
}

}  // namespace muster::eval::answers
