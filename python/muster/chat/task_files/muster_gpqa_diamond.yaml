task: muster_gpqa_diamond
include: _choice
process_docs: !function documents.gpqa
metadata:
  version: 1.0
  muster: {data_of: gpqa_diamond_cot_zeroshot, samples: 4, scorer: letter}
