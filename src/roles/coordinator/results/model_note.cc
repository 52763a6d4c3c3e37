#include "roles/coordinator/results/model_note.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/printable.h"
#include "wire/short_id.h"

namespace muster::roles::coordinator {
namespace {

std::string note_of_machines(const Situation& s) {
  struct Heard {
    std::string first;  // Of the machines that say so.
    std::set<std::string> voices;
  };
  std::map<std::string, Heard> notes;
  for (const auto& [name, machine] : s.machines.known()) {
    const bool was_ready = !machine.numeric_class.empty();
    if (!was_ready || s.standings.is_quarantined(name)) continue;
    Heard& heard = notes.try_emplace(machine.note, Heard{name, {}}).first->second;
    heard.voices.insert(s.owners.are_many() ? machine.owner : name);
  }
  const size_t silent = notes[""].voices.size();
  notes.erase("");
  const auto most = std::max_element(notes.begin(), notes.end(), [](const auto& a, const auto& b) {
    return a.second.voices.size() < b.second.voices.size();
  });
  if (most == notes.end() || most->second.voices.size() < silent) return "";
  const auto equals = std::count_if(notes.begin(), notes.end(), [&](const auto& note) {
    return note.second.voices.size() == most->second.voices.size();
  });
  if (equals > 1) return "machines report different notes about the model; see 'muster why'";
  return "machine " + short_id(most->second.first) + " reports about the model: " + most->first;
}

std::string note_on_fallbacks(const Situation& s) {
  constexpr size_t kMaxFallbackBytes = 300;
  std::string first;
  size_t count = 0;
  for (const auto& [name, machine] : s.machines.known()) {
    if (machine.fallback.empty() || s.standings.is_quarantined(name) || ++count > 1) continue;
    first = "machine " + short_id(name) + " reports that it " +
            printable(machine.fallback, kMaxFallbackBytes);
  }
  return count < 2 ? first : first + "; 'muster why' lists " + std::to_string(count - 1) + " more";
}

std::string note_on_trust(const Situation& s) {
  const bool has_none = s.lone_voters == LoneVoters::kTrusted && s.machines.any_was_ready() &&
                        s.machines.trust.listed().empty();
  if (!has_none) return "";
  return "--redundancy trusted meant two votes, because no machine of this run is trusted; an "
         "operator can change that with 'muster machine trust'";
}

// A pool of one machine has no checks, which the table shows.
std::string note_on_checks(const Situation& s) {
  if (s.lone_voters != LoneVoters::kTrusted || s.owners.is_lone_worker()) return "";
  const auto is_trusted = [&](const Vote& vote) { return s.may_answer_alone(vote.machine); };
  size_t due = 0, done = 0;
  for (const Item& whole : s.items) {
    const Item& item = *whole.parts().front();
    if (!item.is_settled() || item.is_reused || !(item.is_check || item.is_required_check) ||
        std::ranges::none_of(item.votes.all(), is_trusted))
      continue;
    ++due;
    done += item.votes.size() > 1 ? 1 : 0;
  }
  if (done == due) return "";
  return std::to_string(done) + " of " + std::to_string(due) +
         " checks of trusted machines' answers were done; no other machine could do the rest in "
         "time";
}

}  // namespace

wire::Notes job_notes(const Situation& s) {
  wire::Notes notes = {wire::make_note(pb::Note::MODEL, note_of_machines(s)),
                       wire::make_note(pb::Note::MODEL, note_on_fallbacks(s)),
                       wire::make_note(pb::Note::OTHER, note_on_trust(s)),
                       wire::make_note(pb::Note::OTHER, note_on_checks(s))};
  std::erase_if(notes, [](const pb::Note& note) { return note.text().empty(); });
  return notes;
}

}  // namespace muster::roles::coordinator
