muster_library(base FOLDERS disk gpu http unicode LIBS crypto utf8proc)
