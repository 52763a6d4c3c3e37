#include "eval/item_facts.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <string_view>

#include "eval/thinking.h"

namespace muster::eval {
namespace {

uint64_t short_hash_of(std::string_view bytes) {
  uint64_t hash = 0;
  std::memcpy(&hash, sha256(bytes).bytes.data(), sizeof hash);
  return hash;
}

uint64_t prefix_hash_of(std::string_view context) {
  constexpr size_t kSharedPrefixBytes = 256;
  if (context.size() < kSharedPrefixBytes) return 0;
  return short_hash_of(context.substr(0, kSharedPrefixBytes));
}

void measure_images(const std::vector<Image>& images, ItemFacts& facts) {
  constexpr uint32_t kRefBytes = 48;
  if (images.empty()) return;
  std::string digests;
  for (const Image& image : images) digests += image.digest.view();
  facts.prefix_hash = short_hash_of(digests);
  facts.images = static_cast<uint32_t>(images.size());
  facts.image_bytes = static_cast<uint32_t>(image_bytes(images));
  facts.settings_bytes += kRefBytes * facts.images;
}

const char* end_of_format(const ThinkingFormat* format) {
  return format == nullptr ? nullptr : format->end;
}

void measure_generation(const Request& request, ItemFacts& facts) {
  constexpr size_t kScalarBytes = 128, kListEntryBytes = 5;
  const Generation& asked = request.generation;
  for (const std::string& stop : asked.until) facts.text_bytes += stop.size();
  const size_t entries =
      asked.until.size() + asked.end_tokens.size() + asked.suppressed_tokens.size();
  facts.settings_bytes +=
      kScalarBytes + asked.think_end.size() + asked.think_start.size() + entries * kListEntryBytes;
  facts.max_tokens = std::max(facts.max_tokens, asked.max_tokens);
  facts.thinks = asked.thinks();
  facts.likely_thinking_end = end_of_format(thinking_in_prompt(request.context, "").format);
}

}  // namespace

ItemFacts measure_item(const Item& item) {
  constexpr uint32_t kRequestFramingBytes = 20;
  ItemFacts facts{.doc_id = item.doc_id, .requests = static_cast<uint32_t>(item.requests.size())};
  facts.parent = item.parent;
  const std::string* context = nullptr;
  for (const Request& request : item.requests) {
    if (context == nullptr) {
      facts.prefix_hash = prefix_hash_of(request.context);
      facts.likely_thinking_end = end_of_format(format_before_answer(request.context));
    }
    if (context == nullptr || *context != request.context) {
      facts.text_bytes += request.context.size();
    }
    context = &request.context;
    facts.text_bytes += request.continuation.size();
    facts.settings_bytes += kRequestFramingBytes;
    facts.kind = std::max(facts.kind, request.kind);
    facts.lists_tokens |= request.lists_tokens;
    if (request.kind == Kind::kGenerate) measure_generation(request, facts);
    measure_images(request.images, facts);
  }
  return facts;
}

}  // namespace muster::eval
