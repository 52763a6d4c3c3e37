#include "wire/pages/page_item.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "base/printable.h"
#include "eval/generation_settings.h"
#include "wire/generation_limits.h"
#include "wire/pages/item_requests.h"
#include "wire/pages/page_parts.h"

namespace muster::wire {
namespace {

constexpr int kMaxRequestsOfItem = 256;
constexpr size_t kMaxPageItemBytes = kMostPageBytes - 4;  // A page adds a tag and a length.
// Estimates of what an unpacked request, and a value of a parsed document, take beside their text.
constexpr size_t kMemoryPerRequest = 256, kMemoryPerValue = 64;
constexpr char kShortenItem[] = "; shorten it or use fewer few-shot examples";

Status refuse_item(std::string why) { return fail(Code::kUnsupported, std::move(why)); }

Status check_at_most(size_t value, size_t limit, const char* subject, const char* unit,
                     const char* remedy = "") {
  if (value <= limit) return {};
  return refuse_item(std::string(subject) + " has " + std::to_string(value) + " " + unit +
                     "; the limit is " + std::to_string(limit) + remedy);
}

Status check_stops(const pb::Generation& generation) {
  MUSTER_TRY_STATUS(check_at_most(static_cast<size_t>(generation.until_size()), kMaxStopStrings,
                                  "until", "stop strings"));
  for (const std::string& stop : generation.until()) {
    if (stop.empty() || !is_utf8(stop)) return refuse_item("a stop string is empty or not UTF-8");
    MUSTER_TRY_STATUS(check_at_most(stop.size(), kMaxStopStringBytes, "a stop string", "bytes"));
  }
  return {};
}

Status check_think_end(const pb::Generation& generation) {
  const bool has_both = generation.has_think_end_id() && !generation.think_end().empty();
  if (has_both || generation.think_end_id() >= kTokenIdLimit || !is_utf8(generation.think_end())) {
    return refuse_item("think_end_token must be a string or a token id");
  }
  const std::string& start = generation.think_start();
  if (start.empty() != (generation.plain_tokens() == 0) || !is_utf8(start) ||
      generation.plain_tokens() > generation.max_tokens())
    return refuse_item("the opening of the thinking needs a limit for other texts");
  return check_at_most(std::max(generation.think_end().size(), start.size()), kMaxThinkEndBytes,
                       "think_end_token", "bytes");
}

Status check_page_generation(const pb::Generation& generation) {
  if (generation.max_tokens() < 1 || generation.max_tokens() > kMaxGeneratedTokens) {
    return refuse_item("max_tokens is " + std::to_string(generation.max_tokens()) +
                       "; it must be from 1 to " + std::to_string(kMaxGeneratedTokens));
  }
  const eval::Generation settings = from_message(generation);
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    if (setting.valid.contains(setting.get(settings).value_or(setting.neutral))) continue;
    return refuse_item(std::string(setting.name) + " must be " + setting.valid.text);
  }
  MUSTER_TRY_STATUS(check_at_most(settings.suppressed_tokens.size(), kMaxSuppressedTokens,
                                  "suppress_tokens", "tokens"));
  MUSTER_TRY_STATUS(check_think_end(generation));
  MUSTER_TRY_STATUS(check_stops(generation));
  return check_at_most(static_cast<size_t>(generation.end_tokens_size()), kMaxEndTokens,
                       "the request", "end tokens");
}

Status check_image_refs(const pb::Request& request) {
  if (!request.images().empty() && request.kind() != pb::REQUEST_KIND_GENERATE)
    return refuse_item("only a request that generates text can have images");
  for (const pb::ImageRef& ref : request.images()) {
    if (!Digest::from_bytes(ref.digest()) || ref.size() == 0)
      return refuse_item("an image needs a digest and a size");
  }
  return check_at_most(static_cast<size_t>(request.images_size()), eval::kMaxItemImages, "the item",
                       "images");
}

Status check_page_request(const pb::Request& request) {
  MUSTER_TRY_STATUS(check_image_refs(request));
  if (!is_utf8(request.context()) || !is_utf8(request.continuation())) {
    return refuse_item("a request is not valid UTF-8");
  }
  if (request.has_generation() != (request.kind() == pb::REQUEST_KIND_GENERATE)) {
    return refuse_item("generation settings belong to exactly the requests that generate text");
  }
  switch (request.kind()) {
    case pb::REQUEST_KIND_LOGLIKELIHOOD:
      return request.continuation().empty() ? refuse_item("a continuation is empty") : Status();
    case pb::REQUEST_KIND_ROLLING:
      return request.context().empty() ? Status() : refuse_item("a rolling request has a context");
    case pb::REQUEST_KIND_GENERATE:
      if (!request.continuation().empty()) return refuse_item("a generation has a continuation");
      return check_page_generation(request.generation());
    default:
      return refuse_item("a request has an unknown kind");
  }
}

size_t text_bytes_of(const PackedRequests& requests) {
  size_t bytes = 0;
  for (const pb::Request& request : requests) {
    bytes += request.context().size() + request.continuation().size();
    for (const std::string& stop : request.generation().until()) bytes += stop.size();
  }
  return bytes;
}

Status check_page_requests(const PackedRequests& requests) {
  if (requests.empty()) return refuse_item("the item has no requests");
  MUSTER_TRY_STATUS(check_at_most(static_cast<size_t>(requests.size()), kMaxRequestsOfItem,
                                  "the item", "requests"));
  for (const pb::Request& request : requests) {
    MUSTER_TRY_STATUS(check_page_request(request));
    if (request.lists_tokens() &&
        (requests.size() > 1 || request.kind() != pb::REQUEST_KIND_LOGLIKELIHOOD))
      return refuse_item("token lists belong to an item with one loglikelihood request");
    if (requests.size() > 1 && request.kind() != pb::REQUEST_KIND_LOGLIKELIHOOD) {
      return refuse_item("an item with a rolling or generating request can have no other request");
    }
  }
  const size_t text = text_bytes_of(requests);
  MUSTER_TRY_STATUS(
      check_at_most(text, kMaxItemTextBytes, "the item", "bytes of requests", kShortenItem));
  return check_at_most(text + eval::image_bytes(images_of(requests[0])), kMaxItemTextBytes,
                       "the item", "bytes with its images", "; scale them down");
}

size_t unpacked_memory(const pb::PageItem& item) {
  const auto begins_value = [](char c) { return c == ',' || c == '[' || c == '{'; };
  const auto values = static_cast<size_t>(std::ranges::count_if(item.doc(), begins_value) +
                                          std::ranges::count_if(item.messages(), begins_value) +
                                          std::ranges::count_if(item.columns(), begins_value));
  const auto numbers = static_cast<size_t>(item.lengths_size()) + item.labels_size();
  size_t bytes = item.doc().size() + item.messages().size() + item.columns().size() +
                 item.target().size() + values * kMemoryPerValue + numbers * sizeof(int64_t);
  size_t context = 0;
  for (const pb::Request& request : item.requests()) {
    if (request.has_context()) context = request.context().size();
    bytes += kMemoryPerRequest + context + request.continuation().size();
  }
  return bytes;
}

}  // namespace

