#include "wire/pages/pages.h"

#include <algorithm>
#include <set>

#include "base/name_key.h"
#include "base/printable.h"
#include "eval/repeats.h"
#include "eval/tasks/evaluate.h"
#include "eval/tasks/subset.h"
#include "wire/job_limits.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/item_spool.h"
#include "wire/pages/manifest.h"
#include "wire/pages/page_item.h"
#include "wire/pages/stored_images.h"
#include "wire/route.h"

namespace muster::wire {
namespace {

constexpr size_t kPageItemFramingBytes = 4;

// The prefix is the one that eval::check_item() uses.
Status admit_page_item(const pb::PageItem& item, uint32_t samples, JobSize& size) {
  const Status fits = check_page_item(item).and_then([&] { return size.add(item, samples); });
  return fits ? fits : fail(fits.error().in("document " + std::to_string(item.doc_id())));
}

Error as_malformed(const Error& error) {
  return {error.code == Code::kDisk ? Code::kDisk : Code::kDataLoss, error.message};
}

class JobPacker {
 public:
  // With `writes_samples`, each sample is stored as an item of its own.
  Status add(const eval::TaskData& task, bool writes_samples) {
    pb::ManifestTask& entry = *manifest_.add_tasks();
    describe(task, entry);
    listed_images_.clear();
    if (!writes_samples && task.items.samples() > 1) entry.set_samples(task.items.samples());
    const eval::ItemList stored = writes_samples ? task.items : task.items.unrepeated();
    for (const eval::Item& item : stored) {
      if (const Status added = add(task.scoring, item, entry); !added) {
        return fail(added.error().in(task.task));
      }
    }
    return end_page(entry);
  }

  [[nodiscard]] const JobSize& size() const { return size_; }
  [[nodiscard]] bool needs_sections() const {
    return !size_.fits_release_3() || !fits_one_page(manifest_);
  }
  Result<PackedJob> finish() { return write_manifest(manifest_, needs_sections(), pages_); }
  void make_open(const std::string& id) { manifest_.mutable_tasks(0)->set_open_id(id); }

 private:
  static void describe(const eval::TaskData& task, pb::ManifestTask& entry) {
    const auto text = [](const Json& json) {
      return json.dump(-1, ' ', false, Json::error_handler_t::replace);
    };
    entry.set_task(task.task);
    entry.set_version(task.version);
    entry.set_num_fewshot(task.num_fewshot);
    entry.set_documents(task.documents);
    entry.set_note(task.note);
    entry.set_alias(task.alias);
    entry.set_gated(task.gated);
    entry.set_scoring(text(eval::to_json(task.scoring)));
    entry.set_config(text(task.config));
    if (task.subset) entry.set_subset(text(eval::to_json(*task.subset)));
  }

  Status add(const eval::Scoring& scoring, const eval::Item& item, pb::ManifestTask& entry) {
    pb::PageItem packed = to_page_item(item);
    MUSTER_TRY_STATUS(admit_page_item(packed, samples_of(entry), size_));
    MUSTER_TRY_STATUS(eval::check_item(scoring, item));
    for (const eval::Image& image : item.requests.front().images) {
      if (!listed_images_.insert(image).second) continue;
      MUSTER_TRY_STATUS(check_total_image_bytes(image_bytes_ += image.size));
      MUSTER_TRY(*entry.add_images(), pages_.add(image));
    }
    const size_t bytes = packed.ByteSizeLong() + kPageItemFramingBytes;
    const bool is_full = static_cast<size_t>(page_.items_size()) == kMostPageItems;
    if (is_full || page_bytes_ + bytes > kMostPageBytes) MUSTER_TRY_STATUS(end_page(entry));
    *page_.add_items() = std::move(packed);
    page_bytes_ += bytes;
    return {};
  }

  Status end_page(pb::ManifestTask& entry) {
    if (page_.items().empty()) return {};
    MUSTER_TRY(*entry.add_pages(), pages_.add(page_.SerializeAsString(), page_.items_size()));
    page_.Clear();
    page_bytes_ = 0;
    return {};
  }

