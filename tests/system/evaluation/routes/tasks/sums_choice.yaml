include: _sums
task: sums_choice
output_type: multiple_choice
doc_to_choice: [eighteen, three]
doc_to_target: "{{0 if answer.endswith('18') else 1}}"
metric_list:
  - metric: acc
  - metric: acc_norm
