#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/rng.h"
#include "eval/images/files_for_test.h"
#include "eval/images/image_file.h"
#include "eval/pictures/image_preparer.h"
#include "eval/pictures/jpeg_file.h"
#include "eval/pictures/png_file.h"
#include "eval/pictures/prepared_file.h"

namespace muster::eval {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using Change = PreparedFile::Change;

Picture noise(PixelSize size, uint64_t seed = 1) {
  Picture picture(size, 3);
  Rng rng(seed);
  for (uint8_t& sample : picture.samples) sample = static_cast<uint8_t>(rng.below(256));
  return picture;
}

std::string png_of(const Picture& picture) { return encode_png(picture, kMaxImageBytes).value(); }
std::string jpeg_of(const Picture& picture, int quality = 90) {
  return encode_jpeg(picture, {quality, true}, kMaxImageBytes).value();
}

std::string exif_with(int orientation) {
  return "MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0"s + static_cast<char>(orientation) +
         std::string(6, '\0') + "a secret position";
}

std::string segment(char code, const std::string& data) {
  return "\xff"s + code + big_endian_for_test(static_cast<uint32_t>(data.size() + 2), 2) + data;
}

std::string turned_jpeg(std::string file, int orientation) {
  return file.insert(2, segment('\xe1', "Exif\0\0"s + exif_with(orientation)));
}

// It comes after the pixels, where some programs write it.
std::string with_chunk(std::string file, const std::string& chunk) {
  return file.insert(file.size() - 12, png_chunk_for_test(chunk));
}

TEST(Pictures, AnUprightFileLosesOnlyItsMetadata) {
  const std::string jpeg = jpeg_of(noise({40, 30})), png = png_of(noise({40, 30}));
  std::string photo = turned_jpeg(jpeg, 1);
  photo.insert(photo.size() - 2, segment('\xfe', "a comment after the scan"));
  photo.insert(2, segment('\xe2', jpeg_of(noise({4, 3}))) + segment('\xe0', "JFXX a thumbnail"));
  const std::string drawing = with_chunk(with_chunk(png, "tEXtAuthor"), "eXIf" + exif_with(1));
  for (const auto& [file, bare] : {std::pair(photo + turned_jpeg(jpeg, 6), jpeg),
                                   std::pair(drawing + "a trailer", png), std::pair(png, png)}) {
    const PreparedFile prepared = prepare_file(file, file.size()).value();
    EXPECT_EQ(prepared.change, Change::kOnlyMetadata);
    EXPECT_TRUE(prepared.bytes == bare && without_metadata(file) == bare);
  }
}

TEST(Pictures, EveryOrientationBecomesUpright) {
  Picture stored({3, 2}, 1);
  stored.samples = {1, 2, 3, 4, 5, 6};
  const std::vector<uint8_t> shown[] = {{1, 2, 3, 4, 5, 6}, {3, 2, 1, 6, 5, 4}, {6, 5, 4, 3, 2, 1},
                                        {4, 5, 6, 1, 2, 3}, {1, 4, 2, 5, 3, 6}, {4, 1, 5, 2, 6, 3},
                                        {6, 3, 5, 2, 4, 1}, {3, 6, 2, 5, 1, 4}, {1, 2, 3, 4, 5, 6}};
  for (int orientation = 1; orientation <= 9; ++orientation) {
    const std::string file = with_chunk(png_of(stored), "eXIf" + exif_with(orientation));
    const Picture picture = decode_png(prepare_file(file, 1000).value().bytes).value().picture;
    EXPECT_EQ(picture.samples, shown[orientation - 1]) << orientation;
    EXPECT_EQ(picture.size.width, orientation >= 5 && orientation <= 8 ? 2U : 3U);
  }
}

TEST(Pictures, TransparencyBecomesWhite) {
  Picture picture({3, 1}, 2);
  picture.samples = {0, 0, 0, 128, 0, 255};
  EXPECT_TRUE(put_on_white(picture));
  EXPECT_THAT(picture.samples, ElementsAre(255, 127, 0));
  EXPECT_FALSE(put_on_white(picture));
}

TEST(Pictures, NoBeginningOfAFilePasses) {
  for (const std::string& file : {png_of(noise({3, 2})), turned_jpeg(jpeg_of(noise({3, 2})), 1)}) {
    for (size_t size = 8; size < file.size(); ++size)
      EXPECT_THAT(prepare_file(file.substr(0, size), size).error().message, HasSubstr("cut off"));
  }
}

TEST(Pictures, LostPixelsAreFound) {
  const std::string png = png_of(noise({3, 2}));
  for (size_t at = 0; at < png.size(); ++at) {
    std::string changed = png;
    changed[at] ^= 4;
    EXPECT_FALSE(prepare_file(changed, png.size())) << at;
  }
  std::string jpeg = jpeg_of(noise({64, 64}));
  jpeg.erase(jpeg.size() - 1000, 900);
  EXPECT_THAT(prepare_file(jpeg, jpeg.size()).error().message, HasSubstr("damaged"));
}

TEST(Pictures, HaveAtMostFortyMegapixels) {
  EXPECT_EQ(count_pixels(png_for_test(8000, 5000)), 40'000'000U);
  EXPECT_THAT(count_pixels(png_for_test(8000, 5001)).error().message, HasSubstr("8000 x 5001"));
  EXPECT_FALSE(count_pixels(png_for_test(0, 5)));
  EXPECT_FALSE(count_pixels(png_for_test(1U << 16, 1U << 16)));  // The product has 33 bits.
}

TEST(Pictures, ATurnedJpegStaysOneWithinAnyBudget) {
  for (const int quality : {5, 50, 98}) {
    const std::string file = turned_jpeg(jpeg_of(noise({70, 50}), quality), 6);
    EXPECT_LE(prepare_file(file, file.size()).value().bytes.size(), file.size()) << quality;
    const PreparedFile best = prepare_file(file, kMaxImageBytes).value();
    EXPECT_EQ(best.change, Change::kEncoded);
    EXPECT_EQ(size_of_jpeg(best.bytes).value().width, 50U);
    EXPECT_THAT(best.bytes, testing::Not(HasSubstr("secret")));
  }
}

Status prepare_one(ImagePreparer& preparer, std::vector<Image>& images, size_t text_bytes) {
  const ImagePreparer::Prompt prompt{&images, text_bytes};
  return preparer.prepare({&prompt, 1}, [](size_t, const Image* image) {
    return image == nullptr ? "the prompt" : "the image";
  });
}

TEST(ImagePreparer, NeverTakesAPromptOverItsLimit) {
  const std::vector<Image> sources = {
      image_in_memory(turned_jpeg(jpeg_of(noise({200, 100}, 1), 60), 8)),
      image_in_memory(turned_jpeg(jpeg_of(noise({100, 100}, 2), 60), 3)),
      image_in_memory(png_of(noise({50, 50})))};
  ImagePreparer preparer;
  std::vector<Image> roomy = sources, tight = sources, over = sources;
  ASSERT_TRUE(prepare_one(preparer, roomy, 0));
  EXPECT_GT(image_bytes(roomy), image_bytes(sources));
  EXPECT_EQ(preparer.reduced_count(), 0U);
  const size_t longest_text = kMaxImageBytes - image_bytes(sources);
  ASSERT_TRUE(prepare_one(preparer, tight, longest_text));
  EXPECT_LE(image_bytes(tight), image_bytes(sources));
  EXPECT_EQ(preparer.reduced_count(), 2U);
  EXPECT_EQ(tight[2], sources[2]);
  for (size_t i = 0; i < sources.size(); ++i) {
    EXPECT_EQ(tight[i].name(), sources[i].digest);
    EXPECT_EQ(sha256(tight[i].read().value()), tight[i].digest);
  }
  EXPECT_THAT(prepare_one(preparer, over, longest_text + 1).error().message, HasSubstr("8 MiB"));

  std::vector<Image> again = roomy;
  ASSERT_TRUE(prepare_one(preparer, again, 0));
  EXPECT_EQ(again, roomy) << "a judge prepares a run's images once more";
}

TEST(ImagePreparer, RefusesTooManyPixelsBeforeItDecodes) {
  ImagePreparer preparer;
  std::vector<Image> images(9, image_in_memory(png_for_test(8000, 5000)));
  EXPECT_THAT(prepare_one(preparer, images, 0).error().message,
              HasSubstr("the prompt: its 9 images have 360 megapixels, and the limit is 320"));
  images.pop_back();
  EXPECT_THAT(prepare_one(preparer, images, 0).error().message,
              HasSubstr("the image: it is damaged"));
}

}  // namespace
}  // namespace muster::eval
