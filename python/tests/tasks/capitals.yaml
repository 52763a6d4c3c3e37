group: capitals
task: [capitals_choice, capitals_text, capitals_prefilled, capitals_score]
aggregate_metric_list:
  - metric: acc
