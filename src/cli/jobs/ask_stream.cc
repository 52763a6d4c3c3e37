#include "cli/jobs/ask_stream.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "base/cause.h"
#include "cli/jobs/interrupt.h"
#include "cli/jobs/job_output.h"
#include "cli/local/local_run.h"
#include "cli/output/ask_output.h"
#include "client/item_stream.h"
#include "wire/job_state.h"
#include "wire/runs/redundancy.h"

namespace muster::cli {
namespace {

const char* missing_code_name(client::MissingCode code) {
  switch (code) {
    case client::MissingCode::kInvalid:
      return "invalid";
    case client::MissingCode::kImpossible:
      return "impossible";
    case client::MissingCode::kQuota:
      return "quota";
    case client::MissingCode::kPool:
      break;
  }
  return "pool";
}

bool is_output_closed() {
  pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return ::poll(&output, 1, 0) > 0;
}

// Prints the stream's events, one at a time, and counts them.
class StreamPrinter {
 public:
  void accepted(const pb::SubmitReply& reply, const pb::JobRow& row) {
    const std::lock_guard lock(mutex_);
    if (jobs_.empty() && wire::has_lone_voters(row.request())) {
      std::fprintf(stderr, "muster: with --stream, --redundancy %s means two votes\n",
                   wire::redundancy_text(row.request()).c_str());
    }
    jobs_.push_back(reply.job());
    print({{"type", "accepted"},
           {"job", reply.job()},
           {"run", reply.run()},
           {"page", reply.page().empty() ? Json() : Json(reply.page())},
           {"redundancy", row.request().redundancy()},
           {"model", pinned_model_json(row.model())}});
  }

  void progress(const pb::JobRow& row) {
    const std::lock_guard lock(mutex_);
    is_cancelled_ |= row.state() == pb::JOB_STATE_CANCELLED;
    if (wire::is_over(row.state())) return;
    Json line = progress_line(row);
    line["job"] = row.job();
    line["cause"] = row.cause() == to_string(Cause::kNone) ? "" : row.cause();
    if (line != last_progress_) print(line);
    last_progress_ = std::move(line);
  }

  void answer(const Json& event) {
    const std::lock_guard lock(mutex_);
    const auto votes = event["votes"].get<int64_t>();
    least_votes_ = std::min(least_votes_.value_or(votes), votes);
    reused_ += event["reused"].get<bool>() ? 1 : 0;
    ++answered_;
    print(event);
  }

  void missing(const wire::StreamedItem& line, client::MissingCode code, const std::string& why) {
    const std::lock_guard lock(mutex_);
    ++missing_;
    print({{"type", "missing"},
           {"index", line.index},
           {"task", line.task},
           {"doc_id", line.doc_id},
           {"cause", why},
           {"code", missing_code_name(code)}});
  }

  // Returns the command's status.
  Status done(const Status& ended) {
    const std::lock_guard lock(mutex_);
    const char* state = ended                                      ? "done"
                        : ended.error().code == Code::kInterrupted ? "interrupted"
                        : is_cancelled_                            ? "cancelled"
                                                                   : "failed";
    print({{"type", "done"},
           {"state", state},
           {"jobs", jobs_},
           {"answered", answered_},
           {"missing", missing_},
           {"reused", reused_},
           {"votes", least_votes_ ? Json(*least_votes_) : Json()},
           {"reason", ended ? "" : ended.error().message}});
    if (!ended || missing_ == 0) return ended;
    return fail(Code::kFailed, std::to_string(missing_) + " of " +
                                   std::to_string(missing_ + answered_) + " items have no answer");
  }

 private:
  static void print(const Json& event) {
    if (is_output_closed()) return;
    print_ask_event(event);
    std::fflush(stdout);
  }

  std::mutex mutex_;
  std::vector<std::string> jobs_;
  Json last_progress_;
  size_t answered_ = 0, missing_ = 0, reused_ = 0;
  std::optional<int64_t> least_votes_;
  bool is_cancelled_ = false;
};

// The thread may stay blocked on the input until the process exits, so it shares `input`.
void read_lines_in_background(const Path& file, const std::shared_ptr<client::StreamInput>& input) {
  std::thread([file, input] {
    wire::StreamedItemsReader reader;
    const Status read = read_input_pieces(file, [&](std::string_view piece) {
      input->push(reader.add(piece));
      return Status();
    });
    if (read) input->push(reader.finish());
    input->end(read);
  }).detach();
}

}  // namespace

Result<Status> stream_answers(client::PoolClient& pool, const AskStream& ask) {
  StreamPrinter printer;
  const auto input = std::make_shared<client::StreamInput>();
  const client::ItemStream::Listener listener{
      .on_job = [&](const pb::SubmitReply& reply,
                    const pb::JobRow& row) { printer.accepted(reply, row); },
      .on_row =
          [&](const pb::JobRow& row) {
            printer.progress(row);
            return check_can_run_locally(row);
          },
      .on_answer =
          [&](const wire::StreamedItem& line, const eval::Item& item,
              const pb::ItemResult& result) {
            printer.answer(answer_event(line.index, line.task, item, result, ask.strip_thinking));
          },
      .on_missing = [&](const wire::StreamedItem& line, client::MissingCode code,
                        const std::string& why) { printer.missing(line, code, why); },
      .is_interrupted = [] { return InterruptScope::is_interrupted() || is_output_closed(); }};
  const InterruptScope interrupt(pool, client::ItemStream::kMaxEndWait + std::chrono::seconds(1));
  client::ItemStream stream(pool, *input, listener, ask.name);
  MUSTER_TRY_STATUS(stream.open(ask.request, ask.share, !ask.prefer_model_limit));
  read_lines_in_background(ask.file, input);
  return Result<Status>(tl::in_place, printer.done(stream.run()));
}

}  // namespace muster::cli
