#include "served/journal.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <optional>

#include "eval/text.h"
#include "io/unix_time.h"

namespace muster::served {
namespace {

Error journal_error(const Path& path) {
  return {Code::kDisk, "cannot keep the answers in " + path.string() + ": " + std::strerror(errno)};
}

Json count_or_null(std::optional<int64_t> count) { return count ? Json(*count) : Json(); }

std::optional<int64_t> optional_count(const Json& line, const char* key) {
  const auto count = get_int(line, key);
  return count ? std::optional(*count) : std::nullopt;
}

}  // namespace

Result<std::unique_ptr<Journal>> Journal::open(const Path& file, bool is_forced) {
  Descriptor opened(::open(file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (opened.fd < 0) return fail(journal_error(file));
  std::unique_ptr<Journal> journal(new Journal(file, std::move(opened)));
  std::string pending;
  MUSTER_TRY_STATUS(read_pieces(file, [&](std::string_view piece) {
    for (size_t end = piece.find('\n'); end != std::string_view::npos; end = piece.find('\n')) {
      journal->read_line(pending.append(piece.substr(0, end)), is_forced);
      pending.clear();
      piece.remove_prefix(end + 1);
    }
    pending.append(piece);
    return Status();
  }));
  journal->read_line(pending, is_forced);
  if (journal->began_ms_ > 0) return journal;
  MUSTER_TRY_STATUS(journal->clear());
  journal->began_ms_ = io::unix_ms_now();
  MUSTER_TRY_STATUS(journal->append({{"began_ms", journal->began_ms_}, {"forced", is_forced}}));
  return journal;
}

Status Journal::clear() {
  replies_.clear();
  if (::ftruncate(file_.fd, 0) != 0) return fail(journal_error(path_));
  return {};
}

void Journal::read_line(std::string_view line, bool is_forced) {
  const Json json = parse_json(line, line.size()).value_or(Json());
  if (began_ms_ == 0) {
    if (!is_forced || get_or_null(json, "forced") == true)
      began_ms_ = get_int(json, "began_ms").value_or(0);
    return;
  }
  const auto request = get_string(json, "request").and_then(from_hex).and_then(Digest::from_bytes);
  const auto ending = static_cast<int>(get_int(json, "ending").value_or(0));
  if (!request || !pb::Ending_IsValid(ending)) return;
  // Release 6 recorded no reason, and took a server's failure for an empty answer.
  if (!json.contains("reason") && ending != pb::ENDING_LIMIT &&
      eval::strip(get_string(json, "content").value_or("")).empty())
    return;
  RecordedReply& recorded = replies_[*request];
  recorded.reply = {.reasoning = get_string(json, "reasoning").value_or(""),
                    .content = get_string(json, "content").value_or(""),
                    .ending = static_cast<pb::Ending>(ending),
                    .has_hidden_reasoning = get_or_null(json, "hidden_reasoning") == true,
                    .prompt_tokens = optional_count(json, "prompt_tokens"),
                    .generated_tokens = optional_count(json, "generated_tokens"),
                    .model = get_string(json, "model").value_or(""),
                    .reason = get_string(json, "reason").value_or(""),
                    .provider = get_string(json, "provider").value_or("")};
  recorded.at_ms = get_int(json, "at_ms").value_or(began_ms_);
  for (const Json& name : get_or_null(json, "dropped")) {
    if (name.is_string()) recorded.dropped.insert(name.get<std::string>());
  }
}

Status Journal::add(const Digest& request, RecordedReply recorded) {
  const RecordedReply& kept = replies_[request] = std::move(recorded);
  const Reply& reply = kept.reply;
  return append({{"request", request.hex()},
                 {"at_ms", kept.at_ms},
                 {"model", reply.model},
                 {"provider", reply.provider},
                 {"dropped", kept.dropped},
                 {"reason", reply.reason},
                 {"ending", static_cast<int>(reply.ending)},
                 {"prompt_tokens", count_or_null(reply.prompt_tokens)},
                 {"generated_tokens", count_or_null(reply.generated_tokens)},
                 {"hidden_reasoning", reply.has_hidden_reasoning},
                 {"reasoning", reply.reasoning},
                 {"content", reply.content}});
}

// The line break comes first, so that a line that was written in part does not damage the next.
Status Journal::append(const Json& line) {
  const std::string text = "\n" + line.dump(-1, ' ', false, Json::error_handler_t::replace);
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t written = ::write(file_.fd, rest.data(), rest.size());
    if (written < 0 && errno != EINTR) return fail(journal_error(path_));
    if (written > 0) rest.remove_prefix(static_cast<size_t>(written));
  }
  return {};
}

}  // namespace muster::served
