#include "web/items/task_text.h"

#include <algorithm>
#include <utility>

#include "eval/thinking.h"
#include "wire/pages/page_item.h"
#include "wire/pages/pages.h"

namespace muster::web {
namespace {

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
  const auto end = std::upper_bound(page_ends_.begin(), page_ends_.end(), number);
  return static_cast<size_t>(end - page_ends_.begin());
}

size_t TaskText::extra_parts_at(size_t number) const {
  const size_t page = page_of(number);
  return page < page_ends_.size() ? static_cast<size_t>(outline_.pages[page].more_parts_size()) : 0;
}

Status TaskText::load(size_t page) {
  loaded_.reset();
  auto read = wire::read_listed_page(outline_.pages[page], stored_pages(*archive_, owner_));
  if (!read && read.error().code != Code::kDataLoss) return fail(read.error());
  if (read) {
    page_ = *std::move(read);
    loaded_ = page;
  } else {
    status_ = TextStatus::kDropped;
  }
  return {};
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
  const size_t page = page_of(number);
  if (page == page_ends_.size()) return none;
  if (loaded_ != page) MUSTER_TRY_STATUS(load(page));
  if (loaded_ != page) return none;
  const size_t first = page == 0 ? 0 : page_ends_[page - 1];
  Question question = question_of(
      page_.items(static_cast<int>((number - first) / outline_.stored_samples)), outline_.shots);
  if (question.kind == eval::Kind::kGenerate)
    eval::prepare_to_split(question.prompt, think_end_, question.generation);
  return std::make_shared<const Question>(std::move(question));
}

}  // namespace muster::web
