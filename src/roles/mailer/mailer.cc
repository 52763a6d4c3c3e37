#include "roles/mailer/mailer.h"

#include <algorithm>

#include "base/check.h"
#include "base/json.h"
#include "base/overloaded.h"
#include "base/probe.h"
#include "mail/kind.h"
#include "mail/letters.h"
#include "mail/unsubscribe_token.h"

namespace muster::roles::mailer {
namespace {

constexpr size_t kMostData = 1u << 20;
constexpr Duration kServerWait = seconds(5), kLongestServerWait = seconds(300);
constexpr const char* kAddress = "address:";

// How long a mail waits after it was tried that often.
constexpr int64_t wait_ms(uint32_t attempts) {
  constexpr int64_t kFirst = 60'000, kLongest = 14'400'000;
  int64_t wait = kFirst;
  for (uint32_t i = 1; i < attempts && wait < kLongest; ++i) wait *= 2;
  return std::min(wait, kLongest);
}

// The attempt that comes once so much time has passed since the first.
constexpr uint32_t attempt_after(int64_t span_ms) {
  uint32_t attempts = 1;
  for (int64_t passed = 0; passed < span_ms; ++attempts) passed += wait_ms(attempts);
  return attempts;
}
constexpr uint32_t kMostAttempts = attempt_after(Mailer::kGivenUpAfterMs);

// A mail that cannot be read is still told: as nothing but its kind.
Json data_of(const PostMail& mail) {
  auto data = parse_json(mail.data, kMostData);
  return data && data->is_object() ? std::move(*data) : Json::object();
}

SettleMails::Mail settled(const DueMail& due, SettleMails::State state, int64_t at_ms) {
  return {due.mail.id, state, due.attempts, at_ms, ""};
}

const char* word_for(MailSent::Outcome outcome) {
  switch (outcome) {
    case MailSent::Outcome::kAccepted:
      return "accepted";
    case MailSent::Outcome::kRefused:
      return "refused";
    case MailSent::Outcome::kNotNow:
      return "not_now";
    default:
      return "away";
  }
}

// What the operators are told of a mail that was given up, once a day.
PostMail news_of_dead(const std::string& why, int64_t now_ms) {
  const std::string day = std::to_string(now_ms / Rush::kDayMs);
  const Json data{{"needs", "undeliverable emails"},
                  {"text", "an email could not be delivered: " + why},
                  {"link", "/operator/mail?state=dead"}};
  return {"operator_attention.dead." + day,
          "operator_attention",
          "operators",
          data.dump(-1, ' ', false, Json::error_handler_t::replace),
          "",
          now_ms,
          now_ms};
}

}  // namespace

Mailer::Mailer(MailerOptions options, Rng rng, Instant started)
    : options_(std::move(options)), rng_(rng), started_(started), look_due_(started) {}

int64_t Mailer::unix_ms(Instant now) const {
  return options_.started_at_ms + (now - started_).count() / 1000;
}

Effects Mailer::step(Instant now, const Event& event) {
  Effects effects;
  std::visit(
      overloaded{
          [&](const MailsTaken& taken) { on_taken(now, taken, effects); },
          [&](const MailSent& sent) { on_sent(now, sent, effects); },
          [&](const Stored& stored) { on_stored(now, stored, effects); },
          Ignores<Tick, Received, NodeJoined, NodeLeft, Misspoken, LineUp, LineDown, Resumed,
                  ModelPinned, RequestsFrozen, AppendedRead, Evaluated, ModelLoading, ModelLoaded,
                  Scoring, ItemScored, RecordsRead, DigestsRead, JobsFound, DiskUse, ClockSet>{}},
      event);
  keep(now, effects);
  look(now, effects);
  return effects;
}

// What could not be written is written again until it is there.
void Mailer::keep(Instant now, Effects& effects) {
  for (auto& [id, settling] : settling_) {
    if (settling.is_asked) continue;
    if (settling.due > now) {
      effects.wake_by(settling.due);
      continue;
    }
    settling.is_asked = true;
    effects.run.emplace_back(settling.what);
  }
}

void Mailer::look(Instant now, Effects& effects) {
  if (is_looking_ || in_hand_.size() >= kMostInHand || settling_.size() >= kMostSettling) return;
  const Instant due = std::max(look_due_, paused_until_);
  if (due > now) return effects.wake_by(due);
  is_looking_ = true;
  const int64_t now_ms = unix_ms(now);
  effects.run.emplace_back(
      TakeMails{++call_, now_ms, now_ms + kTakenForMs, kMostInHand - in_hand_.size()});
}

void Mailer::on_taken(Instant now, const MailsTaken& taken, Effects& effects) {
  if (taken.call != call_) return;
  is_looking_ = false;
  look_due_ = now + kLookEvery;
  // The machine slept, or its clock was set: what others post is due by that clock.
  if (taken.now_ms > 0) options_.started_at_ms += taken.now_ms - unix_ms(now);
  if (!taken.mails) {
    if (!std::exchange(outbox_is_away_, true)) {
      effects.warn("cannot read the outbox: " + taken.mails.error().message);
    }
    return;
  }
  if (std::exchange(outbox_is_away_, false)) effects.note("the outbox is readable again");
  std::map<std::string, size_t> place;  // Of a letter, by what keeps its mails together.
  std::vector<Letter> letters;
  for (const DueMail& due : *taken.mails) {
    const std::string& together = due.mail.together;
    const auto [found, is_new] = place.emplace(together, letters.size());
    if (together.empty() || is_new) {
      found->second = letters.size();
      letters.emplace_back();
    }
    letters[found->second].mails.push_back(due);
  }
  for (Letter& letter : letters) take_in(now, std::move(letter), effects);
  if (!letters.empty()) look_due_ = now;
}

bool Mailer::is_known(const std::string& id) const {
  const auto is_it = [&](const auto& mail) { return mail.id == id; };
  return std::any_of(settling_.begin(), settling_.end(),
                     [&](const auto& entry) {
                       const auto& mails = entry.second.what.mails;
                       return std::any_of(mails.begin(), mails.end(), is_it);
                     }) ||
         std::any_of(in_hand_.begin(), in_hand_.end(), [&](const auto& entry) {
           return std::any_of(entry.second.mails.begin(), entry.second.mails.end(),
                              [&](const DueMail& due) { return due.mail.id == id; });
         });
}

void Mailer::take_in(Instant now, Letter letter, Effects& effects) {
  std::erase_if(letter.mails, [&](const DueMail& due) { return is_known(due.mail.id); });
  if (letter.mails.empty()) {
    MUSTER_PROBE("a mail comes again while it is known what became of it");
    return;
  }
  if (letter.mails.front().mail.audience.starts_with(kAddress)) {
    return send(std::move(letter), effects);
  }
  for (const DueMail& due : letter.mails) divide(now, due);
}

// A mail for each who wants to read it.
void Mailer::divide(Instant now, const DueMail& due) {
  const int64_t now_ms = unix_ms(now);
  SettleMails what;
  what.mails.push_back(settled(due, SettleMails::State::kSent, now_ms));
  const mail::Kind* kind = mail::find_kind(due.mail.kind);
  for (const MailReader& reader : due.readers) {
    const std::string how = !reader.how.empty() ? reader.how
                            : kind == nullptr   ? "at-once"
                                                : std::string(kind->by_default);
    if (how == "off") continue;
    Rush::When when{now_ms, ""};
    if (kind != nullptr) when = rush_.next(reader, *kind, how, now_ms);
    Json data = data_of(due.mail);
    data["reader"] = reader.user;
    what.posts.push_back({due.mail.id + "." + reader.user, due.mail.kind, kAddress + reader.address,
                          data.dump(-1, ' ', false, Json::error_handler_t::replace), when.together,
                          due.mail.created_ms, when.due_ms});
  }
  settle(std::move(what));
}

void Mailer::send(Letter letter, Effects& effects) {
  const PostMail& first = letter.mails.front().mail;
  std::vector<Json> facts;
  for (const DueMail& due : letter.mails) facts.push_back(data_of(due.mail));
  const Json& reader = get_or_null(facts.front(), "reader");
  std::string token;
  if (reader.is_string() && mail::find_kind(first.kind) != nullptr) {
    token = mail::to_token({reader.get<std::string>(), first.kind}, options_.key);
  }
  const mail::Letter said = mail::compose(first.kind, facts, options_.site, token);
  SendMail mail{first.id,
                first.audience.substr(std::string_view(kAddress).size()),
                said.subject,
                as_text(said, options_.site),
                as_html(said, options_.site),
                "",
                letter.mails.front().message_id};
  // A mail program sends this token in a request, which RFC 8058 allows only over HTTPS.
  if (!token.empty() && options_.site.url.starts_with("https://")) {
    mail.unsubscribe = options_.site.url + "/unsubscribe?token=" + token;
  }
  effects.run.emplace_back(std::move(mail));
  in_hand_.emplace(first.id, std::move(letter));
}

void Mailer::on_sent(Instant now, const MailSent& sent, Effects& effects) {
  auto found = in_hand_.extract(sent.id);
  if (found.empty()) return;
  const Letter letter = std::move(found.mapped());
  SettleMails what;
  for (const DueMail& due : letter.mails) {
    what.mails.push_back(settled(due, SettleMails::State::kSent, unix_ms(now)));
    ++what.mails.back().attempts;
  }
  look_due_ = now;
  effects.count(Count::What::kMailSent, word_for(sent.outcome));
  if (sent.outcome != MailSent::Outcome::kAccepted) {
    put_off(now, letter, sent, what);
    effects.warn("email " + sent.id + " was not sent: " + sent.why);
  }
  if (sent.outcome == MailSent::Outcome::kAway) {
    pause(now);
  } else if (std::exchange(pauses_, 0) > 0) {
    effects.note("the mail server is reachable again");
  }
  settle(std::move(what));
}

// It is due again, or dead.
void Mailer::put_off(Instant now, const Letter& letter, const MailSent& sent, SettleMails& what) {
  const int64_t now_ms = unix_ms(now);
  const PostMail& first = letter.mails.front().mail;
  const uint32_t attempts = what.mails.front().attempts;
  int64_t wait = wait_ms(attempts);
  wait += static_cast<int64_t>(rng_.below(static_cast<uint64_t>(wait) / 4));
  const bool is_away = sent.outcome == MailSent::Outcome::kAway;
  const bool is_dead =
      sent.outcome == MailSent::Outcome::kRefused || (!is_away && attempts >= kMostAttempts);
  for (SettleMails::Mail& mail : what.mails) {
    mail.state = is_dead ? SettleMails::State::kDead : SettleMails::State::kDue;
    mail.at_ms = is_dead || is_away ? now_ms : now_ms + wait;
    if (is_away) --mail.attempts;
    mail.error = sent.why;
  }
  if (is_dead && first.kind != "operator_attention") {
    what.posts.push_back(news_of_dead(sent.why, now_ms));
  }
}

// Several letters may hear of it at once.
void Mailer::pause(Instant now) {
  if (paused_until_ > now) return;
  Duration pause = kServerWait;
  for (uint32_t i = 0; i < pauses_ && pause < kLongestServerWait; ++i) pause *= 2;
  paused_until_ = now + std::min(pause, kLongestServerWait);
  ++pauses_;
}

void Mailer::settle(SettleMails what) {
  const WriteId id = next_write_++;
  what.id = id;
  settling_.emplace(id, Settling{std::move(what)});
}

void Mailer::on_stored(Instant now, const Stored& stored, Effects& effects) {
  const auto found = settling_.find(stored.id);
  if (found == settling_.end()) return;
  if (stored.outcome == Outcome::kDone) {
    settling_.erase(found);
    look_due_ = now;  // It may have posted some.
    return;
  }
  found->second.is_asked = false;
  found->second.due = now + kRepeatEvery;
  if (!std::exchange(outbox_is_away_, true)) {
    effects.warn("cannot write to the outbox: " + stored.why);
  }
}

void Mailer::check() const {
  MUSTER_CHECK(in_hand_.size() <= kMostInHand);
  for (const auto& [id, letter] : in_hand_) MUSTER_CHECK(letter.mails.front().mail.id == id);
}

}  // namespace muster::roles::mailer
