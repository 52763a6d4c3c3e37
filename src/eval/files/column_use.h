#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace muster::eval::files {

// Ends each refusal of a file's images.
inline constexpr char kWithoutImages[] = ", or pass --image_column '' to ask without images";

struct ImageUse {
  std::optional<std::vector<std::string>> columns{};  // Of --image_column. Empty: no images.
  std::string receivers{};    // Such as "the pool's server and lenders". Empty: they stay here.
  bool needs_columns = true;  // Otherwise a file may lack any of `columns`.
  bool reach_own_nodes =
      false;  // The user has named machines that compute, which needs no consent.

  [[nodiscard]] bool leaves_machine() const { return !receivers.empty(); }
  [[nodiscard]] bool is_off() const { return columns && columns->empty(); }
};

// Who chooses the form of a file's prompts. See question_form.h.
enum class Asking : uint8_t {
  kAsTyped,  // The user has turned the chat template on or off.
  kAuto,     // --apply_chat_template auto.
  kDefault,  // The same, with two exceptions.
};

// What a command wants of a file's columns. A task file cannot set any of it, because it decides
// what leaves the user's machine.
struct ColumnUse {
  std::vector<std::string> named{};  // These must exist, and are kept with the items.
  bool keeps_all = false;            // So is every column without a meaning.
  // The file may lack targets although an unused column could be a misnamed one.
  bool needs_no_targets = false;
  std::vector<std::string> optional{};  // Like `named`, if the file has them.
  bool has_rubric = false;
  bool has_judge = false;
  bool asks_with_letters = false;  // See lettered_choices.h.
  Asking asking = Asking::kAsTyped;
  ImageUse images{};
};

}  // namespace muster::eval::files
