include: _sums
task: sums_number
output_type: generate_until
doc_to_target: "{{answer.split()[-1]}}"
generation_kwargs:
  until: ["Question:"]
filter_list:
  - name: number
    filter:
      - {function: regex, regex_pattern: '(\d+)', group_select: -1}
      - function: take_first
metric_list:
  - metric: exact_match
