#include "client/item_stream.h"

#include <sodium.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "base/cause.h"
#include "client/job_pages.h"
#include "wire/job_state.h"
#include "wire/model/model_needs.h"
#include "wire/pages/page_transfer.h"
#include "wire/pages/pages.h"
#include "wire/results/item_marks.h"

namespace muster::client {
namespace {

constexpr std::chrono::milliseconds kInterruptCheck{100}, kOutagePause{200};
constexpr std::chrono::seconds kKeepAliveEvery{60};
constexpr std::chrono::minutes kQuotaRetryAfter{10};
constexpr size_t kMaxStreamJobs = 8;  // Full ones stay until their last item is answered.
constexpr int kMaxJobsPerLine = 3;

std::string random_open_id() {
  std::string bytes(16, '\0');
  randombytes_buf(bytes.data(), bytes.size());
  return bytes;
}

// The requests are not known yet, so the job declares what they may need.
void declare_open_job(pb::JobRequest& request) {
  request.set_is_open(true);
  request.add_tasks(wire::kStreamTask);
  for (const pb::RequestKind kind :
       {pb::REQUEST_KIND_LOGLIKELIHOOD, pb::REQUEST_KIND_ROLLING, pb::REQUEST_KIND_GENERATE})
    request.add_kinds(kind);
  request.add_features(pb::FEATURE_LONG_GENERATION);
}

}  // namespace

void StreamInput::push(std::vector<wire::StreamedItem> lines) {
  constexpr size_t kMaxLines = 4096, kMaxBytes = 64U << 20;
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return lines_.size() < kMaxLines && bytes_ < kMaxBytes; });
  for (wire::StreamedItem& line : lines) {
    bytes_ += line.item ? line.item->ByteSizeLong() : 0;
    lines_.push_back(std::move(line));
  }
  has_news_ = true;
  changed_.notify_all();
}

void StreamInput::end(Status status) {
  const std::lock_guard lock(mutex_);
  ending_ = std::move(status);
  has_news_ = true;
  changed_.notify_all();
}

std::deque<wire::StreamedItem> StreamInput::take() {
  const std::lock_guard lock(mutex_);
  bytes_ = 0;
  changed_.notify_all();
  return std::exchange(lines_, {});
}

std::optional<Status> StreamInput::ending() const {
  const std::lock_guard lock(mutex_);
  return lines_.empty() ? ending_ : std::nullopt;
}

void StreamInput::wait(std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, timeout, [this] { return has_news_; });
  has_news_ = false;
}

void StreamInput::wake() {
  const std::lock_guard lock(mutex_);
  has_news_ = true;
  changed_.notify_all();
}

Status ItemStream::open(pb::JobRequest request, std::optional<ShareOptions> share,
                        bool keeps_token_limit) {
  declare_open_job(request);
  request.set_keeps_token_limit(keeps_token_limit);
  next_job_id_ = random_open_id();
  MUSTER_TRY(const wire::PackedJob empty, wire::pack_open_job(wire::kStreamTask, next_job_id_));
  request.set_manifest(empty.manifest);
  MUSTER_TRY(request_, upload_job_data(pool_, std::move(request), {}, std::move(share)));
  return open_job();
}

Status ItemStream::run() {
  Status status = answer_all();
  const bool is_interrupted = !status && status.error().code == Code::kInterrupted;
  close_jobs();
  if (!status && !is_interrupted) {
    for (Job& job : jobs_) {
      for (wire::StreamedItem& line : job.open->take_unanswered())
        queue_.push_back(std::move(line));
    }
    take_input();
    for (const wire::StreamedItem& line : queue_)
      listener_.on_missing(line, MissingCode::kPool, status.error().message);
  }
  jobs_.clear();
  return status;
}

Status ItemStream::answer_all() {
  const auto has_unanswered = [](const Job& job) { return job.open->unanswered() > 0; };
  for (bool is_in_outage = false;;) {
    if (listener_.is_interrupted()) return fail(Code::kInterrupted, "");
    MUSTER_TRY_STATUS(remove_ended_jobs());
    if (queue_.empty()) take_input();
    if (const auto ending = input_.ending();
        ending && queue_.empty() && std::ranges::none_of(jobs_, has_unanswered))
      return *ending;
    Status done;
    for (Job& job : jobs_) done = done.and_then([&] { return tend(job); });
    done = done.and_then([&] { return send_next_page(); });
    if (!done && !is_outage(done.error())) return done;
    if (!done && !is_in_outage) pool_.on_news(done.error().message + "; retrying");
    is_in_outage = !done;
    if (is_in_outage) {
      std::this_thread::sleep_for(kOutagePause);
    } else {
      input_.wait(kInterruptCheck);
    }
  }
}

