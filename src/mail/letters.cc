#include "mail/letters.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>

#include "base/check.h"
#include "base/printable.h"

namespace muster::mail {
namespace {

constexpr size_t kMostOfOthers = 200;  // Bytes of a name, a reason: words of others.
constexpr size_t kMostTold = 50;       // Facts in one mail; of the rest their number.

std::string text(const Json& fact, const char* key) {
  const Json& value = get_or_null(fact, key);
  return value.is_string() ? printable(value.get<std::string>(), kMostOfOthers) : "";
}
int64_t number(const Json& fact, const char* key) {
  const Json& value = get_or_null(fact, key);
  return value.is_number_integer() ? value.get<int64_t>() : 0;
}
// 41200 is "41,200".
std::string grouped(int64_t count) {
  std::string digits = std::to_string(count);
  for (size_t at = digits.size(); at > 3; at -= 3) digits.insert(at - 3, 1, ',');
  return digits;
}
// "1 item".
std::string counted(int64_t count, const std::string& one) {
  return grouped(count) + " " + one + (count == 1 ? "" : "s");
}
std::string short_id(const std::string& id) { return id.substr(0, 8); }

// "2026-11-25 15:02 UTC+1", by the clock of whoever reads it: any fact may have minutes_ahead.
std::string moment(const Json& fact, const char* key) {
  const int64_t ahead = number(fact, "minutes_ahead"), minutes = std::abs(ahead) % 60;
  std::string text = utc(number(fact, key) + ahead * 60'000);
  if (ahead == 0) return text;
  text += (ahead < 0 ? "-" : "+") + std::to_string(std::abs(ahead) / 60);
  return minutes == 0 ? text : text + ":" + std::to_string(minutes);
}

std::vector<std::string> texts(const Json& list) {
  std::vector<std::string> all;
  for (const Json& one : list) {
    if (one.is_string()) all.push_back(printable(one.get<std::string>(), kMostOfOthers));
  }
  return all;
}
// Of rows of text, those that are as long as the head.
Table table_of(const Json& rows) {
  Table table;
  for (const Json& row : rows) {
    std::vector<std::string> cells = texts(row);
    const bool fits = table.empty() ? !cells.empty() : cells.size() == table.front().size();
    if (fits) table.push_back(std::move(cells));
  }
  return table;
}

// "mmlu, tinyHellaswag", "a, b, c, d and 7 more" or "the uploaded task quiz".
std::string tasks_of(const Json& fact) {
  constexpr size_t kMaxNamed = 4;
  const std::vector<std::string> tasks = texts(get_or_null(fact, "tasks"));
  std::string names;
  for (size_t i = 0; i < std::min(tasks.size(), kMaxNamed); ++i) {
    names += (i == 0 ? "" : ", ") + tasks[i];
  }
  if (tasks.size() > kMaxNamed)
    names += " and " + std::to_string(tasks.size() - kMaxNamed) + " more";
  if (get_or_null(fact, "uploaded") != true) return names;
  return (tasks.size() == 1 ? "the uploaded task " : "the uploaded tasks ") + names;
}
// "baseline (gpt2)", if the run has a name.
std::string named_model(const Json& fact) {
  const std::string name = text(fact, "run_name");
  return name.empty() ? text(fact, "model") : name + " (" + text(fact, "model") + ")";
}
Link page_of_run(const Json& fact) {
  const std::string job = text(fact, "job");
  return {"Run " + std::to_string(number(fact, "run")) + " of job " + short_id(job),
          "/jobs/" + job + "/" + std::to_string(number(fact, "run"))};
}
// "desk (4be09a17)", where its owner calls it something.
std::string name_of_machine(const Json& fact) {
  const std::string id = short_id(text(fact, "machine")), label = text(fact, "label");
  return label.empty() ? "Machine " + id : label + " (" + id + ")";
}
Link page_of_machine(const Json& fact) {
  return {name_of_machine(fact), "/machines/" + text(fact, "machine")};
}

// What one fact comes to.
struct Said {
  std::string subject;
  std::vector<Part> parts;
};

// ---- Runs: job, run, model, tasks; who ran it reads it.

// With table: rows of text, the head first; classes: sentences about it; scores: of each task its
// main one, as "acc 16.0%".
Said job_done(const Json& fact, const Site&) {
  const std::string what = named_model(fact) + " on " + tasks_of(fact);
  std::vector<Part> parts{what + " is done."};
  if (Table table = table_of(get_or_null(fact, "table")); table.size() > 1) {
    parts.emplace_back(std::move(table));
  }
  for (const std::string& line : texts(get_or_null(fact, "classes"))) parts.emplace_back(line);
  parts.emplace_back(page_of_run(fact));
  // Of several it would not be clear whose it is.
  const auto scores = texts(get_or_null(fact, "scores"));
  return {"Done: " + what + (scores.size() == 1 ? ", " + scores.front() : ""), std::move(parts)};
}
// With reason.
Said job_failed(const Json& fact, const Site&) {
  return {"Failed: " + named_model(fact) + ": " + text(fact, "reason"),
          {named_model(fact) + " on " + tasks_of(fact) + " failed: " + text(fact, "reason"),
           page_of_run(fact)}};
}
// With reason, since_ms.
Said job_waiting(const Json& fact, const Site&) {
  return {"Waiting: " + named_model(fact) + ": " + text(fact, "reason"),
          {named_model(fact) + " on " + tasks_of(fact) + " has been waiting since " +
               moment(fact, "since_ms") + ": " + text(fact, "reason"),
           page_of_run(fact)}};
}

// ---- Machines: machine, label; whose it is reads it.

// With since_ms.
Said machine_silent(const Json& fact, const Site& site) {
  const std::string what =
      name_of_machine(fact) + " has been offline since " + moment(fact, "since_ms");
  return {what,
          {what +
               ". It is switched off, has lost its network connection, or is no longer running "
               "muster. No work at " +
               site.name + " is lost, because other machines take over.",
           page_of_machine(fact)}};
}
// With since_ms: from when on it was silent.
Said machine_back(const Json& fact, const Site&) {
  const std::string what = name_of_machine(fact) + " is back online";
  return {what,
          {what + ". It had been offline since " + moment(fact, "since_ms") + ".",
           page_of_machine(fact)}};
}
// With what: "quarantined", "drained" or "removed"; reason; outvoted: on how many items, if it is
// for that.
Said machine_quarantined(const Json& fact, const Site&) {
  const int64_t outvoted = number(fact, "outvoted");
  const std::string reason = text(fact, "reason"), name = name_of_machine(fact),
                    what = name + " was " + text(fact, "what");
  std::vector<Part> parts{what + (reason.empty() ? "." : ": " + reason + ".")};
  if (text(fact, "what") == "quarantined") {
    parts.emplace_back("It receives no work until an operator runs 'muster pardon " +
                       short_id(text(fact, "machine")) +
                       "'. Check its memory and GPU driver first.");
  }
  if (text(fact, "what") == "removed")
    parts.emplace_back(
        "Its earlier votes no longer count. It can join again only after an operator has pardoned "
        "it.");
  parts.emplace_back(page_of_machine(fact));
  return {outvoted > 0 ? name + " was outvoted on " + counted(outvoted, "item") : what,
          std::move(parts)};
}

// With items, agreed, count; machines: objects of machine, label, items, agreed; not of all.
Said weekly(const Json& fact, const Site& site) {
  const std::string items = counted(number(fact, "items"), "item");
  const int64_t count = number(fact, "count");
  Table table{{"Machine", "Label", "Items", "Agreed"}};
  for (const Json& row : get_or_null(fact, "machines")) {
    table.push_back({short_id(text(row, "machine")), text(row, "label"),
                     grouped(number(row, "items")), grouped(number(row, "agreed"))});
  }
  const std::string whose = count == 1 ? "Your machine" : "Your " + grouped(count) + " machines";
  std::vector<Part> parts{whose + " answered " + items + " for " + site.name +
                          " last week. Other machines agreed on " +
                          grouped(number(fact, "agreed")) + " of them."};
  if (table.size() > 1) parts.emplace_back(std::move(table));
  parts.emplace_back(Link{"My machines", "/machines/mine"});
  return {items + " from your machines last week", std::move(parts)};
}

// ---- The pool: its operators read it.

// With machine, at_ms.
Said coordinator_connected(const Json& fact, const Site& site) {
  const std::string what =
      "Coordinator " + short_id(text(fact, "machine")) + " connected to " + site.name;
  return {what, {what + " at " + moment(fact, "at_ms") + ".", page_of_machine(fact)}};
}
// With needs (some words), text (sentences), link.
Said operator_attention(const Json& fact, const Site& site) {
  return {site.name + " needs attention: " + text(fact, "needs"),
          {site.name + " needs attention: " + text(fact, "text"),
           Link{"View details", text(fact, "link")}}};
}

// ---- Accounts: name, link; whoever has the address reads it.

// With expires_ms.
Said verify(const Json& fact, const Site& site) {
  return {"Confirm your email address at " + site.name,
          {"This email address was entered for the account " + text(fact, "name") + " at " +
               site.name + ". Confirm it by " + moment(fact, "expires_ms") +
               ". You will need the account's password.",
           Link{"Confirm your email address", text(fact, "link")},
           "If you did not request this, ignore this email."}};
}
Said reset(const Json& fact, const Site& site) {
  return {"Reset your password at " + site.name,
          {"A password reset was requested for the account " + text(fact, "name") + " at " +
               site.name + ". The link is valid until " + moment(fact, "expires_ms") + ".",
           Link{"Set a new password", text(fact, "link")},
           "If you did not request this, ignore this email. Your password will not change."}};
}
// With inviter, which may be empty, and expires_ms.
Said invitation(const Json& fact, const Site& site) {
  const std::string inviter = text(fact, "inviter");
  return {"Your invitation to " + site.name,
          {(inviter.empty() ? "An operator" : inviter) + " has invited you to " + site.name +
               ", a pool of machines that evaluates language models. The link works once, until " +
               moment(fact, "expires_ms") + ".",
           Link{"Create your account", text(fact, "link")},
           "If you do not want an account, ignore this email."}};
}
Said known_address(const Json& fact, const Site& site) {
  return {"You already have an account at " + site.name,
          {"This email address was entered for a new account at " + site.name +
               ". It already belongs to the account " + text(fact, "name") + ".",
           Link{"Reset your password", text(fact, "link")}}};
}
// With what: "password", "address", "token" or "account"; at_ms, address.
Said changed(const Json& fact, const Site& site) {
  const std::string what = text(fact, "what"), from = text(fact, "address");
  const std::string said =
      what == "token"     ? "A token for your account at " + site.name + " was created"
      : what == "account" ? "Your account at " + site.name + " was deleted"
                          : "Your " + (what == "address" ? "email address" : what) + " at " +
                                site.name + " was changed";
  const std::string when = said + " at " + moment(fact, "at_ms") +
                           (from.empty() ? "." : " from IP address " + from + ".");
  if (what == "account") return {said, {when + " If you did not do this, contact an operator."}};
  return {said,
          {when + (what == "password" ? " Programs that used your API tokens need new ones." : "") +
               " If you did not do this, reset your password and contact an operator.",
           Link{"Sign-in and sessions", text(fact, "link")}}};
}

struct Composer {
  std::string_view kind;
  Said (*say)(const Json&, const Site&);
  const char* many;  // Behind the number, as the subject of several: "6 runs are done".
  const char* why;
};
constexpr const char* kYourRuns = "You are receiving this email because you submitted the run.";
constexpr const char* kYourMachines = "You are receiving this email because you own the machine.";
constexpr const char* kYourMachineOrPool =
    "You are receiving this email because you own the machine or operate the pool.";
constexpr const char* kYourPool = "You are receiving this email because you operate the pool.";
constexpr const char* kYourAccount = "Account security emails cannot be turned off.";
constexpr Composer kComposers[] = {
    {"job_done", job_done, "runs are done", kYourRuns},
    {"job_failed", job_failed, "runs failed", kYourRuns},
    {"job_waiting", job_waiting, "runs are waiting", kYourRuns},
    {"machine_silent", machine_silent, "machines are offline", kYourMachines},
    {"machine_back", machine_back, "machines are back online", kYourMachines},
    {"machine_quarantined", machine_quarantined, "machines were quarantined or drained",
     kYourMachineOrPool},
    {"weekly", weekly, "weekly summaries",
     "You are receiving this email because you subscribed to the weekly summary."},
    {"coordinator_connected", coordinator_connected, "coordinators connected", kYourPool},
    {"operator_attention", operator_attention, "problems need attention", kYourPool},
    {"verify", verify, "email addresses to confirm", kYourAccount},
    {"reset", reset, "password reset requests", kYourAccount},
    {"invitation", invitation, "invitations",
     "You are receiving this email because an operator entered your address."},
    {"known_address", known_address, "sign-up attempts with your email address", kYourAccount},
    {"changed", changed, "changes to your account", kYourAccount}};

// Of a kind that a later release has: it is told, though not well.
Said unknown_kind(const Json& fact, const Site& site) {
  return {"Notification from " + site.name,
          {printable(fact.dump(-1, ' ', false, Json::error_handler_t::replace), 2000)}};
}
constexpr Composer kUnknown{"", unknown_kind, "notifications",
                            "This notification is unformatted because the pool's mailer is out of "
                            "date. Ask the operator to upgrade it."};

}  // namespace

std::string utc(int64_t unix_ms) {
  using namespace std::chrono;
  const sys_time<std::chrono::milliseconds> at{std::chrono::milliseconds(unix_ms)};
  const auto day = floor<days>(at);
  const year_month_day date(day);
  const hh_mm_ss time(floor<minutes>(at) - day);
  char text[64];
  std::snprintf(text, sizeof text, "%04d-%02u-%02u %02d:%02d UTC", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                static_cast<int>(time.hours().count()), static_cast<int>(time.minutes().count()));
  return text;
}

Letter compose(std::string_view kind, const std::vector<Json>& facts, const Site& site,
               const std::string& unsubscribe) {
  MUSTER_CHECK(!facts.empty());
  const auto* found = std::find_if(std::begin(kComposers), std::end(kComposers),
                                   [&](const Composer& one) { return one.kind == kind; });
  const Composer& composer = found == std::end(kComposers) ? kUnknown : *found;
  Letter letter;
  for (size_t i = 0; i < std::min(facts.size(), kMostTold); ++i) {
    Said said = composer.say(facts[i], site);
    if (i == 0) letter.subject = std::move(said.subject);
    std::move(said.parts.begin(), said.parts.end(), std::back_inserter(letter.parts));
  }
  if (facts.size() > 1) {
    letter.subject = std::to_string(facts.size()) + " " + composer.many + " at " + site.name;
    letter.parts.insert(letter.parts.begin(), letter.subject + ".");
  }
  if (facts.size() > kMostTold) {
    letter.parts.emplace_back("And " + std::to_string(facts.size() - kMostTold) + " more.");
  }
  letter.end.emplace_back(composer.why);
  if (!unsubscribe.empty()) {
    letter.end.emplace_back(Link{"Unsubscribe", "/unsubscribe#token=" + unsubscribe});
    letter.end.emplace_back(Link{"Notification settings", "/account/notifications"});
  }
  return letter;
}

}  // namespace muster::mail
