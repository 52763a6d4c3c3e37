#include "wire/pages/asked_items.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <optional>
#include <utility>

#include "base/generation/foreign_settings.h"
#include "base/printable.h"
#include "eval/generation_kwargs.h"
#include "eval/generation_settings.h"
#include "eval/images/data_url.h"
#include "eval/images/image_file.h"
#include "wire/json_fields.h"
#include "wire/pages/item_requests.h"
#include "wire/pages/stored_images.h"

namespace muster::wire {
namespace {

template <typename Number>
Result<Number> get_unsigned(const Json& object, const char* key) {
  const Json& value = get_or_null(object, key);
  constexpr Number kLargest = std::numeric_limits<Number>::max();
  if (value.is_number_unsigned() && value.get<uint64_t>() <= static_cast<uint64_t>(kLargest)) {
    return value.get<Number>();
  }
  return fail(Code::kDataLoss,
              std::string(key) + " must be a whole number from 0 to " + std::to_string(kLargest));
}

Result<std::vector<std::string>> get_stop_strings(const Json& request) {
  const Json& until = get_or_null(request, "until");
  if (until.is_null()) return std::vector<std::string>();
  const auto is_string = [](const Json& stop) { return stop.is_string(); };
  if (until.is_array() && std::all_of(until.begin(), until.end(), is_string)) {
    return until.get<std::vector<std::string>>();
  }
  return fail(Code::kDataLoss, "until must be a list of strings");
}

Status read_think_end(const Json& request, eval::Generation& generation) {
  const Json& marker = get_or_null(request, "think_end_token");
  if (marker.is_string()) {
    generation.think_end = marker.get<std::string>();
  } else if (const auto id = get_unsigned<uint32_t>(request, "think_end_token")) {
    generation.think_end_id = *id;
  }
  if (marker.is_null() || generation.thinks()) return {};
  return fail(Code::kDataLoss, "think_end_token must be a non-empty string or a token id");
}

Result<std::vector<uint32_t>> get_end_tokens(const Json& request) {
  const Json& ids = get_or_null(request, "end_tokens");
  if (ids.is_null()) return std::vector<uint32_t>();
  const auto is_id = [](const Json& id) {
    return id.is_number_unsigned() && id.get<uint64_t>() < eval::kTokenIdLimit;
  };
  if (ids.is_array() && std::all_of(ids.begin(), ids.end(), is_id))
    return ids.get<std::vector<uint32_t>>();
  return fail(Code::kDataLoss, "end_tokens must be a list of token ids");
}

Result<eval::Generation> read_asked_generation(const Json& json) {
  eval::Generation generation;
  MUSTER_TRY(generation.until, get_stop_strings(json));
  MUSTER_TRY(generation.max_tokens, get_unsigned<uint32_t>(json, "max_tokens"));
  MUSTER_TRY(generation.do_sample, get_optional(json, "do_sample", get_bool));
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    if (get_or_null(json, setting.name).is_null()) continue;
    if (setting.is_whole()) MUSTER_TRY_STATUS(get_unsigned<uint32_t>(json, setting.name));
    MUSTER_TRY(const double value, get_number(json, setting.name));
    setting.set(value, generation);
  }
  MUSTER_TRY(generation.suppressed_tokens,
             eval::to_suppressed_tokens(get_or_null(json, "suppress_tokens")));
  MUSTER_TRY(generation.end_tokens, get_end_tokens(json));
  MUSTER_TRY_STATUS(read_think_end(json, generation));
  MUSTER_TRY(const auto seed, get_optional(json, "seed", get_unsigned<uint64_t>));
  MUSTER_TRY(const auto repeat, get_optional(json, "repeat", get_unsigned<uint32_t>));
  generation.seed = seed.value_or(0);
  generation.repeat = repeat.value_or(0);
  return generation;
}

// `context` is that of the request before, if any. It is left out of `out` if it stays the same.
Status read_asked_loglikelihood(const Json& json, std::optional<std::string>& context,
                                pb::Request& out) {
  MUSTER_TRY_STATUS(check_keys(json, {"kind", "context", "continuation"}));
  MUSTER_TRY(*out.mutable_continuation(), get_string(json, "continuation"));
  if (context && get_or_null(json, "context").is_null()) return {};
  MUSTER_TRY(std::string own, get_string(json, "context"));
  if (context != own) out.set_context(own);
  context = std::move(own);
  return {};
}

Status read_asked_rolling(const Json& json, pb::Request& out) {
  MUSTER_TRY_STATUS(check_keys(json, {"kind", "text"}));
  out.set_kind(pb::REQUEST_KIND_ROLLING);
  MUSTER_TRY(*out.mutable_continuation(), get_string(json, "text"));
  return {};
}

// Prepares the images of one line.
struct LineImages {
  eval::ImagePreparer& preparer;
  std::vector<eval::Image> prepared{};
};

Status read_asked_images(const Json& urls, LineImages& line, pb::Request& out) {
  const auto is_data_url = [](const Json& url) {
    return url.is_string() && url.get_ref<const std::string&>().starts_with("data:");
  };
  if (urls.is_null()) return {};
  if (!urls.is_array() || !std::all_of(urls.begin(), urls.end(), is_data_url))
    return fail(Code::kDataLoss, "images must be a list of data URLs");
  std::vector<eval::Image> images;
  const auto label = [](ptrdiff_t index) { return "image " + std::to_string(index + 1); };
  for (const Json& url : urls) {
    auto bytes = eval::decode_inline_image(url.get_ref<const std::string&>());
    if (!bytes) return fail(bytes.error().in(label(std::ssize(images))));
    images.push_back(eval::image_in_memory(*std::move(bytes)));
  }
  const eval::ImagePreparer::Prompt prompt{&images, out.context().size()};
  MUSTER_TRY_STATUS(line.preparer.prepare({&prompt, 1}, [&](size_t, const eval::Image* image) {
    return image == nullptr ? "images" : label(image - images.data());
  }));
  for (const eval::Image& image : images) *out.add_images() = to_message(image);
  line.prepared = std::move(images);
  return {};
}

Status read_asked_generate(const Json& json, LineImages& images, pb::Request& out) {
  std::vector<std::string_view> keys = {
      "kind",   "context",         "until",           "max_tokens", "do_sample", "seed",
      "repeat", "suppress_tokens", "think_end_token", "end_tokens", "images"};
  for (const auto& setting : eval::kGenerationSettings) keys.emplace_back(setting.name);
  const bool may_sample = get_or_null(json, "do_sample") != false;
  for (const ForeignSetting& foreign : kForeignSettings) {
    if (foreign.has_effect(get_or_null(json, foreign.name), may_sample))
      return fail(Code::kDataLoss, eval::unsupported_setting(foreign.name));
    keys.emplace_back(foreign.name);
  }
  MUSTER_TRY_STATUS(check_keys(json, keys));
  out.set_kind(pb::REQUEST_KIND_GENERATE);
  MUSTER_TRY(*out.mutable_context(), get_string(json, "context"));
  MUSTER_TRY(const eval::Generation generation, read_asked_generation(json));
  *out.mutable_generation() = to_message(generation);
  return read_asked_images(get_or_null(json, "images"), images, out);
}

Status read_asked_request(const Json& json, std::optional<std::string>& context, LineImages& images,
                          pb::Request& out) {
  const std::string kind = get_string(json, "kind").value_or("");
  if (kind == "loglikelihood") return read_asked_loglikelihood(json, context, out);
  if (kind == "loglikelihood_rolling") return read_asked_rolling(json, out);
  if (kind == "generate_until") return read_asked_generate(json, images, out);
  return fail(Code::kDataLoss,
              "kind must be loglikelihood, loglikelihood_rolling or generate_until");
}

// The keys that only serve to show an item.
Status read_asked_display(const Json& json, bool is_streamed, pb::PageItem& item) {
  MUSTER_TRY(const auto gold, get_optional(json, "gold", get_int));
  item.set_gold(gold.value_or(0));
  for (const Json& length : get_or_null(json, "lengths")) {
    if (!length.is_number_unsigned()) return fail(Code::kDataLoss, "lengths must be whole numbers");
    item.add_lengths(length.get<uint32_t>());
  }
  const Json& messages = get_or_null(json, "messages");
  if (messages.is_null()) return {};
  // A message with a tool call may have no content.
  const auto is_message = [&](const Json& one) {
    return get_string(one, "role") && (is_streamed || get_string(one, "content"));
  };
  if (!messages.is_array() || !std::all_of(messages.begin(), messages.end(), is_message)) {
    return fail(Code::kDataLoss, std::string("messages must be a list of objects with the ") +
                                     (is_streamed ? "string role" : "strings role and content"));
  }
  item.set_messages(messages.dump());
  return {};
}

// The item stays in its packed form until it is checked, because unpacking copies contexts.
Result<pb::PageItem> read_asked_item(const Json& json, int64_t doc_id, bool is_streamed,
                                     LineImages& images) {
  pb::PageItem item;
  item.set_doc_id(doc_id);
  MUSTER_TRY(const auto target, get_optional(json, "target", get_string));
  item.set_target(target.value_or(""));
  if (const Json& doc = get_or_null(json, "doc"); !doc.is_null()) item.set_doc(doc.dump());
  const Json& requests = get_or_null(json, "requests");
  if (!requests.is_array()) return fail(Code::kDataLoss, "requests must be a list");
  std::optional<std::string> context;
  for (const Json& request : requests) {
    if (const Status read = read_asked_request(request, context, images, *item.add_requests());
        !read) {
      return fail(read.error().in("request " + std::to_string(item.requests_size())));
    }
  }
  set_original_images(images.prepared, item);
  MUSTER_TRY_STATUS(read_asked_display(json, is_streamed, item));
  MUSTER_TRY_STATUS(check_page_item(item));
  return item;
}

Status check_asked_keys(const Json& json, bool is_streamed) {
  std::vector<std::string_view> keys = {"task",   "doc_id", "requests", "doc",
                                        "target", "gold",   "lengths",  "messages"};
  if (is_streamed) keys.emplace_back("parent");
  return check_keys(json, keys);
}

std::string line_too_long() {
  return "the line is longer than " + std::to_string(AskedItemsReader::kMaxLineBytes) +
         " bytes; shorten the item";
}

std::string_view without_byte_order_mark(std::string_view line) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  return line.starts_with(kByteOrderMark) ? line.substr(kByteOrderMark.size()) : line;
}

