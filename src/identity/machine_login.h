#pragma once

#include "base/file.h"
#include "base/result.h"
#include "identity/login.h"

namespace muster::identity {

// The key and the certificates in a worker's state directory, without a server's address. Changes
// nothing. kNotFound: no worker has joined a pool from this directory.
Result<Login> read_machine_login(const Path& state_dir);

}  // namespace muster::identity
