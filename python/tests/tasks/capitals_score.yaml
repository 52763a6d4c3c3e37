include: _capitals
task: capitals_score
output_type: loglikelihood
doc_to_text: "The capital of {{country}} is "
metric_list:
  - metric: acc
