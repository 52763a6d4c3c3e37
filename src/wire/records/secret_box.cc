#include "wire/records/secret_box.h"

#include <sodium.h>

#include "base/check.h"
#include "base/digest.h"

namespace muster::wire {
namespace {

constexpr size_t kNonceBytes = crypto_secretbox_NONCEBYTES;
constexpr size_t kCipherOverheadBytes = kNonceBytes + crypto_secretbox_MACBYTES;

const unsigned char* cipher_input(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string cipher_key(std::string_view key) {
  static const bool is_ready = sodium_init() >= 0;
  MUSTER_CHECK(is_ready);
  return derive_secret(key, {"cipher"});
}

}  // namespace

std::string derive_secret(std::string_view secret, std::initializer_list<std::string_view> fields) {
  Hasher hasher;
  hasher.add_field(secret);
  for (const std::string_view field : fields) hasher.add_field(field);
  return hasher.finish();
}

std::string encrypt_box(std::string_view plain, std::string_view key) {
  std::string box = derive_secret(key, {"nonce", plain});
  box.resize(kCipherOverheadBytes + plain.size());
  crypto_secretbox_easy(reinterpret_cast<unsigned char*>(box.data() + kNonceBytes),
                        cipher_input(plain), plain.size(), cipher_input(box),
                        cipher_input(cipher_key(key)));
  return box;
}

std::optional<std::string> decrypt_box(std::string_view box, std::string_view key) {
  if (box.size() >= kCipherOverheadBytes) {
    std::string plain(box.size() - kCipherOverheadBytes, '\0');
    const int failed = crypto_secretbox_open_easy(
        reinterpret_cast<unsigned char*>(plain.data()), cipher_input(box) + kNonceBytes,
        box.size() - kNonceBytes, cipher_input(box), cipher_input(cipher_key(key)));
    if (failed == 0) return plain;
  }
  return std::nullopt;
}

}  // namespace muster::wire
