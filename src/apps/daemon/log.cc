#include "apps/daemon/log.h"

#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include <array>
#include <cstdio>

#include "base/printable.h"
#include "cli/output/terminal.h"
#include "io/log_line.h"
#include "wire/role_word.h"

namespace muster::apps {
namespace {

// The note that this thread is about to log; null: it logs something else.
thread_local const LogConsole::Noted* noted = nullptr;
spdlog::level::level_enum routine_note_level = spdlog::level::info;
spdlog::level::level_enum detail_note_level = spdlog::level::debug;

// A line of JSON for each; what a note is about comes beside its text.
class JsonFormatter final : public spdlog::formatter {
 public:
  void format(const spdlog::details::log_msg& said, spdlog::memory_buf_t& line) override {
    const std::string_view level(spdlog::level::to_string_view(said.level).data());
    io::LogLine log{said.time,
                    level,
                    std::string_view(said.logger_name.data(), said.logger_name.size()),
                    std::string_view(said.payload.data(), said.payload.size()),
                    {}};
    if (noted != nullptr) {
      log.role = wire::to_word(noted->role);
      log.about = noted->note.about;
    }
    const std::string text = io::json_line(log);
    line.append(text.data(), text.data() + text.size());
  }
  [[nodiscard]] std::unique_ptr<formatter> clone() const override {
    return std::make_unique<JsonFormatter>();
  }
};

}  // namespace

void begin_log(const DaemonFlags& flags, const std::string& daemon, io::StopSignal& signal) {
  // A coloured line has three pieces. They must leave in one write, or processes that share a
  // terminal mix their lines.
  static std::array<char, 8192> line_buffer;
  (void)std::setvbuf(stderr, line_buffer.data(), _IOLBF, line_buffer.size());
  if (flags.logs_briefly && !flags.logs_json()) routine_note_level = spdlog::level::debug;
  if (flags.log_level_is_given || flags.logs_json()) detail_note_level = routine_note_level;
  auto logger = spdlog::stderr_color_mt(
      daemon, cli::is_plain_terminal() ? spdlog::color_mode::never : spdlog::color_mode::automatic);
  if (flags.logs_json()) {
    logger->set_formatter(std::make_unique<JsonFormatter>());
    signal.say_as([daemon](const std::string& sentence) {
      return io::json_line({std::chrono::system_clock::now(), "warning", daemon, sentence, {}});
    });
  } else {
    logger->set_pattern("%H:%M:%S.%e %n: %^%v%$");
  }
  logger->set_level(spdlog::level::from_str(flags.log_level));
  spdlog::set_default_logger(std::move(logger));
}

// A note may quote a peer, a file or a Hub.
void LogConsole::note(pb::Role role, const roles::Note& note) {
  const Noted this_one{role, note};
  noted = &this_one;
  const std::string text = printable(note.text, 2000);
  if (note.level == roles::Note::Level::kWarning) {
    spdlog::warn(text);
  } else {
    const bool is_detail = note.level == roles::Note::Level::kDetail;
    spdlog::log(is_detail ? detail_note_level : routine_note_level, "{}", text);
  }
  noted = nullptr;
}

Status told_in_log(const DaemonFlags& flags, const std::string& daemon, Status ended) {
  if (ended || !flags.logs_json()) return ended;
  const std::string line =
      io::json_line({std::chrono::system_clock::now(), "error", daemon, ended.error().message, {}});
  std::fputs(line.c_str(), stderr);
  return fail(ended.error().code, "");
}

}  // namespace muster::apps
