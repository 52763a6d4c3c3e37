#include "wire/pages/pages.h"

#include <algorithm>
#include <set>

#include "base/digest.h"
#include "base/name_key.h"
#include "base/printable.h"
#include "eval/tasks/evaluate.h"
#include "wire/pages/compression.h"
#include "wire/pages/page_item.h"
#include "wire/route.h"

namespace muster::wire {
namespace {

// Higher levels take twice as long, and packing is on the path of every job.
constexpr int kPageCompressionLevel = 3;
constexpr size_t kPageItemFramingBytes = 4;
constexpr size_t kMaxTaskNoteBytes = 4096;

// The prefix is the one that eval::check_item() uses.
Status admit_page_item(const pb::PageItem& item, JobSize& size) {
  const Status fits = check_page_item(item).and_then([&] { return size.add(item); });
  return fits ? fits : fail(fits.error().in("document " + std::to_string(item.doc_id())));
}

Error as_malformed(const Error& error) { return {Code::kDataLoss, error.message}; }

Status check_manifest_task(const pb::ManifestTask& task) {
  MUSTER_TRY_STATUS(check_task_name(task.task()));
  const auto refuse = [&](const char* why) {
    return fail(Code::kUnsupported, task.task() + ": " + why);
  };
  for (const std::string* name : {&task.version(), &task.alias()}) {
    if (!name->empty() && !check_task_name(*name)) {
      return refuse("a version or alias has at most 64 bytes and no control characters");
    }
  }
  if (task.note().size() > kMaxTaskNoteBytes || !is_utf8(task.note())) {
    return refuse("a note has at most 4096 bytes of UTF-8");
  }
  if (task.num_fewshot() < 0 || task.documents() < 0) return refuse("a count is negative");
  if (task.pages().empty()) return refuse("the task has no items");
  for (const pb::PageRef& page : task.pages()) {
    if (page.items() < 1 || page.items() > kMostPageItems || !Digest::from_bytes(page.digest())) {
      return refuse("a page needs a digest and 1 to 256 items");
    }
  }
  return {};
}

Status check_manifest(const pb::Manifest& manifest) {
  const auto tasks = static_cast<size_t>(manifest.tasks_size());
  if (tasks < 1 || tasks > kMaxJobTasks) {
    return fail(Code::kUnsupported, "the job has " + std::to_string(tasks) +
                                        " tasks; it must have 1 to " +
                                        std::to_string(kMaxJobTasks));
  }
  std::set<std::string> names;
  for (const pb::ManifestTask& task : manifest.tasks()) {
    MUSTER_TRY_STATUS(check_manifest_task(task));
    if (!names.insert(task.task()).second) {
      return fail(Code::kUnsupported, "two tasks have the name " + task.task());
    }
  }
  return {};
}

class JobPacker {
 public:
  Status add(const eval::TaskData& task) {
    pb::ManifestTask& entry = *manifest_.add_tasks();
    describe(task, entry);
    for (const eval::Item& item : task.items) {
      if (const Status added = add(task.scoring, item, entry); !added) {
        return fail(added.error().in(task.task));
      }
    }
    end_page(entry);
    return {};
  }

  Result<PackedJob> finish() {
    MUSTER_TRY_STATUS(check_manifest(manifest_));
    if (const size_t bytes = manifest_.ByteSizeLong(); bytes > kMostPageBytes) {
      return fail(Code::kUnsupported, "the list of the job's tasks has " + std::to_string(bytes) +
                                          " bytes; the limit is " + std::to_string(kMostPageBytes) +
                                          ". Run fewer tasks at once");
    }
    job_.manifest = store(manifest_.SerializeAsString());
    return std::move(job_);
  }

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
  }

  Status add(const eval::Scoring& scoring, const eval::Item& item, pb::ManifestTask& entry) {
    pb::PageItem packed = to_page_item(item);
    MUSTER_TRY_STATUS(admit_page_item(packed, size_));
    MUSTER_TRY_STATUS(eval::check_item(scoring, item));
    const size_t bytes = packed.ByteSizeLong() + kPageItemFramingBytes;
    const bool is_full = static_cast<size_t>(page_.items_size()) == kMostPageItems;
    if (is_full || page_bytes_ + bytes > kMostPageBytes) end_page(entry);
    *page_.add_items() = std::move(packed);
    page_bytes_ += bytes;
    return {};
  }

  void end_page(pb::ManifestTask& entry) {
    if (page_.items().empty()) return;
    pb::PageRef& ref = *entry.add_pages();
    ref.set_items(static_cast<uint32_t>(page_.items_size()));
    ref.set_digest(store(page_.SerializeAsString()));
    page_.Clear();
    page_bytes_ = 0;
  }

  // Returns the digest.
  std::string store(const std::string& bytes) {
    std::string digest(sha256(bytes).view());
    job_.pages.push_back({digest, compress(bytes, kPageCompressionLevel)});
    return digest;
  }

