task: muster_aime24
include: _math
process_docs: !function documents.aime24
metadata:
  version: 1.0
  muster: {data_of: aime24, samples: 16, scorer: math}
