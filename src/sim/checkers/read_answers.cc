#include "sim/checkers/read_answers.h"

#include <algorithm>

namespace muster::sim {

roles::coordinator::Vote as_vote(const KnownRecord& known) {
  const pb::Answer& answer = known.record.answer();
  roles::coordinator::Vote vote{.machine = known.author,
                                .owner = known.owner,
                                .digest = known.digest,
                                .numeric_class = answer.numeric_class(),
                                .responses = {answer.responses().begin(), answer.responses().end()},
                                .model_digest = answer.model_digest(),
                                .tolerance = answer.tolerance()};
  vote.text = text_of(vote);
  if (vote.text == 0) return vote;
  pb::Record terms;
  terms.ParseFromString(answer.grant().body());
  for (const pb::GrantedDrafts& granted : terms.grant().drafts()) {
    if (granted.item() == answer.item())
      vote.drafts.assign(granted.hashes().begin(), granted.hashes().end());
  }
  return vote;
}

void ReadAnswers::see(const Node& sender, const pb::Envelope& envelope) {
  if (envelope.has_feed()) return on_feed(sender, envelope.feed());
  if (!envelope.has_subscribe()) return;
  const pb::Subscribe& ask = envelope.subscribe();
  const EpochKey reader = epoch_key(ask);
  const auto sent = sent_.find({ask.cursor(), mix(envelope.to().machine()), reader});
  if (sent != sent_.end()) read_[reader].insert(sent->second.begin(), sent->second.end());
}

void ReadAnswers::on_feed(const Node& store, const pb::Feed& feed) {
  if (feed.records().empty() || feed.epoch() == 0) return;  // Storage nodes copy from each other.
  Answers answers;
  for (const pb::SignedRecord& record : feed.records()) {
    const KnownRecord* known = ledger_.find(record);  // Null if it was altered.
    if (known == nullptr || !known->record.has_answer() || !counts_(known->record)) continue;
    const auto was_asked = [this](const KnownRecord& entry) { return ledger_.was_asked(entry); };
    if (!std::ranges::all_of(known->entries, was_asked)) continue;
    for (const KnownRecord& entry : known->entries)
      answers.try_emplace({entry.record.answer().item(), known->author}, &entry);
  }
  const auto [entry, is_new] =
      sent_.try_emplace({feed.next(), mix(store.machine), epoch_key(feed)}, answers);
  // A repeated batch may have other records altered, and only one of the two is read.
  if (!is_new)
    std::erase_if(entry->second, [&](const auto& one) { return !answers.contains(one.first); });
}

}  // namespace muster::sim
