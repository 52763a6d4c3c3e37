task: muster_math500
include: _math
process_docs: !function lm_eval.tasks.hendrycks_math.utils.process_docs
metadata:
  version: 1.0
  muster: {data_of: hendrycks_math500, samples: 1, scorer: math}
