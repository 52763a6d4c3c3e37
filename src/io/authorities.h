#pragma once

#include <string>

#include "base/file.h"

namespace muster::io {

// The certificate authorities that TLS servers are checked against. Empty: the system's.
struct Authorities {
  std::string file;       // A bundle in PEM format.
  std::string directory;  // Hashed as by `openssl rehash`.
};

// Where the distribution below `root` keeps its authorities. A part that it lacks is empty.
Authorities system_authorities(const Path& root = "/");

// The authorities that SSL_CERT_FILE, SSL_CERT_DIR and the variables of Python and curl name.
Authorities authorities_of_environment();

// Replaces the paths that were compiled into libcurl, which fit only the system that built it.
// `curl` is an easy handle.
void trust_authorities(const Authorities& named, void* curl);

// The same without the bundle, if that is a file of the directory, as on Debian. Otherwise it does
// nothing and returns false. OpenSSL parses a whole bundle for each connection, but only the needed
// file of a directory. If the server is not trusted, retry after trust_authorities().
bool trust_only_directory(const Authorities& named, void* curl);

}  // namespace muster::io
