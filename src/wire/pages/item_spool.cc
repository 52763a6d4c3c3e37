#include "wire/pages/item_spool.h"

#include <string_view>
#include <utility>

#include "base/check.h"
#include "wire/pages/page_item.h"

namespace muster::wire {
namespace {

void move_contexts(pb::PageItem& from, pb::PageItem& to) {
  while (to.requests_size() < from.requests_size()) to.add_requests();
  for (int i = 0; i < from.requests_size(); ++i) {
    to.mutable_requests(i)->set_allocated_context(from.mutable_requests(i)->release_context());
  }
}

void swap_documents(pb::PageItem& a, pb::PageItem& b) {
  a.mutable_doc()->swap(*b.mutable_doc());
  a.mutable_messages()->swap(*b.mutable_messages());
  a.mutable_columns()->swap(*b.mutable_columns());
}

// ItemSpool::add() has decoded the same item before, so this cannot fail.
eval::Item decode_spooled(std::string_view bytes, const ItemSpool::Offsets& at,
                          eval::Detail detail) {
  const auto piece = [&](size_t i) {
    pb::PageItem parsed;
    MUSTER_CHECK(parsed.ParseFromArray(bytes.data() + at[i], static_cast<int>(at[i + 1] - at[i])));
    return parsed;
  };
  pb::PageItem item = piece(0);
  if (detail != eval::Detail::kScoring) {
    pb::PageItem contexts = piece(1);
    move_contexts(contexts, item);
  }
  if (detail == eval::Detail::kAll) {
    pb::PageItem documents = piece(2);
    swap_documents(documents, item);
  }
  return from_page_item(item).value();
}

}  // namespace

Result<eval::Item> ItemSpool::add(size_t task, pb::PageItem item) {
  MUSTER_TRY(eval::Item decoded, from_page_item(item));
  pb::PageItem contexts, documents;
  move_contexts(item, contexts);
  swap_documents(item, documents);
  Offsets offsets{spool_.size()};
  size_t next = 1;
  for (const pb::PageItem* piece : {&item, &contexts, &documents}) {
    MUSTER_TRY_STATUS(spool_.append(piece->SerializeAsString()));
    offsets[next++] = spool_.size();
  }
  if (tasks_.size() <= task) tasks_.resize(task + 1);
  tasks_[task].push_back(offsets);
  return decoded;
}

Status ItemSpool::finish(std::vector<eval::TaskData>& tasks) {
  MUSTER_TRY(const SharedBytes bytes, spool_.finish());
  tasks_.resize(tasks.size());
  for (size_t task = 0; task < tasks.size(); ++task) {
    const size_t size = tasks_[task].size();
    tasks[task].items = eval::ItemList::on_demand(
        size, [bytes, offsets = std::move(tasks_[task])](size_t index, eval::Detail detail) {
          return decode_spooled(bytes.view(), offsets[index], detail);
        });
  }
  return {};
}

Status spool_items(std::vector<eval::TaskData>& tasks) {
  ItemSpool spool;
  std::vector<uint32_t> samples;
  for (size_t task = 0; task < tasks.size(); ++task) {
    samples.push_back(tasks[task].items.samples());
    for (const eval::Item& item : tasks[task].items.unrepeated()) {
      MUSTER_TRY_STATUS(spool.add(task, to_page_item(item)));
    }
  }
  MUSTER_TRY_STATUS(spool.finish(tasks));
  for (size_t task = 0; task < tasks.size(); ++task) {
    tasks[task].items = tasks[task].items.repeated(samples[task]);
  }
  return {};
}

}  // namespace muster::wire
