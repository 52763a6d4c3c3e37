// A mail server's refusal (io/smtp/smtp_refusal.h). It never counts as a delivery. Neither letter
// case nor a quoted address changes its meaning, so users cannot stop the mailer by their choice of
// address. The input is the text before the address, the address, and the text after it.
#include "base/check.h"
#include "base/lower_case.h"
#include "input.h"
#include "io/smtp/smtp_refusal.h"
#include "target.h"

namespace muster::fuzz::smtp_reply_target {

void run(std::string_view bytes) {
  const auto outcome = io::outcome_of_refusal(bytes);
  MUSTER_CHECK(outcome != roles::MailSent::Outcome::kAccepted);
  MUSTER_CHECK(outcome == io::outcome_of_refusal(lower(bytes)));

  Input input(bytes);
  const std::string before(input.text());
  std::string name(input.text());
  std::erase(name, ' ');  // The website accepts no address with a space.
  const auto outcome_for = [&](const std::string& address) {
    return io::outcome_of_refusal(before + " " + address + " " + std::string(input.rest()));
  };
  MUSTER_CHECK(outcome_for(name + "@" + name) == outcome_for("<user@example.org>:"));
}

std::vector<std::string> seeds() {
  const std::string end(1, '\0');
  return {"554 5.7.1" + end + "5.2.2" + end + " Relay access denied",
          "550" + end + "authenticate" + end + "User unknown",
          "550 5.1.1" + end + "sender" + end + "No such mailbox", "530 Authentication required"};
}

std::vector<std::string> words() {
  return {" 5.1.1 ",  " 5.1.8 ", " 5.2.",         " 5.7.", "530 ",
          " Sender ", " HELO ",  " client host ", "@"};
}

const Registration kRegistration("smtp_reply", {run, seeds, words});

}  // namespace muster::fuzz::smtp_reply_target
