#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/rng.h"
#include "mail/letter.h"
#include "roles/mailer/rush.h"
#include "roles/role.h"

namespace muster::roles::mailer {

struct MailerOptions {
  mail::Site site;
  std::string key;            // Under which links are made that stop a kind of mail.
  int64_t started_at_ms = 0;  // Unix time.
};

// Sends what the outbox holds, at least once: a mail is taken for a while, sent, and what became of
// it is written. Who ends in between leaves it to whoever takes it next, who sends it under the
// same Message-ID. What a server has accepted is not sent again while this object lives, however
// long the outbox cannot be written.
//
// What is for a group, or somebody by name, is first divided: a mail for each who wants to read it,
// when he wants it, in the same commit that settles the one before. Those that are for the same
// reader and moment are one letter. Until then he may go, move or stop them: the outbox looks at
// that whenever it gives one out.
//
// A mail that is not taken now is tried again after a minute, twice as long each time up to four
// hours, and given up after as many attempts as take three days, or when it is refused for good:
// operators are told, once a day. How long it lay in the outbox does not count. While there is no
// server to talk to nothing is held against any mail, and nothing is taken.
//
// Bounds: kMostInHand letters are being sent, and nothing is taken while it cannot be written what
// became of kMostSettling; what is not taken stays in the outbox.
class Mailer final : public Role {
 public:
  static constexpr size_t kMostInHand = 4, kMostSettling = 256;
  static constexpr Duration kLookEvery = seconds(2);
  static constexpr int64_t kTakenForMs = 900'000;  // More than kMostInHand letters may take.
  static constexpr int64_t kGivenUpAfterMs = 3 * Rush::kDayMs;

  // `rng` spreads attempts alone.
  Mailer(MailerOptions options, Rng rng, Instant started);

  [[nodiscard]] Effects step(Instant now, const Event& event) override;
  [[nodiscard]] size_t pending() const override { return in_hand_.size() + settling_.size(); }
  void check() const override;

 private:
  struct Letter {
    std::vector<DueMail> mails;  // Of one reader and kind, in order.
  };
  struct Settling {
    SettleMails what;
    bool is_asked = false;  // It is on its way.
    Instant due{};          // When it is not.
  };

  void on_taken(Instant now, const MailsTaken& taken, Effects& effects);
  void on_sent(Instant now, const MailSent& sent, Effects& effects);
  void on_stored(Instant now, const Stored& stored, Effects& effects);
  void take_in(Instant now, Letter letter, Effects& effects);
  void divide(Instant now, const DueMail& due);
  void send(Letter letter, Effects& effects);
  void put_off(Instant now, const Letter& letter, const MailSent& sent, SettleMails& what);
  void pause(Instant now);
  void settle(SettleMails what);
  void keep(Instant now, Effects& effects);
  void look(Instant now, Effects& effects);
  [[nodiscard]] bool is_known(const std::string& id) const;
  [[nodiscard]] int64_t unix_ms(Instant now) const;

  MailerOptions options_;
  Rng rng_;
  Instant started_;
  Rush rush_;
  std::map<std::string, Letter> in_hand_;  // By the id of the letter: that of its first mail.
  std::map<WriteId, Settling> settling_;   // kMostSettling, and what was taken until then.
  WriteId next_write_ = 1;
  uint64_t call_ = 0;  // Of the last look.
  bool is_looking_ = false, outbox_is_away_ = false;
  Instant look_due_{};
  uint32_t pauses_ = 0;  // In a row: there was no server to talk to.
  Instant paused_until_{};
};

}  // namespace muster::roles::mailer
