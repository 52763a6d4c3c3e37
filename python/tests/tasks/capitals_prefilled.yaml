include: _capitals
task: capitals_prefilled
output_type: generate_until
gen_prefix: The capital is
generation_kwargs:
  until: []
  repetition_penalty: 1.0
metric_list:
  - metric: exact_match
