include: _capitals
task: capitals_text
output_type: generate_until
num_fewshot: 2
repeats: 2
generation_kwargs:
  until: ["?", "\n\n"]
filter_list:
  - name: first-word
    filter:
      - function: regex
        regex_pattern: '\w+'
      - function: majority_vote
      - function: take_first
metric_list:
  - metric: exact_match
