#include "web/items/task_text.h"

#include <algorithm>
#include <utility>

#include "eval/thinking.h"
#include "wire/pages/compression.h"
#include "wire/pages/page_item.h"
#include "wire/pages/pages.h"
#include "wire/route.h"

namespace muster::web {
namespace {

constexpr size_t kMinCountedPageBytes = size_t{16} << 10U;

// Before a task has stored items, only the digest of the whole run is known.
bool can_rebuild_whole_run(const pb::JobRow& run) {
  std::vector<Digest> digests;
  for (const std::string& task : run.request().tasks()) {
    const wire::RebuiltTask* rebuilt = wire::rebuild_task(task).value_or(nullptr);
    const int64_t items = items_asked(run.request(), task);
    if (rebuilt == nullptr || items < 0 || items > std::ssize(rebuilt->digests)) return false;
    digests.insert(digests.end(), rebuilt->digests.begin(), rebuilt->digests.begin() + items);
  }
  return eval::frozen_digest(digests).view() == run.frozen_digest();
}

const wire::RebuiltTask* rebuilt_as_asked(const pb::JobRow& run, const std::string& task,
                                          const pb::TaskMarks* kept) {
  if (built_in_task(run.request(), task) == nullptr) return nullptr;
  if (kept != nullptr)
    return wire::rebuild_task(task, kept->marks().size(), kept->task_digest()).value_or(nullptr);
  return can_rebuild_whole_run(run) ? wire::rebuild_task(task).value_or(nullptr) : nullptr;
}

}  // namespace

std::string_view to_string(TextStatus status) {
  switch (status) {
    case TextStatus::kShown:
      return "shown";
    case TextStatus::kPrivate:
      return "private";
    case TextStatus::kDropped:
      return "dropped";
    case TextStatus::kNotBuilt:
      return "not_built";
    case TextStatus::kOtherRelease:
      break;
  }
  return "other_release";
}

TaskText::TaskText(io::Archive& archive, const pb::JobRow& run, TaskOutline outline,
                   const pb::TaskMarks* kept)
    : rebuilt_(rebuilt_as_asked(run, outline.task, kept)),
      archive_(&archive),
      owner_(wire::page_owner(run)),
      think_end_(eval::think_end_text_of(run.request().think_end_token())),
      outline_(std::move(outline)) {
  if (wire::route_of(run.request()).takes_appends()) {
    if (think_end_.empty()) think_end_ = "</think>";  // Only to fold it; nothing is scored here.
    appended_.emplace(run, [read = stored_pages(archive, owner_),
                            bytes = bytes_read_](const std::string& digest) {
      auto packed = read(digest);
      *bytes += std::max(kMinCountedPageBytes, packed ? packed->size() : 0);
      return packed;
    });
    return;
  }
  size_t end = 0;
  for (const pb::PageRef& page : outline_.pages)
    page_ends_.push_back(end += size_t{page.items()} * outline_.stored_samples);
  if (!page_ends_.empty() || rebuilt_ != nullptr) return;
  const bool is_built = kept != nullptr || !run.frozen_digest().empty();
  status_ = !wire::manifest_of(run).empty() ? TextStatus::kDropped
            : is_built                      ? TextStatus::kOtherRelease
                                            : TextStatus::kNotBuilt;
}

std::string TaskText::subject_at(size_t number) const {
  const bool is_known = rebuilt_ != nullptr && number < rebuilt_->data.items.size();
  return is_known ? subject_of(rebuilt_->data.items[number].doc) : "";
}

size_t TaskText::page_of(size_t number) const {
  if (appended_) return number / wire::kMostPageItems;
  const auto end = std::upper_bound(page_ends_.begin(), page_ends_.end(), number);
  return static_cast<size_t>(end - page_ends_.begin());
}

Status TaskText::load(size_t page) {
  loaded_.reset();
  auto read = wire::read_listed_page(outline_.pages[page], stored_pages(*archive_, owner_));
  if (!read && read.error().code != Code::kDataLoss) return fail(read.error());
  if (read) {
    page_ = *std::move(read);
    loaded_ = page;
    *bytes_read_ += std::max(kMinCountedPageBytes, page_.ByteSizeLong());
  } else {
    status_ = TextStatus::kDropped;
  }
  return {};
}

// A page holds its texts verbatim, so most pages need no parsing. Its digest is not checked,
// because that takes as long as unpacking, and at() checks whatever is shown.
Status TaskText::load_if_it_has(size_t page, TextFinder& finder) {
  const pb::PageRef& ref = outline_.pages[page];
  if (!ref.more_parts().empty()) return load(page);
  loaded_.reset();
  MUSTER_TRY(const auto packed, archive_->page(owner_, ref.digest()));
  const auto bytes = wire::decompress(packed.value_or(""), wire::kMostPageBytes);
  if (!bytes) return load(page);  // It finds the cause.
  *bytes_read_ += std::max(kMinCountedPageBytes, bytes->size());
  return finder.find_in(*bytes) ? load(page) : Status();
}

Result<TaskText::Matches> TaskText::search_from(size_t number, TextFinder& finder) {
  Matches matches{.numbers = {}, .end = SIZE_MAX};
  if (status_ != TextStatus::kShown) return matches;
  if (appended_) {
    matches.end = number + 1;
    MUSTER_TRY(const auto item, read_appended(number));
    if (item && has_phrase(*item, outline_.shots, finder)) matches.numbers.push_back(number);
    return matches;
  }
  if (page_ends_.empty() && rebuilt_ != nullptr && number < rebuilt_->data.items.size()) {
    matches.end = number + 1;
    if (has_phrase(wire::to_page_item(rebuilt_->data.items[number]), outline_.shots, finder))
      matches.numbers.push_back(number);
    return matches;
  }
  const size_t page = page_of(number);
  if (page == page_ends_.size()) return matches;
  matches.end = page_ends_[page];
  MUSTER_TRY_STATUS(load_if_it_has(page, finder));
  if (loaded_ != page) return matches;
  size_t first = first_of(page);
  for (const pb::PageItem& item : page_.items()) {
    const size_t end = first + outline_.stored_samples;
    if (end > number && has_phrase(item, outline_.shots, finder)) {
      for (size_t sample = std::max(first, number); sample < end; ++sample)
        matches.numbers.push_back(sample);
    }
    first = end;
  }
  return matches;
}

Result<std::optional<pb::PageItem>> TaskText::read_appended(size_t number) {
  if (number >= appended_->size()) return std::nullopt;
  auto item = appended_->at(number);
  if (!item && item.error().code != Code::kDataLoss) return fail(item.error());
  if (!item) {
    status_ = TextStatus::kDropped;
    return std::nullopt;
  }
  *bytes_read_ += item->ByteSizeLong();
  return *std::move(item);
}

Result<std::optional<Question>> TaskText::read_question(size_t number) {
  if (appended_) {
    MUSTER_TRY(const auto item, read_appended(number));
    if (!item) return std::nullopt;
    return question_of(*item, outline_.shots);
  }
  const size_t page = page_of(number);
  if (page == page_ends_.size()) return std::nullopt;
  if (loaded_ != page) MUSTER_TRY_STATUS(load(page));
  if (loaded_ != page) return std::nullopt;
  const size_t index = (number - first_of(page)) / outline_.stored_samples;
  return question_of(page_.items(static_cast<int>(index)), outline_.shots);
}

Result<results::QuestionFrame> TaskText::frame() {
  if (frame_) return *frame_;
  std::vector<eval::Item> first;
  const size_t listed_before = listed_bytes_;
  for (size_t i = 0; i < results::QuestionFrame::kSampledDocuments && !has_read_enough(); ++i) {
    MUSTER_TRY(const auto question, at(i * static_cast<size_t>(outline_.samples)));
    if (question == nullptr) break;
    first.push_back(question->item);
  }
  listed_bytes_ = listed_before;
  return frame_.emplace(results::question_frame(first));
}

Result<std::shared_ptr<const Question>> TaskText::at(size_t number) {
  std::shared_ptr<const Question> none;
  if (status_ != TextStatus::kShown) return none;
  if (page_ends_.empty() && rebuilt_ != nullptr && number < rebuilt_->data.items.size()) {
    Question question =
        question_of(wire::to_page_item(rebuilt_->data.items[number]), outline_.shots);
    question.doc.clear();  // The API gives only stored documents.
    question.digest = rebuilt_->digests[number];
    return std::make_shared<const Question>(std::move(question));
  }
  const size_t read_before = bytes_read();
  MUSTER_TRY(auto question, read_question(number));
  listed_bytes_ += bytes_read() - read_before;
  if (!question) return none;
  if (question->kind == eval::Kind::kGenerate) {
    eval::prepare_to_split(question->prompt, think_end_,
                           question->item.requests.front().generation);
  }
  return std::make_shared<const Question>(*std::move(question));
}

}  // namespace muster::web
