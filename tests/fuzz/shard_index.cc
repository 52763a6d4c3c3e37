// The index of a sharded model on the Hub or in a directory (host/model/model_layout.h). It is
// accepted exactly if it maps every tensor to a listed shard. The result has each of those once, in
// order. An error names the index and is safe to print.
#include <algorithm>

#include "base/check.h"
#include "base/json.h"
#include "base/printable.h"
#include "host/model/model_layout.h"
#include "target.h"

namespace muster::fuzz::shard_index_target {

void run(std::string_view input) {
  static const host::ModelLayout layout =
      host::choose_files({"model.safetensors.index.json", "a.safetensors", "b.safetensors",
                          "c.safetensors", "config.json", "pytorch_model-1.bin"},
                         {});
  const Json index = parse_json(input, input.size()).value_or(nullptr);
  const Json& map = get_or_null(index, "weight_map");
  std::vector<std::string> expected;
  size_t mapped = 0;
  for (const char* shard : {"a.safetensors", "b.safetensors", "c.safetensors"}) {
    const size_t tensors = std::count(map.begin(), map.end(), Json(shard));
    if (tensors > 0) expected.emplace_back(shard);
    mapped += tensors;
  }
  const auto shards = host::shards_in_index(input, layout);
  MUSTER_CHECK(shards.has_value() == (map.is_object() && mapped > 0 && mapped == map.size()));
  if (shards) {
    MUSTER_CHECK(*shards == expected);
    return;
  }
  const Error& error = shards.error();
  MUSTER_CHECK(error.code == Code::kDataLoss || error.code == Code::kUnsupported);
  MUSTER_CHECK(error.message.starts_with(layout.weights));
  MUSTER_CHECK(printable(error.message) == error.message);
}

std::vector<std::string> seeds() {
  return {R"({"metadata":{"total_size":8},"weight_map":{"x":"c.safetensors","y":"a.safetensors"}})",
          R"({"weight_map":{"x":"b.safetensors","y":"b.safetensors"}})",
          R"({"weight_map":{"x":"../a.safetensors","y":"config.json","z":"pytorch_model-1.bin"}})",
          R"({"weight_map":["a.safetensors"]})"};
}

std::vector<std::string> words() {
  return {R"("weight_map":)", R"("a.safetensors")", "../", "\\u0000", "\\u001b", "null"};
}

const Registration kRegistration("shard_index", {run, seeds, words});

}  // namespace muster::fuzz::shard_index_target