Status ItemStream::open_job() {
  MUSTER_TRY(const wire::PackedJob empty, wire::pack_open_job(wire::kStreamTask, next_job_id_));
  request_.set_manifest(empty.manifest);
  MUSTER_TRY_STATUS(wire::put_pages(empty.pages, std::bind_front(&PoolClient::put_page, &pool_)));
  MUSTER_TRY(const pb::SubmitReply reply, pool_.submit(request_, name_));
  MUSTER_TRY(const pb::ItemsReply stored, pool_.items(reply.job(), reply.run()));
  next_job_id_ = random_open_id();
  const pb::JobRow& row = stored.row();
  const bool is_first = model_key_.empty();
  if (is_first) model_key_ = wire::model_key(row.model());
  // A branch of the Hub may move before the next job.
  if (is_first && !request_.has_directory_pin())
    request_.set_model(row.model().name() + "@" + row.model().commit());
  listener_.on_job(reply, row);
  const auto on_result = [this](const wire::StreamedItem& line, const eval::Item& item,
                                const pb::ItemResult& result) {
    if (wire::is_settled(result.marks())) return listener_.on_answer(line, item, result);
    listener_.on_missing(line,
                         result.is_impossible() ? MissingCode::kImpossible : MissingCode::kPool,
                         result.failure());
  };
  const OpenJob::Listener listener{listener_.on_row, on_result, [this] { input_.wake(); }};
  jobs_.push_back({std::make_unique<OpenJob>(pool_, row, listener), Clock::now(), Clock::now()});
  input_.wake();
  if (model_key_ == wire::model_key(row.model())) return {};
  return fail(Code::kFailed,
              "the model's tokenizer or adapter has changed on the Hub; run the command again");
}

// A job that is done and has unanswered lines was closed by the server, so another job gets them.
Status ItemStream::remove_ended_jobs() {
  for (auto job = jobs_.begin(); job != jobs_.end();) {
    const auto end = job->open->end();
    if (!end) {
      ++job;
      continue;
    }
    MUSTER_TRY(const pb::JobRow row, Result<pb::JobRow>(*end));
    if (row.state() != pb::JOB_STATE_DONE) {
      return fail(Code::kFailed, "job " + row.job() + " " +
                                     std::string(wire::to_word(row.state())) + ": " + row.reason());
    }
    auto position = queue_.begin();
    for (wire::StreamedItem& line : job->open->take_unanswered()) {
      if (++lost_jobs_[line.index] < kMaxJobsPerLine) {
        position = queue_.insert(position, std::move(line)) + 1;
      } else {
        listener_.on_missing(line, MissingCode::kPool, "3 jobs ended without answering the item");
      }
    }
    job = jobs_.erase(job);
  }
  return {};
}

Status ItemStream::tend(Job& job) {
  if (job.is_closed) return {};
  if (job.has_refused || (job.is_full && job.open->unanswered() == 0)) {
    MUSTER_TRY_STATUS(job.open->close());
    job.is_closed = true;
  } else if (Clock::now() - job.heard_at >= kKeepAliveEvery) {
    const Status heard = job.open->keep_alive();
    if (!heard && heard.error().cause != Cause::kJobClosed) return heard;
    job.heard_at = Clock::now();
  }
  return {};
}

Status ItemStream::open_next_job() {
  const bool was_blocked = std::exchange(is_blocked_, jobs_.size() >= kMaxStreamJobs);
  if (!is_blocked_) return open_job();
  if (!was_blocked) {
    pool_.on_news(std::to_string(kMaxStreamJobs) +
                  " full jobs have unanswered requests; new requests wait until one of them ends");
  }
  return {};
}

Status ItemStream::send_next_page() {
  if (jobs_.empty() || jobs_.back().is_full) return queue_.empty() ? Status() : open_next_job();
  Job& job = jobs_.back();
  if (job.has_refused) return {};  // Its end decides whether there is another job.
  if (!job.open->has_staged()) {
    if (queue_.empty()) return {};
    stage_lines(job);
  }
  input_.wake();  // More lines may be waiting.
  if (!job.open->has_staged()) return {};
  Status sent = job.open->send();
  if (sent) {
    job.has_items = true;
    job.heard_at = Clock::now();
    return {};
  }
  const Error& error = sent.error();
  if (error.cause == Cause::kUsageQuota) {
    // The server counts the 24 hours back from a job's submission, so a new job may have room.
    job.is_full = job.has_items || Clock::now() - job.opened_at >= kQuotaRetryAfter;
    auto position = queue_.begin();
    for (wire::StreamedItem& line : job.open->unstage()) {
      if (job.is_full) {
        position = queue_.insert(position, std::move(line)) + 1;
      } else {
        listener_.on_missing(line, MissingCode::kQuota, error.message);
      }
    }
    return {};
  }
  // A server that was restored from a backup expects an earlier page.
  job.has_refused = error.cause == Cause::kJobClosed || error.code == Code::kInvalidArgument;
  return job.has_refused ? Status() : sent;
}

void ItemStream::take_input() {
  for (wire::StreamedItem& line : input_.take()) {
    if (line.item) {
      queue_.push_back(std::move(line));
    } else {
      listener_.on_missing(line, MissingCode::kInvalid, line.item.error().message);
    }
  }
}

void ItemStream::stage_lines(Job& job) {
  for (; !queue_.empty(); queue_.pop_front()) {
    const auto room = job.open->stage(queue_.front());
    if (!room) {
      listener_.on_missing(queue_.front(), MissingCode::kInvalid, room.error().message);
    } else if (*room != OpenJob::Room::kStaged) {
      job.is_full = *room == OpenJob::Room::kJobFull;
      return;
    }
  }
}

// The server closes a job by itself later, so an outage is not waited out.
void ItemStream::close_jobs() {
  const Clock::time_point deadline = Clock::now() + kMaxEndWait;
  const auto has_ended = [](const Job& job) { return job.open->end().has_value(); };
  while (Clock::now() < deadline) {
    for (Job& job : jobs_) {
      if (job.is_closed) continue;
      const Status closed = job.open->close();
      job.is_closed = closed || !is_outage(closed.error());
    }
    if (std::ranges::all_of(jobs_, has_ended)) return;
    input_.wait(kInterruptCheck);
  }
}

}  // namespace muster::client
