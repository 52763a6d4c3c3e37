task: muster_ifeval
include: _protocol
doc_to_text: prompt
doc_to_target: 0
process_results: !function lm_eval.tasks.ifeval.utils.process_results
metric_list:
  - {metric: prompt_level_strict_acc, aggregation: mean, higher_is_better: true}
  - metric: inst_level_strict_acc
    aggregation: !function lm_eval.tasks.ifeval.utils.agg_inst_level_acc
    higher_is_better: true
  - {metric: prompt_level_loose_acc, aggregation: mean, higher_is_better: true}
  - metric: inst_level_loose_acc
    aggregation: !function lm_eval.tasks.ifeval.utils.agg_inst_level_acc
    higher_is_better: true
metadata:
  version: 1.0
  muster: {data_of: ifeval, samples: 1}
