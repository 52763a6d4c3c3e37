task: muster_aime25
include: _math
metadata:
  version: 1.0
  muster: {data_of: aime25, samples: 16, scorer: math}
