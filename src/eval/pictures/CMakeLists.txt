muster_library(eval_pictures DEPS muster_base muster_eval LIBS exif fmt jpeg png webpdemux webp)
muster_optimize_under_sanitizers(muster_eval_pictures)
