#include "eval/files/images/image_cells.h"

#include <algorithm>
#include <climits>
#include <memory>
#include <string_view>
#include <utility>

#include "base/lower_case.h"
#include "base/printable.h"
#include "eval/files/conversation.h"
#include "eval/files/messages.h"
#include "eval/images/data_url.h"
#include "eval/images/image_file.h"
#include "eval/images/markers.h"
#include "eval/text.h"
#include "eval/values/lists.h"

namespace muster::eval::files {
namespace {

using ImageForm = ImageReference::Form;

// Under which an object has its image. The Hub's `path` is only a name if there are `bytes`.
constexpr const char* kImageKeys[] = {"bytes",  "image_url", "image", "url",   "path",
                                      "source", "data",      "src",   "base64"};
constexpr std::string_view kImageExtensions[] = {".png", ".jpg",  ".jpeg", ".jfif", ".webp", ".gif",
                                                 ".bmp", ".tiff", ".tif",  ".heic", ".avif"};

bool is_binary_value(const Json& value) {
  const Json& range = get_or_null(value, kBinaryValueKey);
  return range.is_array() && range.size() == 2 && range[0].is_number_unsigned() &&
         range[1].is_number_unsigned();
}

// It reads at most `max_bytes`.
BlobReader binary_reader(const Json& value, size_t max_bytes, const ImageSources& sources) {
  const Json& range = value[kBinaryValueKey];
  return sources.binary_values.part(range[0].get<size_t>(),
                                    std::min(range[1].get<size_t>(), max_bytes));
}

Status add_image_references(const Json& cell, const std::string& name,
                            std::vector<ImageReference>& all);

Status add_image_text(std::string text, const std::string& name, std::vector<ImageReference>& all) {
  if (text.empty() || text == "None" || text == "null") return {};
  if (text.starts_with("{'bytes': b") || text.starts_with("[{'bytes': b")) {
    all.push_back({ImageForm::kPrinted, nullptr, name});
    return {};
  }
  if (const Json list =
          text.front() == '[' || text.front() == '{' ? values::structure_in(text) : Json();
      list.is_structured())
    return add_image_references(list, name, all);
  if (text.starts_with("data:") || is_inline_image(text)) {
    all.push_back({ImageForm::kText, std::move(text), name});
    return {};
  }
  if (text.starts_with("file://")) text.erase(0, std::string_view("file://").size());
  const bool is_address = text.find("://") != std::string::npos;
  all.push_back({is_address ? ImageForm::kAddress : ImageForm::kPath, text, text});
  return {};
}

Status add_image_references(const Json& cell, const std::string& name,
                            std::vector<ImageReference>& all) {
  if (cell.is_null()) return {};
  if (cell.is_string()) return add_image_text(strip(cell.get_ref<const std::string&>()), name, all);
  if (is_binary_value(cell)) {
    all.push_back({ImageForm::kBinary, cell, name});
    return {};
  }
  if (cell.is_array()) {
    bool has_gap = false;
    for (const Json& one : cell) {
      const size_t first = all.size();
      MUSTER_TRY_STATUS(add_image_references(one, name, all));
      has_gap |= all.size() == first;
      if (all.size() > first) all[first].follows_gap |= has_gap;
    }
    return {};
  }
  const auto is_empty = [](const Json& value) { return value.is_null() || value == ""; };
  for (const char* key : kImageKeys) {
    if (const Json& value = get_or_null(cell, key); !is_empty(value))
      return add_image_references(value, get_string(cell, "path").value_or(name), all);
  }
  if (cell.is_object() && std::all_of(cell.begin(), cell.end(), is_empty)) return {};
  return bad_file("expected the path or the data URL of an image");
}

Result<Image> load_image(const ImageReference& reference, bool is_confined, ImageSources& sources) {
  if (reference.follows_gap)
    return bad_file("an empty entry precedes it in its list; fill or remove that entry");
  if (reference.form == ImageForm::kAddress)
    return bad_file("it is an address, and muster fetches none; download it and give its path");
  if (reference.form == ImageForm::kPrinted)
    return bad_file("it is Python's text for bytes; save the table as Parquet instead");
  if (reference.form == ImageForm::kPath)
    return sources.open(reference.value.get<std::string>(), is_confined);
  BlobReader reader;
  if (reference.form == ImageForm::kBinary)
    reader = binary_reader(reference.value, kMaxImageBytes + 1, sources);
  MUSTER_TRY(
      const std::string bytes,
      reader ? reader() : decode_inline_image(reference.value.get_ref<const std::string&>()));
  Image image = image_of(bytes, reader);
  if (reader || sources.images.contains(image.digest)) return image;
  MUSTER_TRY(reader, sources.decoded.add(bytes));
  return Image{image.digest, image.size, std::make_shared<const BlobReader>(std::move(reader))};
}

}  // namespace

Result<std::vector<ImageReference>> image_references(const Json& cell) {
  std::vector<ImageReference> all;
  MUSTER_TRY_STATUS(add_image_references(cell, "", all));
  return all;
}

bool looks_like_image(const ImageReference& reference, const ImageSources& sources) {
  constexpr size_t kSignatureBytes = 16;
  if (reference.form == ImageForm::kPrinted) return true;
  if (reference.form == ImageForm::kText)
    return is_inline_image(reference.value.get_ref<const std::string&>());
  if (reference.form == ImageForm::kBinary &&
      !image_type_of(binary_reader(reference.value, kSignatureBytes, sources)().value_or(""))
           .empty())
    return true;
  std::string name = lower(reference.name);
  if (reference.form == ImageForm::kAddress) name.erase(std::min(name.find('?'), name.size()));
  return name.find('\n') == std::string::npos &&
         std::ranges::any_of(kImageExtensions,
                             [&](std::string_view extension) { return name.ends_with(extension); });
}

bool may_be_name(const ImageReference& reference, const ImageSources& sources) {
  if (reference.form != ImageForm::kPath) return reference.form == ImageForm::kAddress;
  const auto image = sources.open(reference.value.get<std::string>(), /*is_confined=*/true);
  return image ? sources.images.contains(image->digest) : image.error().code == Code::kNotFound;
}

std::string unloaded_file_in(const Json& cell, const ImageSources& sources) {
  if (cell.is_structured()) {
    for (const Json& part : cell) {
      if (std::string path = unloaded_file_in(part, sources); !path.empty()) return path;
    }
  }
  const auto* text = cell.get_ptr<const std::string*>();
  for (size_t dot = 0; text != nullptr && (dot = text->find('.', dot)) != text->npos; ++dot) {
    const std::string ending = lower(text->substr(dot, std::string_view(".jpeg").size()));
    const auto* extension = std::ranges::find_if(
        kImageExtensions, [&](std::string_view one) { return ending.starts_with(one); });
    if (extension == std::end(kImageExtensions)) continue;
    // A path begins after markup or a quote, and may have spaces.
    const size_t from = dot - std::min<size_t>(dot, NAME_MAX);
    std::string path = text->substr(from, dot + extension->size() - from);
    path.erase(0, path.find_last_of("\"'(=>\n") + 1);
    const auto image = sources.open(path, /*is_confined=*/true);
    if (image && !sources.images.contains(image->digest)) return path;
  }
  return "";
}

Result<std::string> load_images(const std::vector<ImageReference>& references,
                                const std::string& place, bool is_confined, ImageSources& sources) {
  std::string markers;
  for (const ImageReference& reference : references) {
    const std::string label =
        reference.name.empty() ? "image " + std::to_string(markers.size() / kImageMarkerBytes + 1)
                               : "the image '" + printable(reference.name, 200) + "'";
    Result<Image> image = load_image(reference, is_confined, sources);
    if (!image) {
      if (image.error().code == Code::kNotFound) image.error().code = Code::kDataLoss;
      return fail(image.error().in(label));
    }
    sources.images.emplace(image->digest, *image);
    sources.places.try_emplace(image->digest, std::string(place).append(": ").append(label));
    markers += image_marker(image->digest);
  }
  return markers;
}

Json without_binary_values(Json cell) {
  if (is_binary_value(cell)) return nullptr;
  if (!cell.is_structured()) return cell;
  for (Json& part : cell) part = without_binary_values(std::move(part));
  return cell;
}

}  // namespace muster::eval::files
