#include "io/tasks/open_runs.h"

#include <utility>
#include <vector>

#include "eval/task_data.h"
#include "host/tasks/frozen_tasks.h"
#include "io/tasks/find_reusable.h"
#include "io/tasks/frozen_run.h"

namespace muster::io {

Result<roles::AppendedRead> OpenRuns::read(const roles::ReadAppended& command, PageServer& server) {
  const size_t first = command.earlier == nullptr ? 0 : command.earlier->size();
  MUSTER_TRY(const auto stored, items_before(command.run, first));
  wire::ReadAhead pages = run_pages(command.row, server);
  pages.expect(command.pages);
  const wire::PageReader reader = pages.reader();
  for (const pb::AppendedPage& ref : command.pages) {
    MUSTER_TRY(const pb::Page page, wire::read_listed_page(wire::to_page_ref(ref), reader));
    for (const pb::PageItem& item : page.items()) MUSTER_TRY_STATUS(stored->items.add(item));
    MUSTER_TRY_STATUS(stored->images.add(ref.images(), reader));
  }
  roles::AppendedRead read{.run = command.run, .call = command.call};
  std::vector<eval::ItemList> singles;  // The model may refuse one item, and accept the next.
  for (size_t index = first; index < stored->items.size(); ++index) {
    roles::FrozenTasks task(1);
    task.front().items = eval::ItemList::on_demand(1, [stored, index](size_t, eval::Detail detail) {
      return stored->items.read(index, detail);
    });
    Status fits = host::apply_generation_defaults(command.row.model(), task);
    if (!task.front().items.read(0, eval::Detail::kScoring).requests.front().images.empty()) {
      MUSTER_TRY(task.front().items, stored->images.attach_to(task.front().items));
      if (fits) fits = check_takes_images(command.row.model(), task.front().items);
    }
    if (!fits) read.refused[static_cast<uint32_t>(index)] = fits.error().message;
    singles.push_back(std::move(task.front().items));
  }
  eval::ItemList items = eval::ItemList::joined(std::move(singles));
  items.keep_facts();
  const auto facts = items.facts();
  const auto digest_of = [&](size_t item) { return (*facts)[item - first].digest; };
  MUSTER_TRY(read.reusable,
             find_reusable(command.row, stored->items.size(), digest_of, server, first));
  read.items = std::make_shared<const eval::ItemList>(std::move(items));
  return read;
}

// An attempt that failed may have left further items, to which no list refers.
Result<std::shared_ptr<OpenRuns::Stored>> OpenRuns::items_before(const pb::JobKey& run,
                                                                 size_t count) {
  const std::lock_guard lock(mutex_);
  std::erase_if(items_, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<Stored>& known = items_[run.SerializeAsString()];
  std::shared_ptr<Stored> items = count == 0 ? std::make_shared<Stored>() : known.lock();
  if (items == nullptr || items->items.size() < count)
    return fail(Code::kFailed, "the coordinator has lost the earlier items of the open job");
  items->items.truncate(count);
  known = items;
  return items;
}

}  // namespace muster::io