bool is_blank_line(std::string_view line) {
  return line.find_first_not_of(" \t\r") == std::string_view::npos;
}

const Json& urls_of_images(const Json& line) {
  const Json& requests = get_or_null(line, "requests");
  return get_or_null(requests.is_array() && !requests.empty() ? requests.front() : requests,
                     "images");
}

Result<BlobReader> keep_in_memory(std::string bytes) {
  return [held = std::move(bytes)] { return Result<std::string>(held); };
}

// Fills in the keys of `out` as far as they are valid.
Result<pb::PageItem> read_streamed_item(std::string_view line, StreamedItem& out) {
  if (line.size() > AskedItemsReader::kMaxLineBytes) return fail(Code::kDataLoss, line_too_long());
  if (!is_utf8(line)) return fail(Code::kDataLoss, "the line is not valid UTF-8");
  MUSTER_TRY(const Json json, parse_json(line, AskedItemsReader::kMaxLineBytes));
  MUSTER_TRY(const auto task, get_optional(json, "task", get_string));
  if (task) MUSTER_TRY_STATUS(check_task_name(*task));
  out.task = task.value_or(out.task);
  MUSTER_TRY(const auto doc_id, get_optional(json, "doc_id", get_unsigned<int64_t>));
  out.doc_id = doc_id.value_or(out.doc_id);
  MUSTER_TRY_STATUS(check_asked_keys(json, /*is_streamed=*/true));
  MUSTER_TRY(const auto parent, get_optional(json, "parent", get_unsigned<uint64_t>));
  if (parent && *parent >= out.index)
    return fail(Code::kDataLoss, "parent must be the index of an earlier line");
  out.parent = parent;
  eval::ImagePreparer preparer(keep_in_memory);
  LineImages images{preparer};
  auto item = read_asked_item(json, out.doc_id, /*is_streamed=*/true, images);
  out.images.insert(images.prepared.begin(), images.prepared.end());
  return item;
}

}  // namespace

