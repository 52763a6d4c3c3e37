muster_library(cli FOLDERS commands flags jobs local output serve slurm
  DEPS muster_base muster_eval muster_eval_statistics muster_results muster_wire muster_client muster_dial muster_identity LIBS CLI11::CLI11)