Status check_task_name(std::string_view name) {
  if (!name.empty() && printable(name, kMaxTaskNameBytes) == name) return {};
  return refuse_item("the task name '" + printable(name, 100) + "' must have 1 to " +
                     std::to_string(kMaxTaskNameBytes) + " bytes and no control characters");
}

void set_original_images(const std::vector<eval::Image>& images, pb::PageItem& item) {
  const auto is_changed = [](const eval::Image& image) { return image.original.has_value(); };
  if (std::ranges::none_of(images, is_changed)) return;
  for (const eval::Image& image : images)
    item.add_original_images(std::string(image.name().view()));
}

pb::PageItem to_page_item(const eval::Item& item) {
  pb::PageItem out;
  out.set_doc_id(item.doc_id);
  pack_requests(item.requests, *out.mutable_requests());
  if (!item.requests.empty()) set_original_images(item.requests.front().images, out);
  out.mutable_lengths()->Add(item.lengths.begin(), item.lengths.end());
  out.set_gold(item.gold);
  if (!item.doc.is_null())
    out.set_doc(item.doc.dump(-1, ' ', false, Json::error_handler_t::replace));
  out.set_target(item.target);
  out.mutable_labels()->Add(item.labels.begin(), item.labels.end());
  out.set_words(item.words);
  out.set_bytes(item.bytes);
  out.set_examples_bytes(item.examples_bytes);
  if (item.parent) out.set_parent(*item.parent);
  if (!item.messages.is_null()) {
    out.set_messages(item.messages.dump(-1, ' ', false, Json::error_handler_t::replace));
    if (out.ByteSizeLong() > kMaxPageItemBytes) out.clear_messages();  // It is only shown.
  }
  if (!item.columns.empty())
    out.set_columns(item.columns.dump(-1, ' ', false, Json::error_handler_t::replace));
  return out;
}

