#include "eval/bundle.h"

#include <array>
#include <string>

#include "base/installed_file.h"

namespace muster::eval {
namespace {

// A job's id does not cover the rows, so every installation must have exactly these.
constexpr const char* kBundleSha256 =
    "d43b5a439ba5c211c7df89913805d25ee70b7c4477278a1bfdcad1f14766a0de";

struct BundlePart {
  std::string_view name;
  size_t bytes;
};
// In the order in which CMakeLists.txt joins them.
constexpr std::array<BundlePart, 3> kBundleParts = {
    {{"tinyMMLU.jsonl", 62'192}, {"tinyHellaswag.jsonl", 92'970}, {"mmlu_dev.jsonl", 118'325}}};

Result<std::string_view> bundle_text() {
  auto text = installed_file(kBundleFile, kBundleSha256);
  if (text) return text;
  const char* problem = text.error().code == Code::kNotFound
                            ? "is not installed (downloads and images for workers omit it)"
                            : "is damaged or unreadable";
  return fail(Code::kUnsupported,
              std::string("tinyMMLU and tinyHellaswag need ") + kBundleFile + ", which " + problem +
                  "; install a full package of muster, or copy the file from a package's "
                  "share/muster to the directory of the muster program");
}

}  // namespace

Status check_bundle() {
  MUSTER_TRY_STATUS(bundle_text());
  return {};
}

Result<std::string_view> bundled(std::string_view name) {
  MUSTER_TRY(std::string_view rest, bundle_text());
  for (const BundlePart& part : kBundleParts) {
    if (part.name == name) return rest.substr(0, part.bytes);
    rest.remove_prefix(part.bytes);
  }
  return std::string_view();
}

}  // namespace muster::eval
