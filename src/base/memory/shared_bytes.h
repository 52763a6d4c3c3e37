#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace muster {

// Immutable bytes that are cheap to copy. They may be mapped from a file (base/disk/spool.h), which
// their reader cannot tell, so a role may hold more of them than fits in memory.
class SharedBytes {
 public:
  SharedBytes() = default;
  explicit SharedBytes(std::string bytes) {
    auto owned = std::make_shared<const std::string>(std::move(bytes));
    view_ = *owned;
    owner_ = std::move(owned);
  }
  // `view` is valid for as long as `owner` lives.
  SharedBytes(std::shared_ptr<const void> owner, std::string_view view)
      : owner_(std::move(owner)), view_(view) {}

  [[nodiscard]] std::string_view view() const { return view_; }
  [[nodiscard]] SharedBytes part(size_t offset, size_t size) const {
    return {owner_, view_.substr(offset, size)};
  }

 private:
  std::shared_ptr<const void> owner_;
  std::string_view view_;
};

}  // namespace muster
