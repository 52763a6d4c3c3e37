#include "web/items/item_search.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <optional>
#include <utility>
#include <vector>

#include "web/items/packed_results.h"
#include "web/items/text_finder.h"

namespace muster::web {
namespace {

// One thread's pass over the prompts or over the results. Whichever pass stops first lowers the
// shared end, so that the other reads no further.
class SearchPass {
 public:
  SearchPass(io::Archive& archive, const pb::JobRow& run, const ItemSearch& search,
             std::atomic<size_t>& end)
      : search_(search), end_(end), results_(archive, run, search.task) {}

  Result<std::set<size_t>> over_prompts(TaskText& text) {
    TextFinder finder(search_.phrase);
    const size_t read_before = text.bytes_read();
    return run([&](size_t number) -> Result<size_t> {
      MUSTER_TRY(const TaskText::Matches matches, text.search_from(number, finder));
      for (const size_t match : matches.numbers) {
        if (match < search_.end && search_.is_candidate(match)) MUSTER_TRY_STATUS(keep(match));
      }
      prompt_bytes_ = text.bytes_read() - read_before;
      return matches.end;
    });
  }

  Result<std::set<size_t>> over_results() {
    std::optional<TextFinder> finder;
    if (!search_.phrase.empty()) finder.emplace(search_.phrase);
    return run([&](size_t number) -> Result<size_t> {
      MUSTER_TRY(const io::PackedItems* chunk, results_.seek(number));
      if (chunk == nullptr) return search_.end;
      if (chunk->first > number) return chunk->first;
      if (finder) {
        MUSTER_TRY(const std::string* text, results_.text_of(number));
        if (!finder->find_in(*text)) return number + 1;
      }
      MUSTER_TRY_STATUS(keep(number));
      return number + 1;
    });
  }

 private:
  // `step` searches at least the given candidate, and returns the next item to search.
  Result<std::set<size_t>> run(const std::function<Result<size_t>(size_t number)>& step) {
    for (size_t number = search_.from; number < end_;) {
      if (!search_.is_candidate(number)) {
        ++number;
        continue;
      }
      const Result<size_t> next = step(number);
      if (!next) {
        stop_at(0);
        return fail(next.error());
      }
      number = *next;
      if (found_.size() > search_.most ||
          prompt_bytes_ + results_.bytes_read() >= search_.max_bytes) {
        stop_at(number);
      }
    }
    return std::move(found_);
  }

  // Keeps an item unless it lacks the causes that are asked for.
  Status keep(size_t number) {
    if (!search_.misses.empty()) {
      MUSTER_TRY(const io::PackedItems* chunk, results_.seek(number));
      if (chunk == nullptr || chunk->first > number) return {};
      MUSTER_TRY(const pb::ItemChunk* results, results_.without_texts());
      const auto index = static_cast<int>(number - chunk->first);
      if (index >= results->results_size()) return {};
      const pb::ItemResult& item = results->results(index);
      if (!item.has_grade() || !search_.misses.contains(item.grade().miss())) return {};
    }
    found_.insert(number);
    return {};
  }

  void stop_at(size_t number) {
    size_t end = end_;
    while (number < end && !end_.compare_exchange_weak(end, number)) {
    }
  }

  const ItemSearch& search_;
  std::atomic<size_t>& end_;
  PackedResults results_;
  size_t prompt_bytes_ = 0;
  std::set<size_t> found_;
};

}  // namespace

Result<FoundItems> search_items(io::Archive& archive, const pb::JobRow& run, TaskText& text,
                                const ItemSearch& search) {
  std::atomic<size_t> end = search.end;
  std::future<Result<std::set<size_t>>> in_prompts;
  if (!search.phrase.empty()) {
    in_prompts = std::async(std::launch::async, [&] {
      return SearchPass(archive, run, search, end).over_prompts(text);
    });
  }
  MUSTER_TRY(auto numbers, SearchPass(archive, run, search, end).over_results());
  if (in_prompts.valid()) {
    MUSTER_TRY(auto others, in_prompts.get());
    numbers.merge(others);
  }
  numbers.erase(numbers.lower_bound(end), numbers.end());
  return FoundItems{std::move(numbers), end};
}

}  // namespace muster::web
