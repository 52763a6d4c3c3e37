# All subjects of lm-eval read the same split, and each then filters it. This task keeps every row.
task: muster_mmlu_pro
include: _choice
metadata:
  version: 1.0
  muster: {data_of: mmlu_pro_math, samples: 1, scorer: letter}
