#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

// The error for benchmark data that cannot be fetched now. Only its code and its text cross the
// wire, so the client recognizes it by the text.
namespace muster::host {

inline constexpr std::string_view kDataUnavailable = "benchmark data is unavailable";

// `what` names the split; `why` is the cause.
inline Error data_unavailable_error(const std::string& what, const std::string& why) {
  return {Code::kTryLater, std::string(kDataUnavailable) + ": " + what +
                               "; connect the coordinator to the Hugging Face Hub, or give it a "
                               "copy with --data_dir (" +
                               why + ")"};
}

inline bool is_data_unavailable(const Error& error) {
  return error.code == Code::kTryLater && error.message.find(kDataUnavailable) != std::string::npos;
}

}  // namespace muster::host
