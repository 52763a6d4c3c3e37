#include "client/open_job.h"

#include <chrono>
#include <utility>

#include "base/cause.h"
#include "wire/failure.h"
#include "wire/job_limits.h"
#include "wire/job_state.h"
#include "wire/pages/page_item.h"
#include "wire/pages/page_transfer.h"
#include "wire/results/item_marks.h"

namespace muster::client {
namespace {

bool has_result(uint32_t marks) { return wire::is_settled(marks) || wire::is_failed(marks); }

size_t parts_for(size_t bytes) { return (bytes + wire::kMostPageBytes - 1) / wire::kMostPageBytes; }

}  // namespace

bool is_outage(const Error& error) {
  return (error.code == Code::kUnavailable || error.code == Code::kTryLater) &&
         error.cause != Cause::kUsageQuota;
}

OpenJob::OpenJob(PoolClient& pool, pb::JobRow row, Listener listener)
    : pool_(pool),
      following_pool_(pool.clone()),
      row_(std::move(row)),
      listener_(std::move(listener)),
      follower_([this] { follow(); }) {}

OpenJob::~OpenJob() { stop_following(); }

Result<OpenJob::Room> OpenJob::stage(const wire::StreamedItem& line) {
  constexpr size_t kFramingBytes = 8;
  pb::PageItem item = *line.item;
  if (const auto parent = line.parent ? numbers_.find(*line.parent) : numbers_.end();
      parent != numbers_.end())
    item.set_parent(parent->second);
  item = items_.shortened(std::move(item));
  const size_t bytes = page_bytes_ + item.ByteSizeLong() + kFramingBytes;
  const size_t parts = parts_for(bytes);
  if (has_staged() && (parts > 1 || std::cmp_equal(page_.items_size(), wire::kMostPageItems)))
    return Room::kPageFull;
  std::set<eval::Image> images = staged_images_;
  for (const eval::Image& image : line.images) {
    if (!sent_images_.contains(image)) images.insert(image);
  }
  size_t image_parts = 0;
  for (const eval::Image& image : images) image_parts += parts_for(image.size);
  if (!items_.has_room_for(item) || sent_parts_ + parts + image_parts > wire::kMaxAppendedPages) {
    if (items_.size() == 0) return fail(Code::kDataLoss, "the item is too large for an open job");
    return has_staged() ? Room::kPageFull : Room::kJobFull;
  }
  const auto number = static_cast<uint32_t>(items_.size());
  MUSTER_TRY_STATUS(items_.add(item));
  numbers_[line.index] = number;
  *page_.add_items() = std::move(item);
  page_bytes_ = bytes;
  staged_images_ = std::move(images);
  const std::lock_guard lock(mutex_);
  unanswered_[number] = {line.index,  line.task,      line.doc_id,
                         line.parent, pb::PageItem(), line.images};
  return Room::kStaged;
}

Status OpenJob::send() {
  wire::PageWriter writer;
  MUSTER_TRY(const pb::PageRef ref, writer.add(page_.SerializeAsString(), page_.items_size()));
  pb::Append append = empty_append();
  append.set_first(static_cast<uint32_t>(items_.size()) - ref.items());
  *append.mutable_page() = wire::to_appended_page(ref);
  for (const eval::Image& image : staged_images_) {
    MUSTER_TRY(*append.mutable_page()->add_images(), writer.add(image));
  }
  MUSTER_TRY(const wire::PackedJob packed, writer.finish());
  MUSTER_TRY_STATUS(wire::put_pages(packed.pages, std::bind_front(&PoolClient::put_page, &pool_)));
  MUSTER_TRY_STATUS(pool_.append(append));
  sent_parts_ += packed.pages.size();
  for (eval::Image image : std::exchange(staged_images_, {})) {
    image.reader = nullptr;  // It holds the file in memory.
    sent_images_.insert(std::move(image));
  }
  page_.Clear();
  page_bytes_ = 0;
  return {};
}

std::vector<wire::StreamedItem> OpenJob::unstage() {
  const size_t first = items_.size() - static_cast<size_t>(page_.items_size());
  std::vector<wire::StreamedItem> lines = take_from(first);
  for (const wire::StreamedItem& line : lines) numbers_.erase(line.index);
  items_.truncate(first);
  staged_images_.clear();
  page_.Clear();
  page_bytes_ = 0;
  return lines;
}

Status OpenJob::keep_alive() {
  MUSTER_TRY_STATUS(pool_.append(empty_append()));
  return {};
}

Status OpenJob::close() {
  pb::Append append = empty_append();
  append.set_close(true);
  const auto reply = pool_.append(append);
  if (reply || reply.error().cause == Cause::kJobClosed) return {};
  return fail(reply.error());
}

size_t OpenJob::unanswered() const {
  const std::lock_guard lock(mutex_);
  return unanswered_.size();
}

std::optional<Result<pb::JobRow>> OpenJob::end() const {
  const std::lock_guard lock(mutex_);
  return end_;
}

std::vector<wire::StreamedItem> OpenJob::take_unanswered() {
  stop_following();
  return take_from(0);
}

pb::Append OpenJob::empty_append() const {
  pb::Append append;
  append.set_job(row_.job());
  append.set_run(row_.run());
  return append;
}

std::vector<wire::StreamedItem> OpenJob::take_from(size_t first) {
  const std::lock_guard lock(mutex_);
  std::vector<wire::StreamedItem> lines;
  const auto begin = unanswered_.lower_bound(static_cast<uint32_t>(first));
  for (auto entry = begin; entry != unanswered_.end(); ++entry) {
    wire::StreamedItem& line = lines.emplace_back(std::move(entry->second));
    line.item = wire::to_page_item(items_.read(entry->first, eval::Detail::kAll));
    line.item->clear_parent();
  }
  unanswered_.erase(begin, unanswered_.end());
  return lines;
}

void OpenJob::stop_following() {
  is_stopping_ = true;
  following_pool_->interrupt();
  if (follower_.joinable()) follower_.join();
}

void OpenJob::follow() {
  constexpr std::chrono::milliseconds kRetryPause{200};
  Result<pb::JobRow> last = watch_until_over();
  while (!last && is_outage(last.error()) && !is_stopping_) {
    std::this_thread::sleep_for(kRetryPause);
    last = watch_until_over();
  }
  {
    const std::lock_guard lock(mutex_);
    end_ = std::move(last);
  }
  listener_.on_change();
}

// A watch announces only what is committed after its first update, so the marks give the rest.
Result<pb::JobRow> OpenJob::watch_until_over() {
  Result<pb::JobRow> last = fail(Code::kUnavailable, "lost the connection to the server");
  bool is_first = true;
  const auto take = [&](const pb::JobUpdate& update) -> Status {
    if (update.has_failure()) return fail(wire::to_error(update.failure()));
    const bool is_over = wire::is_over(update.row().state());
    if (std::exchange(is_first, false) || is_over) MUSTER_TRY_STATUS(read_stored_results());
    for (const uint32_t number : update.committed_items()) MUSTER_TRY_STATUS(read_result(number));
    MUSTER_TRY_STATUS(listener_.on_row(update.row()));
    if (is_over) last = update.row();
    return {};
  };
  MUSTER_TRY_STATUS(following_pool_->watch(row_.job(), [&](const pb::JobUpdate& update) {
    const Status taken = take(update);
    if (!taken) last = fail(taken.error());
    return taken && !last;
  }));
  return last;
}

Status OpenJob::read_stored_results() {
  if (unanswered() == 0) return {};
  MUSTER_TRY(const pb::ItemsReply stored, following_pool_->items(row_.job(), row_.run()));
  if (stored.tasks().empty()) return {};
  const std::string& marks = stored.tasks(0).marks();
  for (uint32_t number = 0; number < marks.size(); ++number) {
    if (has_result(wire::marks_of(marks[number]))) MUSTER_TRY_STATUS(read_result(number));
  }
  return {};
}

Status OpenJob::read_result(uint32_t number) {
  std::unique_lock lock(mutex_);
  if (!unanswered_.contains(number)) return {};
  lock.unlock();
  if (is_stopping_) return fail(Code::kInterrupted, "");
  MUSTER_TRY(const pb::ItemChunk chunk,
             following_pool_->answers(row_.job(), row_.run(), row_.request().tasks(0), number));
  const pb::ItemResult& result = chunk.results(static_cast<int>(number - chunk.first()));
  lock.lock();
  if (!has_result(result.marks()) || !unanswered_.contains(number)) return {};
  const eval::Item item = items_.read(number, eval::Detail::kRequests);
  if (wire::is_settled(result.marks()) &&
      !std::cmp_equal(result.responses_size(), item.requests.size()))
    return fail(Code::kDataLoss, "a stored answer does not match its requests");
  const auto line = unanswered_.extract(number);
  lock.unlock();
  listener_.on_result(line.mapped(), item, result);
  listener_.on_change();
  return {};
}

}  // namespace muster::client
