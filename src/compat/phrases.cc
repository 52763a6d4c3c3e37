#include "compat/phrases.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace muster::compat {
namespace {

// The first match counts. A phrase that begins with ^ must begin the message.
constexpr std::pair<std::string_view, Cause> kCausePhrases[] = {
    {"^yielding to its owner: ", Cause::kYielding},
    {"^too few machines can vote", Cause::kTooFewVoters},
    {"^no machine in the pool can run", Cause::kNoSuitableMachine},
    {"^waiting for a coordinator", Cause::kNoCoordinator},
    {"^no coordinator is connected", Cause::kNoCoordinator},
    {"tinyBenchmarks/tinyHellaswag", Cause::kNoDefaultExamples},
    {"runs an older release", Cause::kOlderRelease},
    {"jobs running, which is this pool's limit", Cause::kJobQuota},
    {"; try again later", Cause::kPoolFull},
    {"an operator has removed", Cause::kRemovedByOperator},
    {"signing request", Cause::kBadSigningRequest},
    {" texts reached the token limit; a higher ", Cause::kTokenLimit},
    {"^has acknowledged nothing for 8 s", Cause::kStoreIsLate},
    {"^has delivered nothing for 8 s", Cause::kStoreIsLate}};

constexpr std::pair<std::string_view, v1::Note::Kind> kNotePhrases[] = {
    {" checked by a storage node", v1::Note::COPYABLE_CHECK},
    {"^machine ", v1::Note::MODEL},
    {"^machines ", v1::Note::MODEL},
    {"gp-IRT", v1::Note::ESTIMATE}};

template <typename Meaning, size_t kRows>
Meaning meaning_of(std::string_view text,
                   const std::pair<std::string_view, Meaning> (&table)[kRows]) {
  for (const auto& [phrase, meaning] : table) {
    const bool matches = phrase.starts_with('^') ? text.starts_with(phrase.substr(1))
                                                 : text.find(phrase) != std::string_view::npos;
    if (matches) return meaning;
  }
  return {};
}

}  // namespace

Cause cause_in(std::string_view message) { return meaning_of(message, kCausePhrases); }

uint32_t retry_seconds_in(std::string_view message) {
  constexpr std::string_view kNotice = "the Hub's rate limit is reached; retry in ";
  const size_t at = message.find(kNotice);
  if (at == std::string_view::npos) return 0;
  uint16_t seconds = 0;
  std::from_chars(message.data() + at + kNotice.size(), message.data() + message.size(), seconds);
  return seconds;
}

std::vector<v1::Note> notes_in(std::string_view joined) {
  std::vector<v1::Note> notes;
  while (!joined.empty()) {
    const std::string_view clause = joined.substr(0, joined.find("; "));
    joined.remove_prefix(std::min(joined.size(), clause.size() + 2));
    v1::Note& note = notes.emplace_back();
    note.set_kind(meaning_of(clause, kNotePhrases));
    note.set_text(std::string(clause));
  }
  return notes;
}

void upgrade_note(v1::Note& note) {
  constexpr std::string_view kThinking = "thinking: ";
  const std::string& text = note.text();
  if (note.level() == v1::Note::LEVEL_UNSPECIFIED && text.starts_with("served by "))
    note.set_level(v1::Note::SETTING);
  if (note.thinking_mode().empty() && note.kind() == v1::Note::MODEL && note.is_detail() &&
      text.starts_with(kThinking))
    note.set_thinking_mode(text.substr(kThinking.size()));
}

bool is_note_on_template(std::string_view task_note) {
  return task_note.find("the chat template") != std::string_view::npos;
}

bool says_template_ignores(std::string_view task_note, std::string_view argument) {
  const size_t begin = task_note.find("the chat template ignores ");
  if (begin == std::string_view::npos) return false;
  const std::string_view clause = task_note.substr(begin, task_note.find(';', begin) - begin);
  return clause.find(argument) != std::string_view::npos;
}

bool is_private_difference(std::string_view difference) {
  return difference == "an item of a private run";
}

}  // namespace muster::compat
