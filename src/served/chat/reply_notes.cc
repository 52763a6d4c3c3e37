#include "served/chat/reply_notes.h"

#include "served/chat/finish_reason.h"

namespace muster::served {
namespace {

std::string first_names(const std::set<std::string>& names) {
  constexpr size_t kMaxNamesInNote = 4;
  std::string text;
  size_t count = 0;
  for (const std::string& name : names) {
    if (++count > kMaxNamesInNote) return text + " and more";
    text.append(count == 1 ? "" : ", ").append(name);
  }
  return text;
}

}  // namespace

std::string unusual_ending(const Reply& reply) {
  const Finish finish = finish_of(reply.reason);
  return finish == Finish::kUnknown || finish == Finish::kRepetition ? reply.reason : "";
}

std::string note_on_endings(const std::vector<std::string>& endings) {
  size_t repeating = 0, unknown = 0;
  std::set<std::string> reasons;
  for (const std::string& ending : endings) {
    if (finish_of(ending) == Finish::kRepetition) {
      ++repeating;
    } else if (!ending.empty()) {
      ++unknown;
      reasons.insert(ending);
    }
  }
  const auto share = [&](size_t count) {
    return std::to_string(count) + " of " + std::to_string(endings.size()) + " texts ";
  };
  std::string note;
  if (repeating > 0) {
    note = share(repeating) +
           "broke off in repetition and count as cut, which a higher max_gen_toks cannot change";
  }
  if (unknown > 0) {
    note.append(note.empty() ? "" : "; ")
        .append(share(unknown) + "ended for an unknown reason (" + first_names(reasons) +
                ") and were scored as they are");
  }
  return note;
}

std::string note_on_providers(const std::set<std::string>& providers) {
  if (providers.size() < 2) return "";
  return "the answers come from " + std::to_string(providers.size()) + " providers (" +
         first_names(providers) + "), whose models may differ; choose one in extra_body";
}

}  // namespace muster::served
