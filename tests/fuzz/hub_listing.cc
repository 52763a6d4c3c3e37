// What a Hub says of a revision, what it says a repository has, and the index of its shards, with a
// zero byte between them (io/hub/hub_listing.h). An accepted revision is a commit. An accepted
// listing has weights, and each of its files has a name that stays in its folder, a hash and a
// size. Of the shards, exactly those that the index names are used. The first text is also read as
// the value of each header that io/hub/hub_response.h knows, and the listing also as that of a data
// set.
#include "io/hub/hub_listing.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/file.h"
#include "base/printable.h"
#include "input.h"
#include "io/hub/hub_response.h"
#include "io/tasks/split_files.h"
#include "memory.h"
#include "target.h"

namespace muster::fuzz::hub_listing_target {
namespace {

using io::HubFile;
using io::HubListing;

constexpr size_t kMemory = 64 << 10, kMemoryPerByte = 100;

bool is_hex(const std::string& text) {
  return text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

void check_file(const HubFile& file) {
  const Path path = Path("/cache") / file.path;
  MUSTER_CHECK(path.lexically_normal() == path && path.parent_path() == "/cache");
  MUSTER_CHECK(std::string(path.c_str()) == "/cache/" + file.path);
  MUSTER_CHECK(file.hash.size() == (file.is_sha256 ? 64 : 40) && is_hex(file.hash));
}

void check_revision(const Json& answer, size_t bytes) {
  Result<io::HubRevision> revision;
  const size_t memory = peak_bytes([&] { revision = io::read_hub_revision("a/b", answer); });
  MUSTER_CHECK(memory <= kMemory + kMemoryPerByte * bytes);
  MUSTER_CHECK(!revision || (revision->commit.size() == 40 && is_hex(revision->commit)));
}

void check_headers(std::string_view value) {
  io::HttpHead head{.status = 401};
  for (const char* name :
       {"ratelimit", "retry-after", "link", "content-range", "x-error-message"}) {
    head.headers[name] = value;
  }
  const auto delay = io::rate_limit_delay(head).count();
  MUSTER_CHECK(delay >= 1 && delay <= 3600);
  const std::string query = io::next_page_query(head);
  MUSTER_CHECK(query.empty() || (query[0] == '?' && query.find_first_of(" #\r\n") == query.npos));
  (void)io::body_offset(head);
  const std::string message = io::hub_refusal(head, "a/b", {}).message;
  MUSTER_CHECK(printable(message, 500) == message);
}

void check_listing(const HubListing& listing) {
  const host::ModelLayout& layout = listing.layout;
  MUSTER_CHECK(listing.files.size() == layout.files.size() + layout.shards.size());
  for (const auto& [name, file] : listing.files) check_file(file);
  MUSTER_CHECK(layout.has(layout.weights) && layout.files.back() == "config.json");
  MUSTER_CHECK(layout.is_sharded() == !layout.shards.empty());
}

void check_split(const Json& tree) {
  const auto files = io::split_files_in_tree(tree, {.repository = "a/b", .name = "test"});
  if (!files) return;
  for (HubFile file : *files) {
    const Path path = Path("/cache") / file.path;
    MUSTER_CHECK(path.lexically_normal() == "/cache/" + file.path &&
                 path.extension() == ".parquet");
    file.path = path.filename();
    check_file(file);
  }
}

void check_shards(std::string_view index, const HubListing& listing) {
  const auto used = host::shards_in_index(index, listing.layout);
  if (!used) return;
  std::set<std::string> named;
  const Json read = Json::parse(index, nullptr, false);
  for (const Json& name : get_or_null(read, "weight_map")) {
    if (name.is_string()) named.insert(name.get<std::string>());
  }
  MUSTER_CHECK(used->size() == named.size());
  for (const std::string& name : *used)
    MUSTER_CHECK(named.contains(name) && listing.files.contains(name));
}

}  // namespace

void run(std::string_view input) {
  Input in(input);
  const std::string_view said = in.text(), text = in.text();
  check_headers(said);
  if (const auto answer = parse_json(said, io::kMaxListingBytes))
    check_revision(*answer, said.size());
  const auto tree = parse_json(text, io::kMaxListingBytes);
  if (!tree) return;
  check_split(*tree);
  Result<HubListing> listing;
  const size_t memory =
      peak_bytes([&] { listing = io::read_hub_tree("a/b", *tree, {.needs_tokenizer = false}); });
  MUSTER_CHECK(memory <= kMemory + kMemoryPerByte * text.size());
  if (!listing) {
    const Code code = listing.error().code;
    MUSTER_CHECK(code == Code::kTryLater || code == Code::kUnsupported ||
                 code == Code::kPermission);
    return;
  }
  check_listing(*listing);
  check_shards(in.rest(), *listing);
}

std::vector<std::string> seeds() {
  const auto file = [](const char* name, bool is_large) {
    Json out = {{"path", name}, {"size", 1234}, {"oid", std::string(40, 'b')}};
    if (is_large) out["lfs"] = {{"oid", std::string(64, 'a')}, {"size", 56789}};
    return out;
  };
  const auto answer = [](const Json& files) {
    const Json revision = {{"sha", std::string(40, 'c')}, {"safetensors", {{"total", 14067712}}}};
    return revision.dump() + std::string(1, '\0') + files.dump();
  };
  const std::string index =
      std::string(1, '\0') +
      R"({"weight_map":{"a":"model-1.safetensors","b":"model-2.safetensors","c":"model-1.safetensors"}})";
  return {answer({file("config.json", false), file("model.safetensors", true),
                  file("tokenizer.json", true), file("README.md", false)}),
          answer({file("config.json", false), file("model.safetensors.index.json", false),
                  file("model-1.safetensors", true), file("model-2.safetensors", true),
                  file("model-3.safetensors", true)}) +
              index,
          answer({file("model/../x.safetensors", true), file("pytorch_model.bin", true)}),
          answer({file("data/test-0.parquet", true), file("../test.parquet", true)}),
          R"(<https://hub.invalid/tree?cursor=a>; rel="next")",
          R"("api";r=0;t=55)",
          "bytes 5-9/10"};
}

std::vector<std::string> words() {
  return {"\"sha\":",
          "\"path\":\"model",
          ".safetensors\"",
          "\"size\":",
          "\"oid\":",
          "\"lfs\":{",
          "\\u0000",
          "9223372036854775807",
          "..",
          "?",
          "\"weight_map\":{",
          "config.json",
          "%2f"};
}

const Registration kRegistration("hub_listing", {run, seeds, words});

}  // namespace muster::fuzz::hub_listing_target
