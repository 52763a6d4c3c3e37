#include <gtest/gtest.h>

#include <set>
#include <string>

#include "eval/images/data_url.h"
#include "eval/images/files_for_test.h"
#include "eval/images/markers.h"
#include "eval/item.h"

namespace muster::eval {
namespace {

TEST(Images, Base64MayHaveLineBreaksAndLackItsPadding) {
  for (const char* end : {"", "a", "ab"}) {
    const std::string file = png_for_test(3, 2) + end;
    std::string text = to_base64(file);
    EXPECT_EQ(decode_inline_image(to_data_url(file)), file);
    EXPECT_TRUE(is_inline_image(text));
    std::erase(text, '=');
    EXPECT_EQ(decode_inline_image(text.insert(40, "\r\n")), file);
    EXPECT_FALSE(decode_inline_image(text.insert(30, "!")));
  }
  EXPECT_FALSE(is_inline_image(to_base64(std::string(100, 'x'))));
}

TEST(Images, OnlyAWholeMarkerCounts) {
  const std::string marker = image_marker(sha256("a")), text = "<image:" + marker + "x" + marker;
  EXPECT_EQ(replace_image_markers(text, "_"), "<image:_x_");
  EXPECT_FALSE(find_image_marker(marker.substr(0, marker.size() - 1) + " >"));
  for (size_t at = 0; at <= text.size(); ++at) {
    const size_t start = at > 7 && at < 79 ? 7 : at > 80 && at < text.size() ? 80 : at;
    EXPECT_EQ(outside_image_marker(text, at), start);
  }
}

TEST(Images, TellEqualPromptsApart) {
  const auto item_with = [](std::vector<Image> images) {
    return Item{
        .requests = {{.context = "?", .kind = Kind::kGenerate, .images = std::move(images)}}};
  };
  const Image a{sha256("a"), 1}, b{sha256("b"), 1};
  std::set<Digest> digests;
  for (const Item& item :
       {item_with({}), item_with({a}), item_with({b}), item_with({a, b}), item_with({b, a})}) {
    digests.insert(request_digest(item.requests));
    digests.insert(sample_digests(item.requests, 2).back());
  }
  EXPECT_EQ(digests.size(), 10U);
}

}  // namespace
}  // namespace muster::eval