  pb::Manifest manifest_;
  pb::Page page_;
  size_t page_bytes_ = 0;
  JobSize size_;
  PageWriter pages_;
  std::set<eval::Image> listed_images_;  // Of the current task.
  size_t image_bytes_ = 0;
};

Result<eval::TaskData> task_without_items(const pb::ManifestTask& entry) {
  auto scoring = parse_json(entry.scoring(), kMostPageBytes).and_then(eval::scoring_from_json);
  if (!scoring) return fail(as_malformed(scoring.error()).in(entry.task() + ", scoring"));
  auto config = parse_json(entry.config(), kMostPageBytes);
  if (!config) return fail(config.error().in(entry.task() + ", config"));
  eval::TaskData task{.task = entry.task(),
                      .version = entry.version(),
                      .num_fewshot = entry.num_fewshot(),
                      .documents = entry.documents(),
                      .note = entry.note(),
                      .scoring = *std::move(scoring),
                      .alias = entry.alias(),
                      .gated = entry.gated()};
  task.config = *std::move(config);
  if (entry.subset().empty()) return task;
  auto subset = parse_json(entry.subset(), kMaxManifestBytes).and_then(eval::subset_from_json);
  if (!subset) return fail(as_malformed(subset.error()).in(entry.task() + ", subset"));
  for (const eval::Subset::OmittedTask& omitted : subset->omitted)
    MUSTER_TRY_STATUS(check_task_name(omitted.task).map_error(as_malformed));
  if (subset->omitted.size() > kMaxJobTasks)
    return fail(Code::kDataLoss, entry.task() + ": its subset omits too many tasks");
  task.subset = *std::move(subset);
  return task;
}

class JobUnpacker {
 public:
  explicit JobUnpacker(const PageReader& read) : read_(read) {}

  // Adds the task with its items from `from` up to `to`, which count samples.
  Status add(const pb::ManifestTask& entry, size_t from, size_t to) {
    MUSTER_TRY(tasks_.emplace_back(), task_without_items(entry));
    const uint32_t samples = samples_of(entry);
    to = std::min(to, item_count(entry));
    if (from >= to) from = to = 0;
    ranges_.push_back({samples, from % samples, to - from});
    return add_stored(entry, from / samples, (to + samples - 1) / samples);
  }

  Result<std::vector<eval::TaskData>> finish() {
    MUSTER_TRY_STATUS(spool_.finish(tasks_));
    for (size_t i = 0; i < tasks_.size(); ++i) {
      const Range& range = ranges_[i];
      eval::TaskData& task = tasks_[i];
      const Status repeats = range.samples > 1 ? eval::check_can_repeat(task.items) : Status();
      if (!repeats) return fail(as_malformed(repeats.error()).in(task.task));
      task.items =
          task.items.repeated(range.samples).slice(range.skipped, range.skipped + range.size);
    }
    return std::move(tasks_);
  }

 private:
  struct Range {
    uint32_t samples;
    size_t skipped, size;
  };

  Status add_stored(const pb::ManifestTask& entry, size_t from, size_t to) {
    size_t next = 0;
    for (const pb::PageRef& ref : entry.pages()) {
      const size_t first = next;
      next += ref.items();
      const size_t begin = std::max(from, first), end = std::min(to, next);
      if (begin >= end) continue;
      MUSTER_TRY(pb::Page page, read_listed_page(ref, read_));
      for (size_t index = begin; index < end; ++index) {
        const Status added =
            add_item(std::move(*page.mutable_items(static_cast<int>(index - first))));
        if (!added) return fail(as_malformed(added.error()).in(entry.task()));
      }
    }
    return {};
  }

  Status add_item(pb::PageItem packed) {
    if (packed.has_parent()) return fail(Code::kDataLoss, "only an open job's items have parents");
    MUSTER_TRY_STATUS(admit_page_item(packed, ranges_.back().samples, size_));
    MUSTER_TRY(const eval::Item item, spool_.add(tasks_.size() - 1, std::move(packed)));
    return eval::check_item(tasks_.back().scoring, item);
  }

