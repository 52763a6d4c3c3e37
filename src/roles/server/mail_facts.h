#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "roles/mail.h"
#include "wire/pb.h"

namespace muster::roles::server {

// What people are told by mail of what the server writes. A fact has one id however often it is
// said.

// How this run ended, to whose it is. None: it goes on, was cancelled, or is nobody's.
std::optional<PostMail> mail_of_end(const pb::JobRow& row);
// It has waited for this reason since then.
PostMail mail_of_waiting(const pb::JobRow& row, int64_t since_ms, int64_t now_ms);

// The machine was quarantined, or drained, by this: to operators, and to its owner where one is
// known. `before`: its row until now; null: there was none. Once for each charge that has led to
// it; of what nobody charged once for each `tried_ms`, when it was to be written first. None: it
// was neither.
std::optional<PostMail> mail_of_change(const pb::MachineRow& row, const pb::MachineRow* before,
                                       const std::string& owner, int64_t tried_ms, int64_t now_ms);

enum class Presence { kSilent, kBack };
PostMail mail_of_machine(Presence presence, const std::string& machine, const std::string& owner,
                         int64_t since_ms, int64_t now_ms);
// To operators: one an hour, of a machine.
PostMail mail_of_coordinator(const std::string& machine, int64_t now_ms);
// To operators: one a day.
PostMail mail_of_copies(size_t copies, size_t wanted, int64_t now_ms);
PostMail mail_of_disk(uint32_t percent, int64_t now_ms);
// To operators: one for each token. The log has the same text.
PostMail mail_of_expiry(const pb::TokenRow& token, int64_t now_ms);
std::string expiry_warning(const pb::TokenRow& token, int64_t now_ms);

}  // namespace muster::roles::server
