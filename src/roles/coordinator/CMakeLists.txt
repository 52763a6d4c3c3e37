muster_library(roles_coordinator FOLDERS results scheduling state voting
  DEPS muster_roles muster_eval)