  const PageReader& read_;
  std::vector<eval::TaskData> tasks_;
  std::vector<Range> ranges_;  // By task.
  JobSize size_;
  ItemSpool spool_;
};

}  // namespace

Result<PackedJob> pack_pages(const std::vector<eval::TaskData>& tasks) {
  JobPacker counted;
  for (const auto& task : tasks) MUSTER_TRY_STATUS(counted.add(task, /*writes_samples=*/false));
  const auto is_repeated = [](const eval::TaskData& task) { return task.items.samples() > 1; };
  if (!counted.size().fits_release_3() || std::ranges::none_of(tasks, is_repeated)) {
    return counted.finish();
  }
  // An upload's id depends on its manifest, so a job that release 3 can store keeps that form.
  JobPacker written;
  for (const auto& task : tasks) MUSTER_TRY_STATUS(written.add(task, /*writes_samples=*/true));
  return written.needs_sections() ? counted.finish() : written.finish();
}

Result<PackedJob> pack_open_job(const std::string& task, const std::string& id) {
  JobPacker packer;
  eval::TaskData empty;
  empty.task = task;
  MUSTER_TRY_STATUS(packer.add(empty, /*writes_samples=*/false));
  packer.make_open(id);
  return packer.finish();
}

Result<std::vector<eval::TaskData>> unpack_pages(const std::string& manifest,
                                                 const PageReader& read, const std::string& only) {
  MUSTER_TRY(const pb::Manifest listed, read_manifest(manifest, read));
  return unpack_pages(listed, read, only);
}

Result<std::vector<eval::TaskData>> unpack_pages(const pb::Manifest& listed, const PageReader& read,
                                                 const std::string& only) {
  JobUnpacker job(read);
  for (const pb::ManifestTask& entry : listed.tasks()) {
    MUSTER_TRY_STATUS(job.add(entry, 0, only.empty() || only == entry.task() ? SIZE_MAX : 0));
  }
  return job.finish();
}

Result<eval::TaskData> unpack_items(const std::string& manifest, const PageReader& read,
                                    const std::string& task, size_t from, size_t to) {
  MUSTER_TRY(const pb::Manifest listed, read_manifest(manifest, read, task));
  for (const pb::ManifestTask& entry : listed.tasks()) {
    if (entry.task() != task) continue;
    JobUnpacker job(read);
    MUSTER_TRY_STATUS(job.add(entry, from, to));
    MUSTER_TRY(auto tasks, job.finish());
    return std::move(tasks.front());
  }
  return fail(Code::kNotFound, "the job has no task '" + printable(task, 100) + "'");
}

Result<eval::TaskData> unpack_items(const pb::JobRow& run, const PageReader& read,
                                    const std::string& task, size_t from, size_t to) {
  MUSTER_TRY(eval::TaskData data, unpack_items(manifest_of(run), read, task, from, to));
  if (!route_of(run.request()).takes_appends()) return data;
  AppendedReader appended(run, read);
  data.documents = static_cast<int64_t>(appended.size());
  JobSize size;
  ItemSpool spool;
  for (size_t index = from; index < std::min(to, appended.size()); ++index) {
    MUSTER_TRY(pb::PageItem item, appended.at(index));
    MUSTER_TRY_STATUS(size.add(item).map_error(as_malformed));
    MUSTER_TRY_STATUS(spool.add(0, std::move(item)));
  }
  std::vector<eval::TaskData> tasks;
  tasks.push_back(std::move(data));
  MUSTER_TRY_STATUS(spool.finish(tasks));
  return std::move(tasks.front());
}

Result<std::vector<std::string>> list_pages(const std::string& manifest, const PageReader& read) {
  MUSTER_TRY(const pb::Manifest listed, read_manifest(manifest, read));
  std::vector<std::string> digests;
  const auto add = [&](const auto& refs) {
    for (const auto& ref : refs) {
      for (std::string& part : parts_of(ref)) digests.push_back(std::move(part));
    }
  };
  for (const pb::ManifestTask& entry : listed.tasks()) {
    add(entry.pages());
    add(entry.images());
  }
  add(listed.sections());
  return digests;
}

Result<std::vector<std::string>> list_run_pages(const pb::JobRow& run, const PageReader& read) {
  std::vector<std::string> digests;
  const std::string& manifest = manifest_of(run);
  if (manifest.empty()) return digests;
  if (auto listed = list_pages(manifest, read)) {
    digests = *std::move(listed);
  } else if (listed.error().code != Code::kNotFound && listed.error().code != Code::kDataLoss) {
    return fail(listed.error());
  }
  digests.push_back(manifest);
  for (const pb::AppendedPage& page : run.appended()) {
    for (std::string& part : parts_of(page)) digests.push_back(std::move(part));
  }
  return digests;
}

std::vector<pb::RequestKind> kinds_in(const std::vector<eval::TaskData>& tasks) {
  std::set<pb::RequestKind> kinds;
  for (const eval::TaskData& task : tasks) {
    for (size_t i = 0; i < task.items.size(); i += task.items.samples()) {
      const eval::Item item = task.items.read(i, eval::Detail::kScoring);
      for (const eval::Request& request : item.requests) {
        kinds.insert(static_cast<pb::RequestKind>(request.kind));
      }
    }
  }
  return {kinds.begin(), kinds.end()};
}

std::string page_owner(const pb::JobRow& row) {
  return route_of(row).is_upload() ? key_of(row.researcher()) : "";
}

const std::string& manifest_of(const pb::JobRow& row) {
  return route_of(row).is_upload() ? row.request().manifest() : row.manifest();
}

}  // namespace muster::wire
