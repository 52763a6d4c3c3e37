muster_library(base FOLDERS disk gpu http LIBS crypto utf8proc)
