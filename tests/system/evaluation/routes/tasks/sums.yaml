group: sums
task: [sums_choice, sums_number, sums_text]
aggregate_metric_list:
  - metric: exact_match
    filter_list: [number, none]
  - metric: acc