std::vector<StreamedItem> StreamedItemsReader::add(std::string_view piece) {
  std::vector<StreamedItem> lines;
  while (true) {
    const size_t end = piece.find('\n');
    if (line_.size() <= AskedItemsReader::kMaxLineBytes) line_ += piece.substr(0, end);
    if (end == std::string_view::npos) return lines;
    piece.remove_prefix(end + 1);
    const std::string whole = std::exchange(line_, "");
    const std::string_view line =
        items_ == 0 ? without_byte_order_mark(whole) : std::string_view(whole);
    if (is_blank_line(line)) continue;
    StreamedItem& streamed = lines.emplace_back();
    streamed.index = items_++;
    streamed.task = kStreamTask;
    streamed.doc_id = static_cast<int64_t>(streamed.index);
    streamed.item = read_streamed_item(line, streamed);
  }
}

Status AskedItemsReader::add(std::string_view piece) {
  while (true) {
    const size_t end = piece.find('\n');
    line_ += piece.substr(0, end);
    if (line_.size() > kMaxLineBytes) return fail(at_line(line_too_long()));
    if (end == std::string_view::npos) return {};
    MUSTER_TRY_STATUS(end_line());
    piece.remove_prefix(end + 1);
  }
}

Result<AskedItems> AskedItemsReader::finish() {
  MUSTER_TRY_STATUS(end_line());
  if (items_ == 0)
    return fail(Code::kDataLoss, "there are no items; write one JSON object per line");
  MUSTER_TRY_STATUS(spool_.finish(asked_.tasks));
  asked_.has_images = !images_.empty();
  const auto images = std::make_shared<const eval::ImageMap>(std::move(images_));
  for (eval::TaskData& task : asked_.tasks) {
    task.documents = std::ssize(task.items);
    task.items = attach_images(task.items, images);
  }
  return std::move(asked_);
}

