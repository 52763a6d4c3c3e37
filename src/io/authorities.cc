#include "io/authorities.h"

#include <curl/curl.h>
#include <unistd.h>

#include <cstdlib>

namespace muster::io {
namespace {

std::string first_readable(const Path& root, std::initializer_list<const char*> paths) {
  for (const char* path : paths) {
    if (::access((root / path).c_str(), R_OK) == 0) return root / path;
  }
  return "";
}

Authorities with_system_defaults(const Authorities& named) {
  const Authorities system = system_authorities();
  return {named.file.empty() ? system.file : named.file,
          named.directory.empty() ? system.directory : named.directory};
}

}  // namespace

Authorities authorities_of_environment() {
  Authorities named;
  for (const char* name : {"SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"}) {
    const char* file = std::getenv(name);
    if (file != nullptr && named.file.empty()) named.file = file;
  }
  if (const char* directory = std::getenv("SSL_CERT_DIR")) named.directory = directory;
  std::error_code error;
  // Python's requests accepts a directory as its bundle.
  if (std::filesystem::is_directory(named.file, error)) return {"", named.file};
  return named;
}

Authorities system_authorities(const Path& root) {
  const auto bundles = {
      "etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch
      "etc/pki/tls/certs/ca-bundle.crt",                   // RHEL, Rocky, Amazon Linux
      "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
      "etc/ssl/ca-bundle.pem",                             // SUSE
      "etc/ssl/cert.pem",
  };
  return {first_readable(root, bundles),
          first_readable(root, {"etc/ssl/certs", "etc/pki/tls/certs"})};
}

void trust_authorities(const Authorities& named, void* curl) {
  const auto [file, directory] = with_system_defaults(named);
  for (const CURLoption option : {CURLOPT_CAINFO, CURLOPT_PROXY_CAINFO}) {
    curl_easy_setopt(curl, option, file.empty() ? nullptr : file.c_str());
  }
  for (const CURLoption option : {CURLOPT_CAPATH, CURLOPT_PROXY_CAPATH}) {
    curl_easy_setopt(curl, option, directory.empty() ? nullptr : directory.c_str());
  }
}

bool trust_only_directory(const Authorities& named, void* curl) {
  const Authorities all = with_system_defaults(named);
  if (all.directory.empty() || Path(all.file).parent_path() != all.directory) return false;
  trust_authorities(all, curl);
  curl_easy_setopt(curl, CURLOPT_CAINFO, static_cast<const char*>(nullptr));
  return true;
}

}  // namespace muster::io