  pb::Manifest manifest_;
  pb::Page page_;
  size_t page_bytes_ = 0;
  JobSize size_;
  PackedJob job_;
};

// Errors of the reader keep their code, so that a caller can retry.
template <typename Message>
Result<Message> read_page_as(const std::string& digest, const PageReader& read) {
  MUSTER_TRY(const std::string packed, read(digest));
  MUSTER_TRY(const std::string bytes, unpack_page(digest, packed));
  Message message;
  // Padding, such as unknown or repeated fields, would cost time that JobSize does not count.
  const bool is_parsed = message.ParseFromString(bytes);
  message.DiscardUnknownFields();
  if (is_parsed && bytes.size() <= 2 * message.ByteSizeLong()) return message;
  return fail(Code::kDataLoss, "page " + to_hex(digest) + " is malformed");
}

Result<pb::Manifest> read_manifest(const std::string& digest, const PageReader& read) {
  MUSTER_TRY(auto manifest, read_page_as<pb::Manifest>(digest, read));
  const Status valid = check_manifest(manifest);
  if (!valid) return fail(as_malformed(valid.error()).in("the job's manifest"));
  return manifest;
}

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
  return task;
}

Status append_page_item(const pb::PageItem& packed, JobSize& size, eval::TaskData& task) {
  MUSTER_TRY_STATUS(admit_page_item(packed, size));
  MUSTER_TRY(eval::Item item, from_page_item(packed));
  MUSTER_TRY_STATUS(eval::check_item(task.scoring, item));
  task.items.push_back(std::move(item));
  return {};
}

Result<pb::Page> read_listed_page(const pb::PageRef& ref, const PageReader& read) {
  MUSTER_TRY(auto page, read_page_as<pb::Page>(ref.digest(), read));
  if (static_cast<uint32_t>(page.items_size()) == ref.items()) return page;
  return fail(Code::kDataLoss,
              "page " + to_hex(ref.digest()) + " does not hold what the manifest lists");
}

Result<eval::TaskData> read_task_range(const pb::ManifestTask& entry, const PageReader& read,
                                       size_t from, size_t to, JobSize& size) {
  MUSTER_TRY(eval::TaskData task, task_without_items(entry));
  size_t next = 0;
  for (const pb::PageRef& ref : entry.pages()) {
    const size_t first = next;
    next += ref.items();
    const size_t begin = std::max(from, first), end = std::min(to, next);
    if (begin >= end) continue;
    MUSTER_TRY(const pb::Page page, read_listed_page(ref, read));
    for (size_t index = begin; index < end; ++index) {
      const pb::PageItem& item = page.items(static_cast<int>(index - first));
      if (const Status added = append_page_item(item, size, task); !added) {
        return fail(as_malformed(added.error()).in(task.task));
      }
    }
  }
  return task;
}

}  // namespace

Result<PackedJob> pack_pages(const std::vector<eval::TaskData>& tasks) {
  JobPacker packer;
  for (const eval::TaskData& task : tasks) MUSTER_TRY_STATUS(packer.add(task));
  return packer.finish();
}

Result<std::string> unpack_page(const std::string& digest, const std::string& packed) {
  auto bytes = decompress(packed, kMostPageBytes);
  if (bytes && sha256(*bytes).view() == digest) return bytes;
  const std::string why = bytes ? "its SHA-256 is different" : bytes.error().message;
  return fail(Code::kDataLoss, "page " + to_hex(digest) + ": " + why);
}

Result<std::vector<eval::TaskData>> unpack_pages(const std::string& manifest,
                                                 const PageReader& read, const std::string& only) {
  MUSTER_TRY(const pb::Manifest listed, read_manifest(manifest, read));
  std::vector<eval::TaskData> tasks;
  JobSize size;
  for (const pb::ManifestTask& entry : listed.tasks()) {
    const size_t to = only.empty() || only == entry.task() ? SIZE_MAX : 0;
    MUSTER_TRY(eval::TaskData task, read_task_range(entry, read, 0, to, size));
    tasks.push_back(std::move(task));
  }
  return tasks;
}

Result<eval::TaskData> unpack_items(const std::string& manifest, const PageReader& read,
                                    const std::string& task, size_t from, size_t to) {
  MUSTER_TRY(const pb::Manifest listed, read_manifest(manifest, read));
  JobSize size;
  for (const pb::ManifestTask& entry : listed.tasks()) {
    if (entry.task() == task) return read_task_range(entry, read, from, to, size);
  }
  return fail(Code::kNotFound, "the job has no task '" + printable(task, 100) + "'");
}

Result<std::vector<std::string>> list_pages(const std::string& manifest, const PageReader& read) {
  MUSTER_TRY(const pb::Manifest listed, read_manifest(manifest, read));
  std::vector<std::string> digests;
  for (const pb::ManifestTask& entry : listed.tasks()) {
    for (const pb::PageRef& ref : entry.pages()) digests.push_back(ref.digest());
  }
  return digests;
}

std::vector<pb::RequestKind> kinds_in(const std::vector<eval::TaskData>& tasks) {
  std::set<pb::RequestKind> kinds;
  for (const eval::TaskData& task : tasks) {
    for (const eval::Item& item : task.items) {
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
