#include "base/digest.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/check.h"

namespace muster {
namespace {

// Fetched once: EVP_sha256() makes OpenSSL 3 look the algorithm up again at every init, which took
// longer than hashing a record.
const EVP_MD* algorithm_of(Hasher::Kind kind) {
  static const EVP_MD* const sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  static const EVP_MD* const sha1 = EVP_MD_fetch(nullptr, "SHA1", nullptr);
  return kind == Hasher::Kind::kSha256 ? sha256 : sha1;
}

constexpr uint8_t kNoHexDigit = 16;
constexpr auto kHexValues = [] {
  std::array<uint8_t, 256> values{};
  values.fill(kNoHexDigit);
  for (uint8_t i = 0; i < 10; ++i) values['0' + i] = i;
  for (uint8_t i = 0; i < 6; ++i) values['a' + i] = values['A' + i] = static_cast<uint8_t>(10 + i);
  return values;
}();

}  // namespace

std::string to_hex(std::string_view bytes) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string out;
  out.reserve(bytes.size() * 2);
  for (unsigned char c : bytes) {
    out += kDigits[c >> 4];
    out += kDigits[c & 15];
  }
  return out;
}

// All stored pages and results are read through it, and OpenSSL's decoder calls a function per
// digit.
Result<std::string> from_hex(std::string_view text) {
  const size_t size = text.size() / 2;
  std::string out(size, '\0');
  const auto* digits = reinterpret_cast<const unsigned char*>(text.data());
  char* bytes = out.data();
  const uint8_t* values = kHexValues.data();
  unsigned seen = 0;
  for (size_t i = 0; i < size; ++i) {
    const unsigned high = values[digits[2 * i]], low = values[digits[2 * i + 1]];
    seen |= high | low;
    bytes[i] = static_cast<char>(high << 4U | low);
  }
  if (seen >= kNoHexDigit || text.size() % 2 != 0)
    return fail(Code::kDataLoss, "the text is not hexadecimal");
  return out;
}

std::string Digest::hex() const { return to_hex(view()); }

Result<Digest> Digest::from_bytes(std::string_view bytes) {
  Digest digest;
  if (bytes.size() != digest.bytes.size())
    return fail(Code::kDataLoss, "a digest must have 32 bytes");
  std::copy(bytes.begin(), bytes.end(), digest.bytes.begin());
  return digest;
}

Digest sha256(std::string_view bytes) {
  Hasher hasher;
  hasher.add(bytes);
  return hasher.finish_sha256();
}

struct Hasher::State {
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  State() = default;
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() { EVP_MD_CTX_free(context); }
};

// One that was used is used again: making it took as long as hashing a record.
std::unique_ptr<Hasher::State>& Hasher::spare() {
  static thread_local std::unique_ptr<State> state;
  return state;
}

Hasher::Hasher(Kind kind) : state_(std::move(spare())) {
  if (state_ == nullptr) state_ = std::make_unique<State>();
  MUSTER_CHECK(EVP_DigestInit_ex(state_->context, algorithm_of(kind), nullptr) == 1);
}

Hasher::~Hasher() { spare() = std::move(state_); }

void Hasher::add(std::string_view bytes) {
  MUSTER_CHECK(EVP_DigestUpdate(state_->context, bytes.data(), bytes.size()) == 1);
}

void Hasher::add_field(std::string_view bytes) {
  uint64_t length = bytes.size();
  char prefix[8];
  for (char& c : prefix) {
    c = static_cast<char>(length & 255);
    length >>= 8;
  }
  add({prefix, sizeof prefix});
  add(bytes);
}

void Hasher::continue_from(const Hasher& other) {
  MUSTER_CHECK(EVP_MD_CTX_copy_ex(state_->context, other.state_->context) == 1);
}

std::string Hasher::finish() {
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  MUSTER_CHECK(EVP_DigestFinal_ex(state_->context, out, &size) == 1);
  return {reinterpret_cast<char*>(out), size};
}

Digest Hasher::finish_sha256() {
  Digest digest;
  MUSTER_CHECK(EVP_MD_CTX_get0_md(state_->context) == algorithm_of(Kind::kSha256));
  MUSTER_CHECK(EVP_DigestFinal_ex(state_->context, digest.bytes.data(), nullptr) == 1);
  return digest;
}

}  // namespace muster
