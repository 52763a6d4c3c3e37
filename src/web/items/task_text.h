#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/database/jobs/archive.h"
#include "results/listed_question.h"
#include "web/items/questions.h"
#include "web/items/task_outline.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/run_items.h"

namespace muster::web {

// Whether the prompts, targets and generated text of a task can be shown, or why not.
enum class TextStatus : uint8_t {
  kShown,
  kPrivate,       // It is another user's upload, or has gated data.
  kDropped,       // Its pages are no longer stored.
  kNotBuilt,      // The run's requests have not been built.
  kOtherRelease,  // It has no pages, and this program builds other requests.
};
// As the API names it.
std::string_view to_string(TextStatus status);

// Gives the questions of one task of a run. It holds at most one page, so read them in order.
// Not thread-safe.
class TaskText {
 public:
  static constexpr size_t kMaxListedBytes = size_t{16} << 20U;

  // Has no questions.
  explicit TaskText(TextStatus status = TextStatus::kNotBuilt) : status_(status) {}
  // `kept` is null until an item of the task is stored. `archive` outlives the object.
  TaskText(io::Archive& archive, const pb::JobRow& run, TaskOutline outline,
           const pb::TaskMarks* kept);

  // It becomes kDropped when at() finds that a page is gone or cannot be unpacked.
  [[nodiscard]] TextStatus status() const { return status_; }
  // Null unless the status is kShown. Errors are those of Archive.
  Result<std::shared_ptr<const Question>> at(size_t number);
  // That of the task's questions. It reads the first few once. Errors are those of Archive.
  Result<results::QuestionFrame> frame();
  // The index of the page that holds an item; 0 if there are no pages. The items of an open run
  // count as full pages.
  [[nodiscard]] size_t page_of(size_t number) const;
  // The items in [number, end) whose question has a phrase.
  struct Matches {
    std::vector<size_t> numbers;
    size_t end = 0;
  };
  // Searches from an item on, usually to the end of its page. Errors are those of Archive.
  Result<Matches> search_from(size_t number, TextFinder& finder);
  // What reading has cost so far, in unpacked bytes. A small page counts as 16 KiB.
  [[nodiscard]] size_t bytes_read() const { return *bytes_read_; }
  // Whether at() has read so much that a list should end, so that no request takes long.
  [[nodiscard]] bool has_read_enough() const { return listed_bytes_ >= kMaxListedBytes; }
  // The subject of an item, if that is known without reading a page. Otherwise empty.
  [[nodiscard]] std::string subject_at(size_t number) const;

 private:
  Result<std::optional<Question>> read_question(size_t number);
  Result<std::optional<pb::PageItem>> read_appended(size_t number);
  Status load(size_t page);
  // Like load(), but leaves no page loaded if the phrase occurs nowhere in it.
  Status load_if_it_has(size_t page, TextFinder& finder);
  [[nodiscard]] size_t first_of(size_t page) const { return page == 0 ? 0 : page_ends_[page - 1]; }

  TextStatus status_ = TextStatus::kShown;
  const wire::RebuiltTask* rebuilt_ = nullptr;
  io::Archive* archive_ = nullptr;
  std::string owner_;
  std::string think_end_;  // The marker that ends the thinking, as text, or empty.
  TaskOutline outline_;
  std::vector<size_t> page_ends_;  // The number of the item that follows each page.
  std::optional<size_t> loaded_;   // The index of `page_`.
  pb::Page page_;
  std::optional<wire::AppendedReader> appended_;  // Of an open run, in place of the pages.
  std::shared_ptr<size_t> bytes_read_ = std::make_shared<size_t>(0);  // Shared with `appended_`.
  size_t listed_bytes_ = 0;
  std::optional<results::QuestionFrame> frame_;
};

}  // namespace muster::web
