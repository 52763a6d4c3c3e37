#include "wire/wide_job.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/util/field_mask_util.h>

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace muster::wire {
namespace {

constexpr int kMaxNarrowTasks = 256;
constexpr int kAbridgedTasks = 8;
constexpr size_t kMaxListedBytes = 768U << 10;

template <typename Type>
Type copy_without(const Type& message, std::initializer_list<std::string_view> omitted) {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  Type::GetReflection()->ListFields(message, &fields);
  google::protobuf::FieldMask mask;
  for (const auto* field : fields) {
    if (std::count(omitted.begin(), omitted.end(), field->name()) == 0)
      mask.add_paths(field->name());
  }
  Type copy;
  google::protobuf::util::FieldMaskUtil::MergeMessageTo(message, mask, {}, &copy);
  return copy;
}

template <typename List>
List first_few(const List& list) {
  return {list.begin(), list.begin() + std::min(list.size(), kAbridgedTasks)};
}

// It has no groups, because their counts and notes are derived from all their tasks.
pb::JobResult abridged_scores(const pb::JobResult& scores) {
  pb::JobResult copy = copy_without(scores, {"tasks", "groups"});
  *copy.mutable_tasks() = first_few(scores.tasks());
  return copy;
}

}  // namespace

bool has_many_tasks(const pb::JobRow& row) { return row.request().tasks_size() > kMaxNarrowTasks; }

pb::JobRow without_tasks(const pb::JobRow& row) {
  pb::JobRow copy = copy_without(row, {"request", "result", "partial", "unchecked", "appended"});
  *copy.mutable_request() = copy_without(row.request(), {"tasks", "groups"});
  return copy;
}

pb::JobRow abridged(const pb::JobRow& row) {
  if (!has_many_tasks(row) && row.ByteSizeLong() <= kMaxListedBytes)
    return row.appended().empty() ? row : copy_without(row, {"appended"});
  pb::JobRow copy = without_tasks(row);
  const int tasks = row.request().tasks_size();
  copy.mutable_abridged()->set_tasks(static_cast<uint32_t>(tasks));
  const int scored = std::max(row.result().tasks_size(), row.partial().tasks_size());
  copy.mutable_abridged()->set_scored_tasks(static_cast<uint32_t>(scored));
  pb::JobRequest& request = *copy.mutable_request();
  *request.mutable_groups() = first_few(row.request().groups());
  *request.mutable_tasks() = first_few(row.request().tasks());
  if (tasks > kAbridgedTasks)
    request.add_tasks("and " + std::to_string(tasks - kAbridgedTasks) + " more");
  if (row.has_result()) *copy.mutable_result() = abridged_scores(row.result());
  if (row.has_partial()) *copy.mutable_partial() = abridged_scores(row.partial());
  if (row.has_unchecked()) *copy.mutable_unchecked() = abridged_scores(row.unchecked());
  return copy;
}

}  // namespace muster::wire
