#include "wire/pages/manifest.h"

#include <set>
#include <utility>

#include "base/digest.h"
#include "base/printable.h"
#include "wire/pages/page_item.h"
#include "wire/score_limits.h"

namespace muster::wire {
namespace {

constexpr size_t kMaxTaskNoteBytes = 4096;
constexpr int kTasksPerSection = 64;

uint64_t task_name_hash(const std::string& name) {
  const Digest digest = sha256(name);
  uint64_t hash = 0;
  for (size_t i = 0; i < sizeof hash; ++i) hash = hash << 8 | digest.bytes[i];
  return hash;
}

bool is_valid_ref(const pb::PageRef& ref) {
  const auto is_digest = [](const std::string& part) {
    return Digest::from_bytes(part).has_value();
  };
  return ref.items() >= 1 && ref.items() <= kMostPageItems &&
         std::ranges::all_of(parts_of(ref), is_digest);
}

Status check_manifest_bytes(size_t bytes) {
  if (bytes <= kMaxManifestBytes) return {};
  return fail(Code::kUnsupported, "the list of the job's tasks has " + std::to_string(bytes) +
                                      " bytes; the limit is " + std::to_string(kMaxManifestBytes) +
                                      ". Run fewer tasks at once");
}

Status check_manifest_task(const pb::ManifestTask& task) {
  MUSTER_TRY_STATUS(check_task_name(task.task()));
  const auto refuse = [&](const char* why) {
    return fail(Code::kUnsupported, task.task() + ": " + why);
  };
  for (const std::string* name : {&task.version(), &task.alias()}) {
    if (!name->empty() && !check_task_name(*name)) {
      return refuse("a version or alias has at most 128 bytes and no control characters");
    }
  }
  if (task.note().size() > kMaxTaskNoteBytes || !is_utf8(task.note())) {
    return refuse("a note has at most 4096 bytes of UTF-8");
  }
  if (task.num_fewshot() < 0 || task.documents() < 0) return refuse("a count is negative");
  if (task.samples() > kMaxRepeats) return refuse("a document has at most 1024 samples");
  if (std::max(task.config().size(), task.scoring().size()) > kMostPageBytes) {
    return refuse("a task's configuration has at most 524288 bytes; shorten it");
  }
  if (task.open_id().empty() && task.pages().empty()) return refuse("the task has no items");
  if (!task.open_id().empty() && !task.pages().empty())
    return refuse("the items of an open job must be appended");
  for (const pb::PageRef& page : task.pages()) {
    if (!is_valid_ref(page)) {
      return refuse("a page needs a digest and 1 to 256 items");
    }
  }
  for (const pb::StoredImage& image : task.images()) {
    if (!is_valid_image(image)) return refuse("an image needs a digest and at most 16 parts");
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
  size_t items = 0;
  for (const pb::ManifestTask& task : manifest.tasks()) {
    MUSTER_TRY_STATUS(check_manifest_task(task));
    if (!names.insert(task.task()).second) {
      return fail(Code::kUnsupported, "two tasks have the name " + task.task());
    }
    items += item_count(task);
  }
  return check_item_count(items);
}

Status as_manifest_fault(const Status& status) {
  if (status) return {};
  return fail(Error{Code::kDataLoss, status.error().message}.in("the job's manifest"));
}

// Appends the tasks of the section that begins with task number `first`. `bytes` adds up their
// size.
Status read_section(const pb::PageRef& ref, int first, const PageReader& read, size_t& bytes,
                    pb::Manifest& root) {
  pb::Manifest section;
  MUSTER_TRY_STATUS(read_parts(ref, read, section));
  bytes += section.ByteSizeLong();
  MUSTER_TRY_STATUS(as_manifest_fault(check_manifest_bytes(bytes)));
  MUSTER_TRY_STATUS(as_manifest_fault(check_manifest(section)));
  bool fits = std::cmp_equal(section.tasks_size(), ref.items());
  for (pb::ManifestTask& task : *section.mutable_tasks()) {
    fits = fits && task_name_hash(task.task()) == root.name_hashes(first++);
    *root.add_tasks() = std::move(task);
  }
  if (fits) return {};
  return fail(Code::kDataLoss, "the job's manifest: a section has other tasks than it should");
}

Status read_sections(const PageReader& read, const std::string& only, pb::Manifest& root) {
  size_t tasks = 0, bytes = 0;
  bool is_valid = root.tasks().empty();
  for (const pb::PageRef& ref : root.sections()) {
    is_valid &= is_valid_ref(ref) && tasks % kTasksPerSection == 0;
    tasks += ref.items();
  }
  if (!is_valid || tasks > kMaxJobTasks || std::cmp_not_equal(tasks, root.name_hashes_size())) {
    return fail(Code::kDataLoss, "the job's manifest: the list of sections is malformed");
  }
  int first = 0;
  for (const pb::PageRef& ref : root.sections()) {
    const uint64_t* hashes = root.name_hashes().data() + first;
    if (only.empty() || std::count(hashes, hashes + ref.items(), task_name_hash(only)) > 0) {
      MUSTER_TRY_STATUS(read_section(ref, first, read, bytes, root));
    }
    first += static_cast<int>(ref.items());
  }
  return root.tasks().empty() ? Status() : as_manifest_fault(check_manifest(root));
}

}  // namespace

size_t item_count(const pb::ManifestTask& task) {
  size_t stored = 0;
  for (const pb::PageRef& page : task.pages()) stored += page.items();
  return stored * samples_of(task);
}

bool fits_one_page(const pb::Manifest& manifest) {
  constexpr size_t kRelease3Tasks = 256, kRelease3NameBytes = 64;
  for (const pb::ManifestTask& task : manifest.tasks()) {
    const size_t name = std::max({task.task().size(), task.version().size(), task.alias().size()});
    if (name > kRelease3NameBytes || task.samples() != 0) return false;
    for (const pb::PageRef& page : task.pages()) {
      if (!page.more_parts().empty()) return false;
    }
  }
  return std::cmp_less_equal(manifest.tasks_size(), kRelease3Tasks) &&
         manifest.ByteSizeLong() <= kMostPageBytes;
}

Result<PackedJob> write_manifest(const pb::Manifest& manifest, bool in_sections,
                                 PageWriter& pages) {
  MUSTER_TRY_STATUS(check_manifest(manifest));
  MUSTER_TRY_STATUS(check_manifest_bytes(manifest.ByteSizeLong()));
  if (!in_sections) return pages.finish(manifest);
  pb::Manifest root;
  for (int first = 0; first < manifest.tasks_size(); first += kTasksPerSection) {
    pb::Manifest section;
    for (int i = first; i < std::min(first + kTasksPerSection, manifest.tasks_size()); ++i) {
      *section.add_tasks() = manifest.tasks(i);
      root.add_name_hashes(task_name_hash(manifest.tasks(i).task()));
    }
    MUSTER_TRY(*root.add_sections(), pages.add(section.SerializeAsString(), section.tasks_size()));
  }
  return pages.finish(root);
}

Result<pb::Manifest> read_manifest(const std::string& digest, const PageReader& read,
                                   const std::string& only) {
  pb::PageRef ref;
  ref.set_digest(digest);
  pb::Manifest manifest;
  MUSTER_TRY_STATUS(read_parts(ref, read, manifest));
  if (!manifest.sections().empty()) {
    MUSTER_TRY_STATUS(read_sections(read, only, manifest));
    return manifest;
  }
  MUSTER_TRY_STATUS(as_manifest_fault(check_manifest(manifest)));
  if (fits_one_page(manifest)) return manifest;
  // An older program would read other items from it.
  return fail(Code::kDataLoss, "the job's manifest: a job of this form needs sections");
}

}  // namespace muster::wire
