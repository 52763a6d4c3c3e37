#include "apps/daemon/own_certificate.h"

#include <unistd.h>

#include <array>
#include <climits>
#include <ctime>
#include <filesystem>
#include <set>

#include "base/address.h"
#include "cli/output/join_command.h"
#include "identity/authority.h"
#include "identity/certificate.h"

namespace muster::apps {
namespace {

Status create_own_certificate(const OwnCertificate& own, const std::string& public_address) {
  std::array<char, HOST_NAME_MAX + 1> name{};
  ::gethostname(name.data(), HOST_NAME_MAX);
  std::set<std::string> hosts = {"127.0.0.1", "::1"};
  for (const std::string& text :
       {std::string(name.data()), cli::own_network_host(), public_address}) {
    if (const auto address = parse_address(text); address && !address->host.empty())
      hosts.insert(address->host);
  }
  MUSTER_TRY(const auto made,
             identity::make_website_certificate({hosts.begin(), hosts.end()}, std::time(nullptr)));
  // The certificate comes last, so a start that is interrupted here is repeated in full.
  MUSTER_TRY_STATUS(write_file_atomically(own.key, made.key));
  return write_file_atomically(own.certificate, made.certificate, FileAccess::kUmask);
}

}  // namespace

Result<OwnCertificate> own_certificate(const Path& folder, const std::string& public_address) {
  constexpr size_t kMaxCertificateBytes = 64 << 10;
  OwnCertificate own{folder / "own.crt", folder / "own.key", ""};
  std::error_code error;
  if (!std::filesystem::exists(own.certificate, error) || !std::filesystem::exists(own.key, error))
    MUSTER_TRY_STATUS(create_own_certificate(own, public_address));
  MUSTER_TRY(const std::string pem, read_file(own.certificate, kMaxCertificateBytes));
  const auto digest = identity::fingerprint(pem);
  if (!digest) {
    return fail(Code::kDataLoss,
                own.certificate.string() + " is damaged; delete it to get a new certificate");
  }
  own.fingerprint = digest->hex();
  return own;
}

}  // namespace muster::apps
