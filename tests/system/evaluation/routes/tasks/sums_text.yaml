# BLEU is a corpus metric, which only lm-eval can aggregate.
include: _sums
task: sums_text
output_type: generate_until
doc_to_target: "It is ${{answer.split()[-1]}}."
generation_kwargs:
  until: ["\n\n"]
metric_list:
  - metric: exact_match
  - metric: bleu