Status AskedItemsReader::end_line() {
  std::string_view line = line_;
  if (line_number_ == 1) line = without_byte_order_mark(line);
  if (const Status added = is_blank_line(line) ? Status() : add_item(line); !added) {
    if (added.error().code == Code::kDisk) return fail(added.error());
    return fail(at_line(is_utf8(line) ? added.error().message : "the line is not valid UTF-8"));
  }
  line_.clear();
  ++line_number_;
  return {};
}

Status AskedItemsReader::add_item(std::string_view line) {
  MUSTER_TRY(const Json json, parse_json(line, kMaxLineBytes));
  MUSTER_TRY_STATUS(check_asked_keys(json, /*is_streamed=*/false));
  MUSTER_TRY(const std::string name, get_string(json, "task"));
  MUSTER_TRY_STATUS(check_task_name(name));
  MUSTER_TRY(const int64_t doc_id, get_unsigned<int64_t>(json, "doc_id"));
  // The lines of one image usually follow each other. Only such a series stays in memory.
  if (const Json& urls = urls_of_images(json); !preparer_ || urls != last_urls_) {
    preparer_.emplace(keep_in_memory);
    last_urls_ = urls;
  }
  LineImages images{*preparer_};
  MUSTER_TRY(pb::PageItem packed, read_asked_item(json, doc_id, /*is_streamed=*/false, images));
  for (eval::Image& image : images.prepared) {
    if (images_.contains(image.digest)) continue;
    MUSTER_TRY(const std::string bytes, image.read());
    MUSTER_TRY(BlobReader reader, image_file_.add(bytes));
    image.reader = std::make_shared<const BlobReader>(std::move(reader));
    images_.emplace(image.digest, std::move(image));
  }
  MUSTER_TRY_STATUS(size_.add(packed));
  const auto [entry, is_new] = task_indices_.try_emplace(name, asked_.tasks.size());
  if (task_indices_.size() > kMaxJobTasks) {
    return fail(Code::kDataLoss, "this is task number " + std::to_string(task_indices_.size()) +
                                     "; the limit is " + std::to_string(kMaxJobTasks) +
                                     "; split the job");
  }
  if (is_new) {
    asked_.tasks.emplace_back().task = name;
    asked_.positions.emplace_back();
  }
  MUSTER_TRY_STATUS(spool_.add(entry->second, std::move(packed)));
  asked_.positions[entry->second].push_back(items_++);
  return {};
}

Error AskedItemsReader::at_line(const std::string& message) const {
  return {Code::kDataLoss, "line " + std::to_string(line_number_) + ": " + message};
}

}  // namespace muster::wire
