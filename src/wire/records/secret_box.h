#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

namespace muster::wire {

// 32 bytes. The fields have length prefixes and a fixed number per purpose, so extending one hash
// never gives another valid one.
std::string derive_secret(std::string_view secret, std::initializer_list<std::string_view> fields);

// XSalsa20-Poly1305. A role has no source of randomness, so the nonce is a keyed hash of the text.
std::string encrypt_box(std::string_view plain, std::string_view key);
// Nothing if the key is wrong or the box is damaged.
std::optional<std::string> decrypt_box(std::string_view box, std::string_view key);

}  // namespace muster::wire
