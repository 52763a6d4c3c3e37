#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/database/jobs/archive.h"
#include "web/items/questions.h"
#include "web/items/task_outline.h"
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
  // Has no questions.
  explicit TaskText(TextStatus status = TextStatus::kNotBuilt) : status_(status) {}
  // `kept` is null until an item of the task is stored. `archive` outlives the object.
  TaskText(io::Archive& archive, const pb::JobRow& run, TaskOutline outline,
           const pb::TaskMarks* kept);

  // It becomes kDropped when at() finds that a page is gone or cannot be unpacked.
  [[nodiscard]] TextStatus status() const { return status_; }
  // Null unless the status is kShown. Errors are those of Archive.
  Result<std::shared_ptr<const Question>> at(size_t number);
  // The index of the page that holds an item; 0 if there are no pages.
  [[nodiscard]] size_t page_of(size_t number) const;
  // The further pages that a large item takes.
  [[nodiscard]] size_t extra_parts_at(size_t number) const;
  // The subject of an item, if that is known without reading a page. Otherwise empty.
  [[nodiscard]] std::string subject_at(size_t number) const;

 private:
  Status load(size_t page);

  TextStatus status_ = TextStatus::kShown;
  const wire::RebuiltTask* rebuilt_ = nullptr;
  io::Archive* archive_ = nullptr;
  std::string owner_;
  std::string think_end_;  // The run's think_end_token as text, or empty.
  TaskOutline outline_;
  std::vector<size_t> page_ends_;  // The number of the item that follows each page.
  std::optional<size_t> loaded_;   // The index of `page_`.
  pb::Page page_;
};

}  // namespace muster::web
