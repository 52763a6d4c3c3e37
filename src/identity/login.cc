#include "identity/login.h"

#include <sodium.h>

#include <cstdlib>
#include <filesystem>

#include "base/address.h"
#include "base/digest.h"
#include "base/json.h"
#include "identity/certificate.h"

namespace muster::identity {
namespace {

constexpr size_t kMostLoginBytes = 32u << 10, kKeyBytes = 64;

Path key_beside(const Path& file) { return Path(file).replace_extension(".key"); }

Status write_with_folder(const Path& file, const std::string& bytes) {
  std::error_code error;
  std::filesystem::create_directories(file.parent_path(), error);
  if (error) return fail(Code::kDisk, file.parent_path().string() + ": " + error.message());
  return write_file_atomically(file, bytes);
}

}  // namespace

Result<Login> parse_login(const std::string& text) {
  MUSTER_TRY(const Json json, parse_json(text, kMostLoginBytes));
  Login login;
  MUSTER_TRY(login.server, get_string(json, "server"));
  MUSTER_TRY(const std::string key, get_string(json, "key"));
  MUSTER_TRY(login.secret_key, from_hex(key));
  MUSTER_TRY(login.certificate, get_string(json, "certificate"));
  MUSTER_TRY(login.authority, get_string(json, "authority"));
  if (!parse_address(login.server)) return fail(Code::kDataLoss, "the server address is not valid");
  if (login.secret_key.size() != kKeyBytes) return fail(Code::kDataLoss, "the key is not valid");
  MUSTER_TRY(const Certificate certificate, read_certificate(login.certificate));
  if (certificate.public_key != login.secret_key.substr(kKeyBytes / 2)) {
    return fail(Code::kDataLoss, "the certificate does not match the key");
  }
  MUSTER_TRY_STATUS(check_issuer(login.certificate, login.authority));
  return login;
}

std::string to_text(const Login& login) {
  const Json json{{"server", login.server},
                  {"key", to_hex(login.secret_key)},
                  {"certificate", login.certificate},
                  {"authority", login.authority}};
  return json.dump(2) + "\n";
}

Path login_file() {
  const char* config = std::getenv("XDG_CONFIG_HOME");
  const char* home = std::getenv("HOME");
  const Path folder = config != nullptr && *config != '\0'
                          ? Path(config)
                          : Path(home != nullptr ? home : ".") / ".config";
  return folder / "muster" / "login.json";
}

Result<std::optional<Login>> read_login(const Path& file) {
  const auto text = read_file(file, kMostLoginBytes);
  std::error_code error;  // Below a home that is another's, or none, nobody has logged in either.
  if (!text && !std::filesystem::exists(file, error)) return std::nullopt;
  auto login = text ? parse_login(*text) : fail(text.error());
  if (login) return *login;
  return fail(Code::kDataLoss, file.string() + ": " + login.error().message +
                                   "; log in again, or run 'muster logout'");
}

Status write_login(const Path& file, const Login& login) {
  MUSTER_TRY_STATUS(write_with_folder(file, to_text(login)));
  const Path kept = key_beside(file);
  std::error_code error;
  if (read_file(kept, kKeyBytes).value_or("") == login.secret_key) {
    std::filesystem::remove(kept, error);
  }
  return {};
}

std::string make_login_key() {
  std::string public_key(crypto_sign_PUBLICKEYBYTES, '\0'), secret_key(kKeyBytes, '\0');
  crypto_sign_keypair(reinterpret_cast<unsigned char*>(public_key.data()),
                      reinterpret_cast<unsigned char*>(secret_key.data()));
  return secret_key;
}

Result<std::string> keep_login_key(const Path& file) {
  const Path kept = key_beside(file);
  std::string key = read_file(kept, kKeyBytes).value_or("");
  if (key.size() == kKeyBytes) return key;
  key = make_login_key();
  MUSTER_TRY_STATUS(write_with_folder(kept, key));
  return key;
}

}  // namespace muster::identity