Status check_page_item(const pb::PageItem& item) {
  if (std::min({item.doc_id(), item.words(), item.bytes(), item.examples_bytes()}) < 0) {
    return refuse_item("doc_id or a size is negative");
  }
  if (item.shared_context_bytes() > 0 || item.shared_messages_bytes() > 0)
    return refuse_item("the item lacks the text that it shares with its parent");
  if (!is_utf8(item.target())) return refuse_item("the target is not valid UTF-8");
  MUSTER_TRY_STATUS(check_page_requests(item.requests()));
  MUSTER_TRY_STATUS(check_at_most(item.ByteSizeLong(), kMaxStoredItemBytes, "the item",
                                  "bytes with its document and target", kShortenItem));
  return check_at_most(unpacked_memory(item), kMaxUnpackedItemBytes, "the item",
                       "bytes once it is unpacked", "; shorten it or use fewer choices");
}

Result<eval::Item> from_page_item(const pb::PageItem& item) {
  eval::Item out{.doc_id = item.doc_id(),
                 .requests = unpack_requests(item.requests()),
                 .lengths = {item.lengths().begin(), item.lengths().end()},
                 .gold = item.gold(),
                 .target = item.target(),
                 .labels = {item.labels().begin(), item.labels().end()},
                 .words = item.words(),
                 .bytes = item.bytes(),
                 .examples_bytes = item.examples_bytes()};
  if (item.has_parent()) out.parent = item.parent();
  if (!item.original_images().empty()) {
    if (out.requests.empty() || std::ssize(out.requests[0].images) != item.original_images_size())
      return fail(Code::kDataLoss, "it names more or fewer original files than it has images");
    auto original = item.original_images().begin();
    for (eval::Image& image : out.requests[0].images) {
      MUSTER_TRY(const Digest name, Digest::from_bytes(*original++));
      if (name != image.digest) image.original = name;
    }
  }
  if (!item.messages().empty()) {
    MUSTER_TRY(out.messages, parse_json(item.messages(), kMaxStoredItemBytes));
  }
  if (!item.columns().empty()) {
    MUSTER_TRY(out.columns, parse_json(item.columns(), kMaxStoredItemBytes));
    if (!out.columns.is_object()) return fail(Code::kDataLoss, "its columns are not an object");
  }
  if (item.doc().empty()) return out;
  MUSTER_TRY(out.doc, parse_json(item.doc(), kMaxStoredItemBytes));
  return out;
}

Status check_item_count(size_t items) {
  if (items <= kMaxJobItems) return {};
  return refuse_item("the job has " + std::to_string(items) + " items; the limit is " +
                     std::to_string(kMaxJobItems) +
                     "; use --limit, fewer tasks or fewer --repeats");
}

Status JobSize::add(const pb::PageItem& item, size_t samples) {
  const Bytes own{item.ByteSizeLong(), unpacked_memory(item)};
  items_ += samples;
  once_.stored += own.stored;
  once_.unpacked += own.unpacked;
  of_samples_.stored += samples * own.stored;
  of_samples_.unpacked += samples * own.unpacked;
  has_large_item_ |=
      own.stored > kMaxPageItemBytes || text_bytes_of(item.requests()) > kMaxOrdinaryItemBytes;
  const char* const subject = "up to here, the job";
  const char* const remedy = "; split it into several jobs";
  MUSTER_TRY_STATUS(check_at_most(items_, kMaxJobItems, subject, "items", remedy));
  MUSTER_TRY_STATUS(check_at_most(once_.stored, kMaxJobBytes, subject, "bytes", remedy));
  return check_at_most(once_.unpacked, kMaxUnpackedJobBytes, subject, "bytes once it is unpacked",
                       remedy);
}

bool JobSize::fits_release_3() const {
  constexpr Bytes kLimit{.stored = 256U << 20, .unpacked = 1U << 30};
  return !has_large_item_ && of_samples_.stored <= kLimit.stored &&
         of_samples_.unpacked <= kLimit.unpacked;
}

}  // namespace muster::wire
