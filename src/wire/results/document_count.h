#pragma once

#include <algorithm>
#include <cstdint>

#include "wire/pb.h"

namespace muster::wire {

// The n of a task's scores. With repeats, each sample of a document is an item of its own.
inline int64_t document_count(const pb::TaskResult& task) {
  return task.evaluated_documents() > 0 ? task.evaluated_documents() : task.items();
}

// The number of items of each document; 0 if the documents cannot all have the same number.
inline int64_t items_per_document(const pb::TaskResult& task) {
  const int64_t documents = task.evaluated_documents();
  if (documents <= 0) return 1;
  return task.items() % documents == 0 ? std::max<int64_t>(0, task.items() / documents) : 0;
}

}  // namespace muster::wire
