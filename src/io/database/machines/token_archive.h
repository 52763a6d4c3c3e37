#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/database/schema/shared_connection.h"
#include "wire/pb.h"

namespace muster::io {

// The pool's tokens, as its server wrote them: of a person, and by the word that he shows. Writes
// nothing but when a program asked by one last. Errors are SharedConnection's.
class TokenArchive {
 public:
  static constexpr int64_t kNoteEveryMs = 60'000;

  // The connection outlives the object.
  explicit TokenArchive(SharedConnection& connection) : connection_(connection) {}

  struct Place {
    int64_t ms = 0;
    std::string id;
  };
  // Those of an owner for this role, the newest first.
  Result<std::vector<pb::TokenRow>> list(const std::string& owner, pb::PoolRole role,
                                         const std::optional<Place>& before, size_t most);
  // Everybody's, whatever for. `good_ms`: only those that give access then
  // (wire/records/token_access.h); none: all.
  Result<std::vector<pb::TokenRow>> list_all(std::optional<int64_t> good_ms,
                                             const std::optional<Place>& before, size_t most);
  // The ids of an owner's tokens that are not revoked, for any role.
  Result<std::vector<std::string>> unrevoked_ids(const std::string& owner);
  // How many of an owner's have let somebody in, whatever for.
  Result<int64_t> count_used(const std::string& owner);
  Result<std::optional<pb::TokenRow>> find(const std::string& id);
  // None: it is no word of a token that would let somebody in now.
  Result<std::optional<pb::TokenRow>> find_good(std::string_view word, int64_t now_ms);
  // That a program asks by this one: written once in kNoteEveryMs.
  Status note_use(const std::string& id, int64_t now_ms);
  // When programs asked by an owner's last (Unix time), by their ids; the others are not in it.
  Result<std::map<std::string, int64_t>> last_uses(const std::string& owner);

  // How the word of this token begins: that much of it is its id.
  static std::string beginning_of(const std::string& id);

 private:
  Result<std::vector<pb::TokenRow>> read(const std::string& where,
                                         const std::vector<std::string>& values,
                                         const std::optional<Place>& before, size_t most);

  SharedConnection& connection_;
};

}  // namespace muster::io
