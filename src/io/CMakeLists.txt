muster_library(io FOLDERS engine hub records smtp tasks
  DEPS muster_host muster_roles_storage muster_eval
  muster_dial muster_identity
  LIBS sqlite3 sodium curl spdlog::spdlog)
add_subdirectory(database)
add_subdirectory(mesh)
add_subdirectory(status)
add_subdirectory(weights)
