task: muster_humaneval
include: _protocol
unsafe_code: true
doc_to_text: |-
  Complete this Python function. Reply with the whole function in one code block.

  ```python
  {{ prompt.strip() }}
  ```
doc_to_target: "{{ test }}\ncheck({{ entry_point }})"
filter_list:
  - name: code
    filter:
      - function: custom
        filter_fn: !function reply_code.programs
metric_list:
  - metric: !function reply_code.pass_at_1
    aggregation: mean
    higher_is_better: true
metadata:
  version: 2.0
  muster: {data_of: humaneval, samples: 1}
