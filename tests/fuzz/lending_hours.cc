// The schedule of --hours (cli/flags/lending_hours.h). A list is valid exactly if its parts are,
// and it lends their union. A period that is built from the first six bytes lends the minutes that
// plain arithmetic gives.
#include "cli/flags/lending_hours.h"

#include <array>

#include "base/check.h"
#include "base/printable.h"
#include "input.h"
#include "target.h"

namespace muster::fuzz::lending_hours_target {
namespace {

using cli::LendingHours;
constexpr int kDay = 24 * 60, kWeek = 7 * kDay;

bool lends(const LendingHours& hours, int minute) {
  return hours.contains(
      {.tm_min = minute % 60, .tm_hour = minute / 60 % 24, .tm_wday = minute / kDay % 7});
}

void check_list(std::string_view text) {
  const auto whole = LendingHours::parse(text);
  if (!whole) MUSTER_CHECK(printable(whole.error().message) == whole.error().message);
  const size_t comma = text.find(',');
  if (comma == std::string_view::npos) return;
  const auto a = LendingHours::parse(text.substr(0, comma));
  const auto b = LendingHours::parse(text.substr(comma + 1));
  MUSTER_CHECK(whole.has_value() == (a && b));
  for (int minute = 0; whole && minute < kWeek; minute += 29) {
    MUSTER_CHECK(lends(*whole, minute) == (lends(*a, minute) || lends(*b, minute)));
  }
}

std::string clock_text(int minute) {
  return std::to_string(minute / 60) + ":" + std::to_string(100 + minute % 60).substr(1);
}

int take_minute(Input& input) {
  const int hour = input.byte() % 24;
  return hour * 60 + input.byte() % 60;
}

void check_period(Input input) {
  const std::array<std::string, 7> days = {"Sun", "mon", "Tues", "WED", "Thursday", "Fri", "Sat"};
  const int first = input.byte() % 7, more_days = input.byte() % 7;
  const int from = take_minute(input), to = take_minute(input);
  const auto hours = LendingHours::parse(days[first] + "-" + days[(first + more_days) % 7] + " " +
                                         clock_text(from) + "-" + clock_text(to));
  MUSTER_CHECK(hours.has_value() == (from != to));
  const int length = (to - from + kDay) % kDay;
  for (int day = 0; hours && day < 7; ++day) {
    for (const int offset : {0, length - 1, length, kDay - 1}) {
      MUSTER_CHECK(lends(*hours, (first + day) * kDay + from + offset) ==
                   (day <= more_days && offset < length));
    }
  }
}

}  // namespace

void run(std::string_view input) {
  check_list(input.substr(0, 100));  // Each period sets up to 10,080 bits.
  check_period(Input(input));
}

std::vector<std::string> seeds() {
  return {"18:00-08:00", "Mon-Fri 18:00-08:00,Sat-Sun", "saturday 23-1, Tue 0:30-24:00", "8-8,Wed"};
}

std::vector<std::string> words() { return {"Sun", "thursday", "-", ",", ":59", ":60", "24", "00"}; }

const Registration kRegistration("lending_hours", {run, seeds, words});

}  // namespace muster::fuzz::lending_hours_target
