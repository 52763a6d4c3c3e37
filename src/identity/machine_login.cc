#include "identity/machine_login.h"

#include <sodium.h>

#include <array>
#include <string>
#include <string_view>

namespace muster::identity {

Result<Login> read_machine_login(const Path& state_dir) {
  constexpr size_t kMaxBytes = size_t{32} << 10;
  constexpr std::string_view kPemEnd = "-----END CERTIFICATE-----\n";
  const std::string seed = read_file(state_dir / "machine.key", kMaxBytes).value_or("");
  const std::string both = read_file(state_dir / "membership.pem", kMaxBytes).value_or("");
  const size_t end = both.find(kPemEnd);
  if (seed.size() != crypto_sign_SEEDBYTES || end == std::string::npos) {
    return fail(Code::kNotFound, "no worker has joined a pool from " + state_dir.string() +
                                     "; pass the worker's --state_dir, or name a machine");
  }
  Login login{.server = "",
              .secret_key = std::string(crypto_sign_SECRETKEYBYTES, '\0'),
              .certificate = both.substr(0, end + kPemEnd.size()),
              .authority = both.substr(end + kPemEnd.size())};
  std::array<unsigned char, crypto_sign_PUBLICKEYBYTES> public_key{};
  crypto_sign_seed_keypair(public_key.data(),
                           reinterpret_cast<unsigned char*>(login.secret_key.data()),
                           reinterpret_cast<const unsigned char*>(seed.data()));
  return login;
}

}  // namespace muster::identity
