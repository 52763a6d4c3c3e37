muster_library(base FOLDERS disk gpu LIBS crypto utf8proc)
