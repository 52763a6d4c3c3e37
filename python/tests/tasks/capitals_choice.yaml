# acc_mutual_info adds requests with an empty context.
include: _capitals
task: capitals_choice
output_type: multiple_choice
doc_to_choice: [Paris, Reykjavík, 東京, Lima, Nairobi]
metric_list:
  - metric: acc
  - metric: acc_mutual_info
