#include "eval/pictures/image_preparer.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "eval/pictures/prepared_file.h"

namespace muster::eval {
namespace {

constexpr uint64_t kMaxPixelsInWork = 3 * kMaxImagePixels;

// The bytes that grown images may take. A chat template adds to the text later, such as the tools.
size_t room_for_images(size_t text_bytes) {
  constexpr size_t kTemplateBytes = size_t{256} << 10;
  return kMaxImageBytes - std::min(kMaxImageBytes, 2 * text_bytes + kTemplateBytes);
}

}  // namespace

ImagePreparer::Keep ImagePreparer::in_temporary_file() {
  return [file = BlobFile()](const std::string& bytes) mutable { return file.add(bytes); };
}

Status ImagePreparer::one_by_one(size_t count, size_t /*max_threads*/, const Work& work) {
  for (size_t index = 0; index < count; ++index) MUSTER_TRY_STATUS(work(index));
  return {};
}

size_t ImagePreparer::reduced_count() const {
  const auto is_reduced = [](const auto& entry) { return entry.second.is_reduced; };
  return static_cast<size_t>(std::ranges::count_if(known_, is_reduced));
}

Status ImagePreparer::prepare(std::span<const Prompt> prompts, const Locate& locate) {
  struct NewImage {
    size_t prompt;
    const Image* source;
    Known* known;
  };
  std::vector<NewImage> fresh;
  std::set<Digest> listed;
  for (size_t i = 0; i < prompts.size(); ++i) {
    for (const Image& image : *prompts[i].images) {
      Known& known = known_[image.digest];
      if (known.prepared.reader == nullptr && listed.insert(image.digest).second)
        fresh.push_back({i, &image, &known});
    }
  }
  const auto for_each_image = [&](size_t threads, const auto& work) {
    return for_each_(fresh.size(), threads, [&](size_t index) {
      const NewImage& image = fresh[index];
      return work(*image.source, *image.known).map_error([&](const Error& error) {
        return error.in(locate(image.prompt, image.source));
      });
    });
  };
  MUSTER_TRY_STATUS(for_each_image(SIZE_MAX, [](const Image& source, Known& known) -> Status {
    MUSTER_TRY(known.pixels, source.read().and_then(count_pixels));
    return {};
  }));
  for (size_t i = 0; i < prompts.size(); ++i) {
    if (const Status fits = check_limits(prompts[i]); !fits)
      return fail(fits.error().in(locate(i, nullptr)));
  }
  uint64_t largest = 1;
  for (const NewImage& image : fresh) largest = std::max(largest, image.known->pixels);
  MUSTER_TRY_STATUS(for_each_image(
      kMaxPixelsInWork / largest, [this](const Image& source, Known& known) -> Status {
        MUSTER_TRY(known.prepared,
                   convert(source, std::max<size_t>(source.size, room_for_images(0)), known));
        return {};
      }));
  for (size_t i = 0; i < prompts.size(); ++i) {
    if (const Status replaced = replace_images(prompts[i]); !replaced)
      return fail(replaced.error().in(locate(i, nullptr)));
  }
  return {};
}

Result<Image> ImagePreparer::convert(const Image& source, size_t max_bytes, Known& known) const {
  MUSTER_TRY(const std::string bytes, source.read());
  MUSTER_TRY(PreparedFile file, prepare_file(bytes, max_bytes));
  if (file.bytes == bytes) return source;
  Image image{.digest = sha256(file.bytes), .size = static_cast<uint32_t>(file.bytes.size())};
  // Removing metadata again is cheap, and spares the disk a copy of every photo.
  BlobReader reader = [source] { return source.read().map(without_metadata); };
  if (file.change != PreparedFile::Change::kOnlyMetadata) {
    known.is_reduced |= file.change == PreparedFile::Change::kReduced;
    MUSTER_TRY(reader, keep_(std::move(file.bytes)));
  }
  image.reader = std::make_shared<const BlobReader>(std::move(reader));
  return image;
}

Status ImagePreparer::check_limits(const Prompt& prompt) const {
  constexpr uint64_t kMegapixel = 1'000'000;
  const std::vector<Image>& images = *prompt.images;
  const size_t bytes = image_bytes(images) + prompt.text_bytes;
  if (images.size() > kMaxItemImages || (!images.empty() && bytes > kMaxImageBytes)) {
    return fail(Code::kDataLoss,
                fmt::format("its prompt has {} images and {} bytes, and the limits are {} images "
                            "and 8 MiB; use smaller or fewer images",
                            images.size(), bytes, kMaxItemImages));
  }
  uint64_t pixels = 0;
  for (const Image& image : images) pixels += known_.at(image.digest).pixels;
  if (pixels <= kMaxItemPixels) return {};
  return fail(Code::kDataLoss,
              fmt::format("its {} images have {} megapixels, and the limit is {}; use smaller or "
                          "fewer images",
                          images.size(), (pixels + kMegapixel - 1) / kMegapixel,
                          kMaxItemPixels / kMegapixel));
}

// If the prepared images exceed the prompt's room, those that have grown share what is left of it.
// None has to become smaller than its source, and the sources fit.
Status ImagePreparer::replace_images(const Prompt& prompt) {
  std::map<Digest, Image> sources, chosen;
  for (const Image& image : *prompt.images) sources.emplace(image.digest, image);
  size_t spare = room_for_images(prompt.text_bytes), growth = 0;
  for (const auto& [digest, source] : sources) {
    const Image& prepared = chosen[digest] = known_.at(digest).prepared;
    const size_t least = std::min(source.size, prepared.size);
    spare -= std::min(spare, least);
    growth += prepared.size - least;
  }
  for (const auto& [digest, source] : sources) {
    Image& prepared = chosen[digest];
    if (growth <= spare || prepared.size <= source.size) continue;
    const size_t share = (prepared.size - source.size) * spare / growth;
    MUSTER_TRY(prepared, convert(source, source.size + share, known_.at(digest)));
  }
  for (Image& image : *prompt.images) {
    const Digest name = image.name();
    image = chosen.at(image.digest);
    image.original = name == image.digest ? std::nullopt : std::optional(name);
  }
  return {};
}

}  // namespace muster::eval
