#include "client/images/file_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <mutex>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "eval/pictures/image_preparer.h"
#include "eval/pictures/prepared_file.h"
#include "host/subsets/take_subset.h"

namespace muster::client {
namespace {

// An ImagePreparer::ForEach.
Status for_each_on_threads(size_t count, size_t max_threads,
                           const eval::ImagePreparer::Work& work) {
  constexpr size_t kMaxThreads = 16;
  std::vector<Status> outcomes(count);
  std::atomic<size_t> next = 0;
  const auto take_turns = [&] {
    for (size_t index = next++; index < count; index = next++) {
      outcomes[index] = work(index);
      if (!outcomes[index]) next = count;
    }
  };
  const size_t threads = std::min(
      {count, max_threads, kMaxThreads, static_cast<size_t>(std::thread::hardware_concurrency())});
  std::vector<std::future<void>> others;
  while (others.size() + 1 < threads) others.push_back(std::async(std::launch::async, take_turns));
  take_turns();
  for (std::future<void>& other : others) other.get();
  const auto failed = std::ranges::find(outcomes, false, &Status::has_value);
  return failed == outcomes.end() ? Status() : *failed;
}

std::string images_in_words(const eval::ImagePreparer& preparer, const eval::files::ImageUse& use) {
  const size_t count = preparer.count(), reduced = preparer.reduced_count();
  if (count == 0) return "";
  std::string words = count == 1 ? "1 image" : fmt::format("{} images", count);
  words += use.leaves_machine()  ? ", sent without metadata to " + use.receivers
           : use.reach_own_nodes ? ", sent only to your own nodes"
                                 : ", sent to no pool or server";
  if (reduced > 0) words += fmt::format("; {} compressed with loss to fit into 8 MiB", reduced);
  return words;
}

std::string place_of_row(const ImagesOfFile& file, int64_t row) {
  return file.path.string() + ": " + file.documents.places[static_cast<size_t>(row)];
}

Status check_texts(const ImagesOfFile& file, eval::TaskData& task) {
  for (const eval::Item& item : task.items.edit()) {
    Status checked = eval::check_has_no_photo(item.requests.front().context);
    for (const eval::Request& request : item.requests) {
      if (checked) checked = eval::check_has_no_photo(request.continuation);
    }
    if (checked) checked = eval::check_has_no_photo(item.target);
    if (checked && file.sends_columns && !item.columns.empty())
      checked = eval::check_has_no_photo(
          item.columns.dump(-1, ' ', false, Json::error_handler_t::replace));
    if (!checked) return fail(checked.error().in(place_of_row(file, item.doc_id)));
  }
  return {};
}

}  // namespace

Result<std::string> prepare_file_images(const ImagesOfFile& file, std::optional<int64_t> subset,
                                        eval::TaskData& task) {
  if (file.use.leaves_machine()) MUSTER_TRY_STATUS(check_texts(file, task));
  if (!task.has_images()) return "";
  std::set<int64_t> asked;
  for (const eval::Item& item :
       subset ? host::file_subset_of(task, static_cast<size_t>(*subset)) : task.items)
    asked.insert(item.doc_id);
  std::vector<eval::ImagePreparer::Prompt> prompts;
  std::vector<int64_t> rows;
  for (eval::Item& item : task.items.edit()) {
    eval::Request& request = item.requests.front();
    if (asked.contains(item.doc_id)) {
      prompts.push_back({&request.images, request.context.size()});
      rows.push_back(item.doc_id);
    } else {
      for (eval::Image& image : request.images) image.reader = nullptr;
    }
  }
  const auto locate = [&](size_t prompt, const eval::Image* image) {
    if (image == nullptr) return place_of_row(file, rows[prompt]);
    const bool is_own = file.documents.image_places.contains(image->digest);
    return (is_own ? file.documents : file.examples).image_places.at(image->digest);
  };
  std::mutex mutex;
  const auto keep = [&mutex,
                     in_file = eval::ImagePreparer::in_temporary_file()](std::string bytes) {
    const std::lock_guard lock(mutex);
    return in_file(std::move(bytes));
  };
  eval::ImagePreparer preparer(keep, for_each_on_threads);
  if (Status prepared = preparer.prepare(prompts, locate); !prepared) {
    if (prepared.error().code == Code::kDataLoss)
      prepared.error().message += eval::files::kWithoutImages;
    return fail(prepared.error());
  }
  return images_in_words(preparer, file.use);
}

}  // namespace muster::client
